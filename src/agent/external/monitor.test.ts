import { expect, test } from "bun:test";
import { testLoad } from "../../config/testing/kit.ts";
import { LeaseWorld } from "../../http/testing/lease-world.ts";
import { silentLog, type LogFields } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import type { CheckIo } from "../checks/io.ts";
import { runMonitor } from "./monitor.ts";
import { getCheck, getService } from "../../state/catalog/tables.ts";
import { kvs } from "../../state/kv/tables.ts";

const NodeMeta = { "external-node": "true" };
const defaults = testLoad("-node=a -bind=127.0.0.1").config.externalChecks;

class World extends LeaseWorld {
  /** Targets that fail. */
  readonly down = new Set<string>();
  /** The monitors that probed each target. */
  readonly probes = new Map<string, Set<string>>();
  readonly logged: object[] = [];
  /** Thrown by every probe. The test then checks the log itself. */
  bug: Error | undefined;

  async monitor(
    nodeName: string,
    { token = "", ...settings }: Partial<typeof defaults & { token: string }> = {},
  ): Promise<AbortController> {
    await this.agentIs(nodeName, "passing");
    const probe = (target: string): boolean => {
      this.probes.set(target, (this.probes.get(target) ?? new Set<string>()).add(nodeName));
      if (this.bug !== undefined) throw this.bug;
      return !this.down.has(target);
    };
    const io = {
      tcp: async ({ address }) => {
        if (!probe(address)) throw new Error("i/o timeout");
      },
    } satisfies Partial<CheckIo> as unknown as CheckIo;
    const icmp = async (address: string): Promise<boolean> => probe(address);
    const stop = new AbortController();
    const config = { ...defaults, ...settings };
    const { rpc, clock } = this;
    const log = {
      ...silentLog,
      error: (message: string, fields?: LogFields) =>
        this.bug === undefined
          ? silentLog.error(message, fields)
          : void this.logged.push({ message, ...fields }),
      info: (message: string, fields?: object) => void this.logged.push({ message, ...fields }),
    };
    const rest = { log, metrics: noMetrics, outputBytesMax: 4096, outputIntervalMs: 300_000 };
    const local = { config, nodeName, datacenter: "dc1", token: () => token, rpc, io, icmp, clock };
    void runMonitor({ ...local, ...rest, resolve: async (host) => [host], random: () => 0 }, stop.signal);
    return stop;
  }

  agentIs(Node: string, Status: string): Promise<string> {
    return this.put("catalog/register", {
      Node,
      Address: "10.0.0.1",
      Check: { CheckID: "serfHealth", Status },
    });
  }

  /** Registers the check `c` of the service `web`, which dials `NODE:80`. */
  external(Node: string, definition: object = {}): Promise<string> {
    const Definition = { TCP: `${Node}:80`, Interval: "1s", ...definition };
    const Check = { CheckID: "c", ServiceID: "web", Definition };
    return this.put("catalog/register", {
      Node,
      Address: "10.0.0.2",
      NodeMeta,
      Service: { Service: "web" },
      Check,
    });
  }

  /** Returns the monitors that probe each target, once they have settled. */
  async owners(): Promise<Readonly<Record<string, string>>> {
    await this.clock.pass(5_000);
    this.probes.clear();
    await this.clock.pass(1_500);
    return Object.fromEntries([...this.probes].map(([target, names]) => [target, [...names].join("+")]));
  }
}

test("monitors share the checks, and take over those of a dead one", async () => {
  const world = new World();
  for (let at = 0; at < 12; at += 1) await world.external(`x${at}`);
  await world.monitor("a");
  const second = await world.monitor("b");
  await world.monitor("c");
  const before = await world.owners();
  expect(new Set(Object.values(before))).toEqual(new Set(["a", "b", "c"]));
  await world.agentIs("c", "critical");
  const after = await world.owners();
  expect(new Set(Object.values(after))).toEqual(new Set(["a", "b"]));
  for (const [target, owner] of Object.entries(before)) if (owner !== "c") expect(after[target]).toBe(owner);
  second.abort();
  expect(Object.values(await world.owners())).toEqual(Array.from({ length: 12 }, () => "a"));
});

