/** No reload, registration or restart makes a failing service look healthy. */
import { describe, expect, test } from "bun:test";
import * as codes from "../../domain/errors/codes.ts";
import { testLoad } from "../../config/testing/kit.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import type { AgentDefinitions } from "../settings.ts";
import {
  addCheck,
  addService,
  FakeCatalog,
  MemoryFiles,
  testAgent,
  testSettings,
  type TestAgent,
  type TestAgentOptions,
} from "../testing/kit.ts";

const tcp = { TCP: "web:1", Interval: 10e9 };
const hangs = (): Promise<never> => new Promise(() => undefined);

async function started(options: TestAgentOptions = {}): Promise<TestAgent> {
  const parts = testAgent(options);
  await parts.agent.start();
  await parts.clock.pass(0);
  return parts;
}

const web = (check: object, tags: readonly string[] = []): AgentDefinitions =>
  testLoad("-config-file f.json", {
    "f.json": { service: { name: "web", tags, check: { id: "c", ...check } } },
  }).config;
const summary = ({ catalog }: TestAgent): string[] =>
  [...catalog.checks.values()].map(
    ({ CheckID, ServiceID, Status }) => `${CheckID} of ${ServiceID || "node"}: ${Status}`,
  );
const pass = ({ agent }: TestAgent): Promise<void> | undefined =>
  agent.registrar.reportTtl("c", { status: "passing", output: "", token: "" });
const failing = ["c of web: critical"];

describe("after a reload", () => {
  test.each([{ http: "http://web/", interval: "1h", failures_before_critical: 3 }, { ttl: "1h" }])(
    "%j does not live on the result of a TCP check",
    async (next) => {
      const definitions = web({ tcp: "web:1", interval: "1s" });
      const parts = await started({
        settings: { definitions },
        io: { tcp: async () => undefined },
        random: (limit) => limit - 1,
      });
      await parts.clock.pass(1_000);
      expect(summary(parts)).toEqual(["c of web: passing"]);
      await parts.agent.reload(web(next));
      await parts.clock.pass(1_000);
      expect(summary(parts)).toEqual(failing);
    },
  );

  test("higher thresholds do not lift a critical check", async () => {
    const check = { tcp: "web:1", interval: "1s" };
    const parts = await started({ settings: { definitions: web(check) } });
    await parts.agent.reload(web({ ...check, failures_before_warning: 1, failures_before_critical: 9 }));
    await parts.clock.pass(1_000);
    expect(summary(parts)).toEqual(failing);
  });

  test("a TTL keeps its deadline", async () => {
    const parts = await started({ settings: { definitions: web({ ttl: "10s" }) } });
    await pass(parts);
    await parts.clock.pass(9_000);
    await parts.agent.reload(web({ ttl: "10s" }, ["new"]));
    await parts.clock.pass(1_000);
    expect(summary(parts)).toEqual(failing);
  });

  test("maintenance mode stays, with the service's new tags", async () => {
    const { agent } = await started({ settings: { definitions: web({ ttl: "10s" }) } });
    await agent.registrar.setServiceMaintenance("web", { enable: true, reason: "", token: "" });
    await agent.reload(web({ ttl: "10s" }, ["new"]));
    expect(agent.state.check("_service_maintenance:web")).toMatchObject({
      Status: "critical",
      ServiceTags: ["new"],
    });
  });
});

test("an update of a replaced TTL check is accepted without effect", async () => {
  const parts = await started();
  await addService(parts, "web", [{ CheckID: "c", TTL: 10e9 }]);
  await addCheck(parts, tcp, "web");
  await pass(parts);
  expect(summary(parts)).toEqual(failing);
});

test("repeating a registration does not cancel the probe in flight", async () => {
  const probe = Promise.withResolvers<void>();
  const probes = [probe.promise];
  const parts = await started({ io: { tcp: () => probes.pop() ?? hangs() } });
  for (let turn = 0; turn < 2; turn += 1) {
    await addService(parts, "web", [{ ...tcp, CheckID: "c", Status: "passing" }]);
    await parts.clock.pass(1);
  }
  probe.reject(new Error("timeout"));
  await parts.clock.pass(1);
  expect(summary(parts)).toEqual(failing);
});

