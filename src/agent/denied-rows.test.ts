import { expect, test } from "bun:test";
import { noMetrics } from "../lib/metrics.ts";
import { NoServersError } from "../wire/rpc/error-text.ts";
import { PermissionDeniedError, RpcError, type RpcMethod } from "../wire/rpc/method.ts";
import type { FailCheckRequest } from "../wire/structs/catalog.ts";
import { addService, FakeCatalog, testAgent } from "./testing/kit.ts";

class ReportCatalog extends FakeCatalog {
  readonly reports: string[] = [];
  reportFailure: Error | undefined;

  override call<Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> {
    if (method.name !== "Catalog.FailCheck") return super.call(method, request);
    const { Token, CheckID, Status } = request as FailCheckRequest;
    this.reports.push(`${Token} ${CheckID} ${Status}`);
    return this.reportFailure === undefined ? Promise.resolve({} as R) : Promise.reject(this.reportFailure);
  }
}

const TTL = 600e9;

/** Starts an agent with the passing service `web`, and then revokes its token. */
async function revoked() {
  const catalog = new ReportCatalog();
  const counts: number[] = [];
  const gauge = (name: string, value: number): void => {
    if (name === "agent.registrations.denied") counts.push(value);
  };
  const { agent, clock } = testAgent({ catalog, metrics: { ...noMetrics, gauge } });
  await agent.tokens.set("agent", "node");
  await agent.start();
  await addService({ agent }, "web", [{ TTL, Status: "passing" }]);
  catalog.registerFailure = PermissionDeniedError.relayed("ACL not found");
  const report = async (status: string, id = "service:web"): Promise<void> => {
    await agent.registrar.reportTtl(id, { status, output: "", token: "" });
    await agent.synced();
  };
  return { agent, clock, catalog, counts, report, [Symbol.asyncDispose]: () => agent.stop() };
}

test("reports only failures with the agent token, and counts a row until its token works", async () => {
  await using fixture = await revoked();
  const { report, catalog, clock, counts } = fixture;
  for (const status of ["warning", "critical", "passing"]) await report(status);
  expect(catalog.reports).toEqual(["node service:web warning", "node service:web critical"]);
  expect(counts).toEqual([0, 1]);
  catalog.registerFailure = undefined;
  await clock.pass(60_000);
  expect(counts).toEqual([0, 1, 0]);
});

test("reports a check that was denied with its service, once it has a result", async () => {
  await using fixture = await revoked();
  await addService(fixture, "db", [{ TTL }]);
  expect(fixture.catalog.reports).toEqual([]);
  await fixture.report("critical", "service:db");
  expect(fixture.catalog.reports).toEqual(["node service:db critical"]);
  await fixture.agent.registrar.deregisterService("db", "");
  expect(fixture.counts).toEqual([0, 2, 0]);
});

test.each([
  ["no server", 15_000, new NoServersError()],
  ["an older server", 60_000, new RpcError("rpc: can't find method Catalog.FailCheck")],
  ["a refused agent token", 60_000, new PermissionDeniedError()],
])("with %s, repeats a report after %d ms", async (_, delayMs, failure) => {
  await using fixture = await revoked();
  const { report, catalog, clock } = fixture;
  catalog.reportFailure = failure;
  await report("critical");
  await clock.pass(delayMs - 1_000);
  expect(catalog.reports).toHaveLength(1);
  await clock.pass(2_000);
  expect(catalog.reports).toHaveLength(2);
});

test.each(["node", ""])("an agent reports while the servers lack its token %j", async (token) => {
  const reports: boolean[] = [];
  const { agent, clock, catalog } = testAgent({
    onTokenUnknown: (isUnknown) => void reports.push(isUnknown),
  });
  await agent.tokens.set("agent", token);
  await agent.start();
  catalog.failure = PermissionDeniedError.relayed("ACL not found");
  await clock.pass(150_000);
  expect(reports.at(-1)).toBe(token !== "");
  catalog.failure = undefined;
  await clock.pass(150_000);
  expect(reports.at(-1)).toBe(false);
});