test("results are written in one batch, only when they change, and again after a new registration", async () => {
  const world = new World();
  await world.monitor("a");
  await world.external("x");
  await world.external("y");
  await world.owners();
  expect(world.check("x", "c")).toMatchObject({ Status: "passing", Output: "TCP connect x:80: Success" });
  const { lastIndex } = world;
  await world.owners();
  world.down.add("x:80").add("y:80");
  await world.owners();
  expect([world.check("y", "c")?.Status, world.lastIndex]).toEqual(["critical", lastIndex + 1]);
  expect(world.logged).toContainEqual({ message: "external check is now passing", node: "y", check: "c" });
  expect(world.logged).toContainEqual({
    message: "external check is now critical",
    node: "y",
    check: "c",
    error: "i/o timeout",
  });
  world.down.clear();
  await world.owners();
  await world.external("x");
  await world.clock.pass(2_000);
  expect(world.check("x", "c")?.Status).toBe("passing");
});

test.each<[string, (world: World) => Promise<unknown>, string | undefined]>([
  [
    "a deregistered check",
    (world) => world.put("catalog/deregister", { Node: "x", CheckID: "c" }),
    undefined,
  ],
  ["a check of a monitor that is declared dead", (world) => world.agentIs("a", "critical"), "passing"],
])("a late result does not reach %s", async (_name, interfere, status) => {
  const world = new World();
  await world.monitor("a");
  await world.external("x");
  await world.external("y");
  await world.owners();
  const call = world.rpc.call.bind(world.rpc);
  world.rpc.call = async (method, request, signal) => {
    if (method.name === "Txn.Apply") await interfere(world);
    return call(method, request, signal);
  };
  world.down.add("x:80").add("y:80");
  await world.owners();
  expect(world.check("x", "c")?.Status).toBe(status);
  expect(world.check("y", "c")?.Status).toBe(status ?? "critical");
});

test("a check that moves to another service does not pass on its time as critical", async () => {
  const world = new World();
  await world.monitor("a");
  world.down.add("x:80");
  await world.external("x", { DeregisterCriticalServiceAfter: "20s" });
  await world.clock.pass(18_000);
  const Definition = { TCP: "x:80", Interval: "1s", DeregisterCriticalServiceAfter: "20s" };
  const Check = { CheckID: "c", ServiceID: "db", Definition };
  await world.put("catalog/register", { Node: "x", SkipNodeUpdate: true, Service: { Service: "db" }, Check });
  await world.clock.pass(15_000);
  expect(getService(world.store, "x", "db")).toBeDefined();
  await world.clock.pass(10_000);
  expect(getService(world.store, "x", "db")).toBeUndefined();
  expect(await world.get("activity?search=delete")).toMatchObject([{ Name: "db", Cause: "critical" }]);
});

test("a limit without a unit deregisters after a minute", async () => {
  const world = new World();
  await world.monitor("a");
  world.down.add("x:80");
  await world.external("x", { DeregisterCriticalServiceAfter: 90 });
  await world.clock.pass(55_000);
  expect(getService(world.store, "x", "web")).toBeDefined();
  await world.clock.pass(15_000);
  expect(getService(world.store, "x", "web")).toBeUndefined();
});

test("a threshold of 3 needs four failures, and a service that stays critical is deregistered", async () => {
  const world = new World();
  await world.monitor("a", { criticalThreshold: 3 });
  await world.external("x", { DeregisterCriticalServiceAfter: "10s" });
  await world.owners();
  world.down.add("x:80");
  await world.clock.pass(3_000);
  expect(world.check("x", "c")?.Status).toBe("passing");
  await world.clock.pass(1_500);
  expect(world.check("x", "c")?.Status).toBe("critical");
  await world.clock.pass(8_000);
  expect(getService(world.store, "x", "web")).toBeDefined();
  await world.clock.pass(3_000);
  expect([getService(world.store, "x", "web"), world.nodeNames]).toEqual([undefined, ["a", "x"]]);
});

test("a probed node gets consul-esm's check, and is deregistered after node_reconnect_timeout", async () => {
  const world = new World();
  await world.monitor("a", { nodeProbeIntervalMs: 1_000, nodeReconnectTimeoutMs: 10_000 });
  await world.put("catalog/register", {
    Node: "x",
    Address: "10.0.0.9",
    NodeMeta: { ...NodeMeta, "external-probe": "true" },
  });
  await world.owners();
  const Name = "External Node Status";
  expect(world.check("x", "externalNodeHealth")).toMatchObject({
    Name,
    Status: "passing",
    Output: "Node alive or reachable",
  });
  world.down.add("10.0.0.9");
  await world.owners();
  expect(world.check("x", "externalNodeHealth")?.Output).toBe("Node not live or unreachable");
  await world.owners();
  expect(world.nodeNames).toEqual(["a"]);
});