describe("after a restart", () => {
  test("a script check that is no longer allowed is critical, and runs again once it is", async () => {
    const files = new MemoryFiles();
    const settings = { checks: { ...testSettings.checks, enableRemoteScripts: true } };
    await addService(await started({ files, settings }), "web", [
      { CheckID: "c", ScriptArgs: ["x"], Interval: 1e9, DeregisterCriticalServiceAfter: 60e9 },
    ]);
    const parts = await started({ files });
    await parts.clock.pass(200_000);
    expect(summary(parts)).toEqual(failing);
    expect(parts.catalog.checks.get("c")?.Output).toContain("Scripts are disabled");
    expect((await started({ files, settings })).agent.registrar.counts().monitors).toBe(1);
  });

  async function damaged(
    CheckID: string,
    kept: number,
  ): Promise<{ files: MemoryFiles; catalog: FakeCatalog }> {
    const files = new MemoryFiles();
    const parts = await started({ files });
    await addService(parts, "web", [{ CheckID, TTL: 10e9, Status: "passing" }]);
    await files.write("checks", CheckID, files.stored.get(`checks:${CheckID}`)?.slice(0, kept) ?? "");
    return { files, catalog: parts.catalog };
  }

  test.each([
    { by: "its text", id: "c", kept: -5 },
    { by: "its default ID", id: "service:web", kept: 0 },
    { by: "the catalog", id: "c", kept: 0 },
  ])(
    "a damaged check that is known by $by is critical until it is deregistered",
    async ({ by, id, kept }) => {
      const { files, catalog } = await damaged(id, kept);
      const parts = await started({ files, ...(by === "the catalog" && { catalog }) });
      expect(summary(parts)).toEqual([`${id} of web: critical`]);
      expect(parts.catalog.checks.get(id)?.Output).toContain("is damaged");
      await parts.agent.registrar.deregisterCheck(id, "");
      expect([...files.stored.keys()]).toEqual(["services:web"]);
    },
  );

  test.each(["registered", "deregistered"])(
    "an unknown damaged check fails the node until it is %s",
    async (action) => {
      const { files } = await damaged("c", 0);
      const parts = await started({ files });
      expect(summary(parts)).toEqual(["damaged-check-file:c of node: critical"]);
      await (action === "registered"
        ? addCheck(parts, tcp, "web")
        : parts.agent.registrar.deregisterCheck("damaged-check-file:c", ""));
      for (const one of [parts, await started({ files })]) {
        expect(summary(one)).toEqual(action === "registered" ? failing : []);
      }
    },
  );

  test.each(["catalog", "files"] as const)(
    "an initial status does not replace the failure in the %s",
    async (kept) => {
      const settings = { definitions: web({ ttl: "10s", status: "passing" }) };
      const stores = { files: new MemoryFiles(), catalog: new FakeCatalog() };
      const before = await started({ ...stores, settings });
      await pass(before);
      await before.clock.pass(20_000);
      const parts = testAgent({ [kept]: stores[kept], settings });
      parts.clock.advance(20_000);
      await parts.agent.start();
      await parts.clock.pass(0);
      expect(summary(parts)).toEqual(failing);
    },
  );

  test.each([
    ["critical", "is marked as failed", "current", { Status: "critical" }],
    ["critical", "is marked as failed", "older", { Status: "critical" }],
    ["passing", "has just recovered", "current", { ModifyIndex: 9 }],
    ["critical", "has just recovered", "older", { ModifyIndex: 9 }],
    ["passing", "recovered long ago", "older", { ModifyIndex: 9, LastTransition: 1 }],
    ["passing", "never failed", "older", { CreateIndex: 9, ModifyIndex: 9 }],
  ] as const)("a check without a result is %s if the node %s, with %s servers", async (...row) => {
    const [status, , servers, gossip] = row;
    const catalog = new FakeCatalog();
    catalog.checks.set(
      "c",
      HealthCheck.make({ CheckID: "c", ServiceID: "web", Type: "tcp", Status: "passing", ModifyIndex: 5 }),
    );
    catalog.checks.set(
      "serfHealth",
      HealthCheck.make({ CheckID: "serfHealth", Status: "passing", ...gossip }),
    );
    catalog.failure = new Error("No known Consul servers");
    const { agent, clock } = await started({
      catalog,
      settings: { definitions: web({ tcp: "web:1", interval: "1s" }) },
      io: { tcp: hangs },
      ignoresUnsynced: () => servers === "older",
    });
    catalog.failure = undefined;
    agent.serverUp();
    await clock.pass(0);
    expect(catalog.checks.get("c")?.Status).toBe(status);
    await clock.pass(10_000);
    expect([catalog.checks.get("c")?.Status, agent.state.check("c")?.Status]).toEqual([status, status]);
  });
});

test.each([
  [codes.noLeader.text, false],
  [codes.leadershipLost.text, false],
  [codes.tryLater.text, false],
  ["quota exceeded", true],
])("a first sync whose writes fail with %p revives the node: %p", async (text, isRevived) => {
  const catalog = new FakeCatalog();
  catalog.registerFailure = new RpcError(text);
  let isAnnounced = false;
  const settings = { definitions: web({ ttl: "1h" }) };
  const { clock } = await started({ catalog, settings, onFullSync: () => void (isAnnounced = true) });
  expect<boolean>(isAnnounced).toBe(isRevived);
  catalog.registerFailure = undefined;
  await clock.pass(30_000);
  expect<boolean>(isAnnounced).toBe(true);
});
