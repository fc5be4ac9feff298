import { expect, test } from "bun:test";
import { allowAll } from "../acl/authorizer.ts";
import { testAccess } from "../acl/testing/kit.ts";
import { silentLog, type LogFields } from "../lib/log.ts";
import { NodeService, ServiceDefinition } from "../wire/definitions/service.ts";
import { PermissionDeniedError, type RpcMethod } from "../wire/rpc/method.ts";
import { addService, FakeCatalog, testAgent } from "./testing/kit.ts";

class FilteringCatalog extends FakeCatalog {
  hides: "node" | "services" | undefined;
  reportsFiltering = true;

  override async call<Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> {
    const reply = await super.call(method, request);
    if (method.name !== "Catalog.NodeServiceList" || this.hides === undefined) return reply;
    const NodeServices = { Node: this.hides === "node" ? null : this.node, Services: [] };
    return { ...reply, NodeServices, ResultsFilteredByACLs: this.reportsFiltering };
  }
}

async function started(token: string, settings: Partial<FilteringCatalog>) {
  const catalog = Object.assign(new FilteringCatalog(), settings);
  const permissions: unknown[] = [];
  const warn = (text: string, fields?: LogFields): void => {
    if (text.startsWith("The agent token cannot read")) permissions.push(fields?.["permission"]);
  };
  const log = { ...silentLog, warn, named: () => log };
  const { agent, clock } = testAgent({ catalog, log, access: testAccess(() => allowAll) });
  await agent.tokens.set("agent", token);
  await agent.start();
  return { agent, clock, catalog, permissions, [Symbol.asyncDispose]: () => agent.stop() };
}

test.each([
  ["services", "service:read"],
  ["node", "node:read"],
] as const)("hidden %s: names %s once for each token, and removes nothing", async (hides, permission) => {
  await using fixture = await started("first", { hides });
  const { agent, clock, catalog, permissions } = fixture;
  catalog.services.set("old", NodeService.make({ ID: "old", Service: "old" }));
  await clock.pass(200_000);
  expect(permissions).toEqual([permission]);

  await agent.tokens.set("agent", "second");
  await clock.pass(200_000);
  expect(permissions).toEqual([permission, permission]);
  expect([...catalog.services.keys()]).toEqual(["old"]);
});

test.each([
  { name: "the anonymous token", token: "", namespace: "", expected: ["service:read"] },
  { name: "a hidden namespace", token: "secret", namespace: "shop", expected: ["service:read"] },
  { name: "a token for which servers would report it", token: "secret", namespace: "", expected: [] },
])("unreported filtering with $name", async ({ token, namespace, expected }) => {
  await using fixture = await started(token, { hides: "services", reportsFiltering: false });
  const options = { token: "", namespace, replaceExistingChecks: false };
  await fixture.agent.registrar.registerService(ServiceDefinition.make({ Name: "web" }), options);
  await fixture.clock.pass(300_000);
  expect(fixture.permissions).toEqual([...expected]);
});

test("a service that the catalog loses once, or refuses, is not hidden", async () => {
  await using fixture = await started("", {});
  const { clock, catalog } = fixture;
  await addService(fixture, "web");
  await clock.pass(100_000);
  catalog.services.clear();
  await clock.pass(200_000);

  catalog.registerFailure = new PermissionDeniedError();
  await addService(fixture, "db");
  await clock.pass(300_000);
  expect(fixture.permissions).toEqual([]);
});
