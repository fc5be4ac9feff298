import { describe, expect, test } from "bun:test";
import { silentLog, type Log } from "../lib/log.ts";
import { settled } from "../lib/testing/manual-clock.ts";
import { noMetrics } from "../lib/metrics.ts";
import { NodeService, ServiceDefinition } from "../wire/definitions/service.ts";
import { PermissionDeniedError, RpcError, type RpcMethod } from "../wire/rpc/method.ts";
import type { RegisterRequest } from "../wire/structs/catalog.ts";
import { addCheck, addService, FakeCatalog, testAgent, type TestAgent } from "./testing/kit.ts";

test("syncs a change that arrives just as a pass ends", async () => {
  const { agent, catalog } = testAgent();
  await agent.start();
  await agent.synced();
  await addService({ agent }, "web");
  await agent.registrar.deregisterService("web", "");
  expect([...catalog.services.keys()]).toEqual([]);
  await agent.stop();
});

test("counts a sync blocked by ACLs, and does not log it as done", async () => {
  const lines: string[] = [];
  const log: Log = {
    ...silentLog,
    info: (message) => void lines.push(message),
    warn: (message, fields) => void lines.push(`${message}: ${String(fields?.["error"])}`),
  };
  const catalog = new FakeCatalog();
  const counted: string[] = [];
  const metrics = { ...noMetrics, count: (name: string) => void counted.push(name) };
  const { agent } = testAgent({ catalog, log, metrics });
  await agent.start();
  await agent.synced();
  catalog.failure = new PermissionDeniedError("no 'service:write'");
  agent.state.putService(NodeService.make({ ID: "web", Service: "web" }), { token: "", fromConfig: false });
  await agent.synced();
  catalog.failure = undefined;
  agent.state.removeService("web");
  await agent.synced();
  expect(lines).toEqual([
    "Synced node info",
    "Service registration blocked by ACLs: Permission denied: no 'service:write'",
    "Deregistered service",
  ]);
  expect(counted.filter((name) => name.startsWith("acl."))).toEqual(["acl.blocked.service.registration"]);
  await agent.stop();
});

/** Serves stale reads from `follower`, and blocks the calls that `holds` selects until `release`. */
class SlowCatalog extends FakeCatalog {
  readonly follower = new FakeCatalog();
  holds: (name: string) => boolean = () => false;
  #held: (() => void)[] = [];