test("a leased service is checked on any node, unless consul-esm holds its lock", async () => {
  const world = new World();
  await world.monitor("a");
  await world.put("catalog/register", { Node: "plain", Address: "10.0.0.2" });
  await world.put("lease/register", {
    Node: "plain",
    TTL: "1h",
    Service: { Name: "web", Check: { TCP: "w:1", Interval: "1s" } },
  });
  expect(await world.owners()).toEqual({ "w:1": "a" });
  const { ID } = JSON.parse((await world.put("session/create", { Node: "a" })).slice(4)) as { ID: string };
  await world.put(`kv/consul-esm/leader?acquire=${ID}`);
  expect(await world.owners()).toEqual({});
  await world.put(`session/destroy/${ID}`);
  expect(await world.owners()).toEqual({ "w:1": "a" });
});

test("results are written again after a restored snapshot has lowered the indexes", async () => {
  const world = new World();
  await world.monitor("a");
  await world.external("x");
  await world.owners();
  const { consensus } = world.context;
  const { state } = await consensus.snapshot();
  world.down.add("x:80");
  await world.owners();
  await consensus.restore(state, 1);
  await world.clock.pass(40_000);
  expect(world.check("x", "c")?.Status).toBe("critical");
});

test("a monitor that cannot read the catalog does not announce itself", async () => {
  const world = new World();
  const call = world.rpc.call.bind(world.rpc);
  world.rpc.call = (method, request, signal) =>
    method.name === "Catalog.ListNodes"
      ? Promise.reject(new Error("refused"))
      : call(method, request, signal);
  await world.monitor("a");
  await world.owners();
  expect(kvs.all(world.store)).toEqual([]);
});

test("a monitor publishes that its token cannot write results", async () => {
  const world = new World();
  const rules = 'key_prefix "consul-esm/" { policy = "write" } session "a" { policy = "write" }';
  await world.monitor("a", {
    token: `${rules} node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }`,
  });
  await world.external("x");
  await world.owners();
  const [entry] = kvs.all(world.store);
  expect(new TextDecoder().decode(entry?.Value ?? undefined)).toContain("its token may not write");
});

test("a listed namespace gets its own results, and the checks of nodes run once", async () => {
  const world = new World();
  await world.monitor("a", { namespaces: ["", "shop", "missing"] });
  await world.monitor("b");
  for (const name of ["default", "shop", "unlisted"]) {
    await world.put(`namespace/${name}`, {});
    const Service = { Name: "web", Check: { TCP: `${name}:1`, Interval: "1s" } };
    expect(await world.put(`lease/register?ns=${name}`, { Node: "x", TTL: "1h", Service })).toStartWith(
      "200",
    );
  }
  const Checks = Array.from({ length: 8 }, (_, at) => ({
    CheckID: `c${at}`,
    Definition: { TCP: `node:${at + 1}`, Interval: "1s" },
  }));
  await world.put("catalog/register", { Node: "y", Address: "10.0.0.2", NodeMeta, Checks });
  world.down.add("default:1");
  const owners = await world.owners();
  expect([owners["shop:1"], owners["unlisted:1"]]).toEqual(["a", undefined]);
  expect(new Set(Object.values(owners))).toEqual(new Set(["a", "b"]));
  const statuses = ["", "shop"].map((name) => getCheck(world.store.in(name), "x", "lease:web:1")?.Status);
  expect(statuses).toEqual(["critical", "passing"]);
});

test("a bug in a probe makes its check critical despite the threshold, and the monitor continues", async () => {
  const world = new World();
  await world.monitor("a", { criticalThreshold: 100 });
  await world.external("x");
  await world.owners();

  world.bug = new TypeError("boom");
  await world.owners();
  expect(world.check("x", "c")?.Status).toBe("critical");
  expect(world.logged).toContainEqual(expect.objectContaining({ node: "x", stack: world.bug.stack }));

  world.bug = undefined;
  await world.owners();
  expect(world.check("x", "c")?.Status).toBe("passing");
});