  override async call<Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> {
    if (this.holds(method.name)) await new Promise<void>((resolve) => void this.#held.push(resolve));
    const isStale = (request as { readonly AllowStale?: boolean }).AllowStale === true;
    return isStale ? this.follower.call(method, request) : super.call(method, request);
  }

  /** Brings the follower up to date. */
  replicate(): void {
    this.follower.node = this.node;
    for (const [id, service] of this.services) this.follower.services.set(id, service);
    for (const [id, check] of this.checks) this.follower.checks.set(id, check);
  }

  /** Releases the blocked calls in reverse order. */
  release(): void {
    this.holds = () => false;
    for (const resume of this.#held.splice(0).toReversed()) resume();
  }
}

async function slowAgent(): Promise<TestAgent & { readonly catalog: SlowCatalog }> {
  const catalog = new SlowCatalog();
  const parts = { ...testAgent({ catalog }), catalog };
  await parts.agent.start();
  await parts.agent.synced();
  return parts;
}

const ttl = { TTL: 3_600e9 };

describe("a lagging server", () => {
  test.each([
    {
      what: "a check",
      change: ({ agent }: TestAgent, status: string) =>
        agent.registrar.reportTtl("c", { status, output: "", token: "" }),
      read: ({ checks }: FakeCatalog) => checks.get("c")?.Status,
    },
    {
      what: "a service",
      change: (parts: TestAgent, tag: string) => addService(parts, { Name: "web", Tags: [tag] }),
      read: ({ services }: FakeCatalog) => services.get("web")?.Tags?.[0],
    },
    {
      what: "the node",
      change: ({ agent }: TestAgent, rack: string) =>
        agent.reload({ services: [], checks: [], nodeMeta: { rack } }),
      read: ({ node }: FakeCatalog) => node?.Meta?.["rack"],
    },
  ])("does not suppress a change of $what back to its stale value", async ({ change, read }) => {
    const parts = await slowAgent();
    const { agent, catalog, clock } = parts;
    await addCheck(parts, ttl);
    await change(parts, "passing");
    await agent.synced();
    catalog.replicate();
    await change(parts, "critical");
    await agent.synced();
    catalog.holds = (name) => name === "Health.NodeChecks";
    await clock.pass(60_000);
    const changing = change(parts, "passing");
    await settled();
    expect(read(catalog)).toBe("critical");
    catalog.release();
    await Promise.all([changing, agent.synced()]);
    expect(read(catalog)).toBe("passing");
  });

  test("does not override tags; the leader does", async () => {
    const parts = await slowAgent();
    const { agent, catalog, clock } = parts;
    await addService(parts, { Name: "web", EnableTagOverride: true, Tags: ["old"] });
    catalog.replicate();
    await addService(parts, { Name: "web", EnableTagOverride: true, Tags: ["new"] });
    await clock.pass(60_000);
    expect(agent.state.service("web")?.Tags).toEqual(["new"]);
    catalog.services.set("web", NodeService.make({ ...catalog.services.get("web"), Tags: ["theirs"] }));
    await clock.pass(60_000);
    expect(agent.state.service("web")?.Tags).toEqual(["theirs"]);
  });
});

test("deregisters a check that moved to a service removed before the next sync", async () => {
  const parts = await slowAgent();
  await addService(parts, "web");
  await addCheck(parts, ttl);
  parts.catalog.holds = () => true;
  const calls = [addService(parts, "other")];
  await settled();
  calls.push(addCheck(parts, ttl, "web"), parts.agent.registrar.deregisterService("web", ""));
  parts.catalog.release();
  await Promise.all(calls);
  expect([...parts.catalog.checks.keys()]).toEqual([]);
});

test("syncs the first output of a failing check immediately, and defers later ones", async () => {
  let count = 0;
  const parts = testAgent({ io: { tcp: () => Promise.reject(new Error(`refused ${(count += 1)}`)) } });
  await parts.agent.start();
  await addCheck(parts, { TCP: "h:1", Interval: 10e9 });
  await parts.clock.pass(1);
  expect(parts.catalog.checks.get("c")).toMatchObject({ Status: "critical", Output: "refused 1" });
  await parts.clock.pass(30_000);
  expect([parts.agent.state.check("c")?.Output, parts.catalog.checks.get("c")?.Output]).toEqual([
    "refused 4",
    "refused 1",
  ]);
  await parts.agent.stop();
});

test.each(["passing", "critical"])("syncs the first output of a %s check immediately", async (status) => {
  const parts = testAgent();
  await parts.agent.start();
  await addCheck(parts, { TTL: 3600e9, Status: "passing" });
  for (const output of ["", "first", "second"]) {
    parts.agent.state.updateCheck("c", status, output);
    await parts.clock.pass(5_000);
  }
  expect(parts.catalog.checks.get("c")).toMatchObject({ Status: status, Output: "first" });
  await parts.agent.stop();
});

/** Refuses a check of an unknown service, as the servers do. */
class StrictCatalog extends FakeCatalog {
  override call<Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> {
    const { Check: check, Service: service } = request as Partial<RegisterRequest>;
    const id = check?.ServiceID ?? "";
    if (id === "" || service?.ID === id || this.services.has(id)) return super.call(method, request);
    return Promise.reject(new RpcError(`Unknown service ID '${id}' for check ID '${check?.CheckID}'`));
  }
}

describe("tags overridden in the catalog", () => {
  const web = { Name: "web", EnableTagOverride: true, Tags: ["standby"] };

  async function overridden(): Promise<TestAgent & { readonly tags: () => unknown }> {
    const parts = testAgent({ catalog: new StrictCatalog() });
    const { services } = parts.catalog;
    await parts.agent.start();
    await addService(parts, web, [{ TTL: 3600e9 }]);
    services.set("web", NodeService.make({ ...services.get("web"), Tags: ["primary"] }));
    return { ...parts, tags: () => services.get("web")?.Tags };
  }

  async function passCheck({ agent, catalog }: TestAgent): Promise<void> {
    agent.state.updateCheck("service:web", "passing", "");
    await agent.synced();
    expect(catalog.checks.get("service:web")?.Status).toBe("passing");
  }

  test("survive a check result", async () => {
    const parts = await overridden();
    await passCheck(parts);
    expect(parts.tags()).toEqual(["primary"]);
  });

  test("survive the same registration, but not a changed one", async () => {
    const parts = await overridden();
    await addService(parts, web, [{ TTL: 3600e9 }]);
    expect(parts.tags()).toEqual(["primary"]);
    await addService(parts, { ...web, Tags: ["retired"] });
    expect(parts.tags()).toEqual(["retired"]);
  });

  test("do not keep a check result from restoring a lost service", async () => {
    const parts = await overridden();
    parts.catalog.services.clear();
    await passCheck(parts);
    expect(parts.tags()).toEqual(["standby"]);
  });
});

test("replacing the checks of a service keeps its maintenance mode", async () => {
  const { agent, catalog } = testAgent();
  await agent.start();
  await addService({ agent }, "web", [{ TTL: 3600e9 }]);
  await agent.registrar.setServiceMaintenance("web", { enable: true, reason: "", token: "" });
  const options = { token: "", replaceExistingChecks: true };
  await agent.registrar.registerService(ServiceDefinition.make({ Name: "web" }), options);
  expect([...catalog.checks.keys()]).toEqual(["_service_maintenance:web"]);
});

test("failed syncs of changes do not postpone the full sync", async () => {
  const { agent, catalog, clock } = await slowAgent();
  catalog.registerFailure = new RpcError("refused");
  for (let Port = 1; Port <= 4; Port += 1) {
    await addService({ agent }, { Name: "web", Port });
    await clock.pass(5000);
  }
  expect(catalog.follower.countOf("Catalog.NodeServiceList")).toBe(1);
  await agent.stop();
});

test("a service that changes during a pass shares one RPC with its check", async () => {
  const { agent, catalog } = await slowAgent();
  await addService({ agent }, "old", [{ TTL: 3600e9 }]);
  const before = catalog.countOf("Catalog.Register");
  catalog.holds = () => true;
  const first = addService({ agent }, "first");
  await settled();
  const later = [
    addService({ agent }, "new", [{ TTL: 3600e9 }]),
    agent.registrar.deregisterService("old", ""),
  ];
  await settled();
  catalog.release();
  await Promise.all([first, ...later]);
  expect([...catalog.checks.keys()]).toEqual(["service:new"]);
  expect(catalog.countOf("Catalog.Register") - before).toBe(2);
  expect(catalog.countOf("Catalog.Deregister")).toBe(1);
  await agent.stop();
});

test("node metadata that changes during the node's RPC is sent too", async () => {
  const { agent, catalog } = await slowAgent();
  catalog.holds = () => true;
  const first = agent.reload({ services: [], checks: [], nodeMeta: { rack: "a" } });
  await settled();
  const second = agent.reload({ services: [], checks: [], nodeMeta: { rack: "b" } });
  await settled();
  catalog.release();
  await Promise.all([first, second]);
  await agent.synced();
  expect(catalog.node?.Meta?.["rack"]).toBe("b");
  await agent.stop();
});

test("the removal of a service that only the catalog has names its cause, and a requested one none", async () => {
  const catalog = new FakeCatalog();
  catalog.services.set("stray", NodeService.make({ ID: "stray", Service: "stray" }));
  const { agent } = testAgent({ catalog });
  await agent.start();
  agent.state.putService(NodeService.make({ ID: "web", Service: "web" }), { token: "", fromConfig: false });
  await agent.synced();
  agent.state.removeService("web");
  await agent.synced();
  expect(catalog.calls.filter(({ name }) => name === "Catalog.Deregister")).toMatchObject([
    { request: { ServiceID: "stray", Cause: "unowned" } },
    { request: { ServiceID: "web", Cause: undefined } },
  ]);
  await agent.stop();
});
