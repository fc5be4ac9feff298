import { expect, test } from "bun:test";
import { HttpWorld } from "../testing/world.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { StateStore } from "../../state/store/store.ts";
import { getService, checksOfService, nodeChecks } from "../../state/catalog/tables.ts";
import { isDrainCheck } from "../../domain/overrides/drain-check.ts";
import { overrides } from "../../state/overrides/table.ts";
import { overrideLimits } from "../../domain/overrides/limits.ts";
import { overrideExpiry } from "../../server/overrides/expiry.ts";
import { silentLog } from "../../lib/log.ts";
import { addedTablesInUse } from "../../state/stored-tables.ts";
import { featuresInLog } from "../../state/cluster/log-use.ts";
import { type Override, OverrideCommand } from "../../wire/overrides/structs.ts";
import { RegisterRequest, DeregisterRequest } from "../../wire/structs/catalog.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { catalogNodeServiceList } from "../../wire/rpc/methods.ts";
import { NodeSpecificRequest } from "../../wire/structs/common.ts";
import { withOwnerWeights } from "../../agent/catalog-comparison.ts";
import { overrideCommand } from "../../fsm/overrides/command.ts";
import { propose } from "../../fsm/propose.ts";
import { KeyHistoryCommand } from "../../wire/kv/history.ts";
import { kvHistoryCommand } from "../../fsm/kv/history-commands.ts";
import { deregisterCommand, registerCommand } from "../../fsm/catalog/catalog-commands.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";

const a = "node=n1&service-id=a";
const checkId = "_service_maintenance:a:drain";
const hourMs = 3_600_000;
const sidecar = {
  Service: "proxy",
  Kind: "connect-proxy",
  Port: 1,
  Proxy: { DestinationServiceName: "web", DestinationServiceID: "a" },
};

class World extends HttpWorld {
  get lastIndex(): number {
    return this.context.consensus.status().lastIndex;
  }

  async ok<T = readonly Override[]>(line: string, body?: unknown, token?: string): Promise<T> {
    const { status, text } = await this.send(line, body, token);
    expect(status, `${line}: ${text}`).toBe(200);
    return JSON.parse(text || "null") as T;
  }

  /** `name` is `NODE/ID` or `NODE/ID/NAMESPACE`. */
  add(name: string, service: object = {}, more: object = {}): Promise<unknown> {
    const [Node, ID, namespace] = name.split("/");
    const body = { Node, Address: "192.0.2.1", Service: { ID, Service: "web", ...service }, ...more };
    return this.ok(`PUT catalog/register${namespace ? `?ns=${namespace}` : ""}`, body);
  }

  drained(namespace = ""): readonly string[] {
    return ["n1", "n2"].flatMap((node) =>
      nodeChecks(this.store.in(namespace), node)
        .filter(isDrainCheck)
        .map(({ ServiceID }) => ServiceID),
    );
  }

  weights(id = "a"): string {
    const { Passing, Warning } = getService(this.store, "n1", id)?.Weights ?? {};
    return `${Passing}/${Warning}`;
  }
}

async function start(): Promise<World> {
  const world = new World();
  await world.add("n1/a");
  await world.add("n2/b");
  return world;
}

test("a drain covers a later sidecar, outlives its instance, and binds to the service name", async () => {
  const world = await start();
  await world.ok(`PUT override/drain?${a}&reason=slow`);
  expect(await world.ok<unknown>("GET health/service/web?passing")).toMatchObject([{ Service: { ID: "b" } }]);
  await world.add("n1/p", sidecar);
  expect(world.drained()).toEqual(["a", "p"]);
  await world.add("n1/a", { Service: "other" });
  expect(world.drained()).toEqual(["p"]);
  expect(await world.ok("GET overrides")).toMatchObject([{ IsAbsent: true, Drain: { Reason: "slow" } }]);
  await world.ok("PUT catalog/deregister", { Node: "n1" });
  expect(world.drained()).toEqual([]);
  await world.add("n1/p", sidecar);
  await world.ok("PUT txn", [{ Service: { Verb: "set", Node: "N1", Service: { ID: "A", Service: "web" } } }]);
  expect(world.drained()).toEqual(["A", "p"]);
  expect(await world.ok(`DELETE override/drain?${a}`)).toMatchObject([{ Drain: null, IsAbsent: false }]);
  expect([world.drained(), overrides.all(world.store)]).toEqual([[], []]);
  expect(await world.ok(`DELETE override/drain?${a}`)).toEqual([]);
});

test("an owner's undo needs its permission and logs nothing, and its last weights return", async () => {
  const world = await start();
  await world.add("n1/p", sidecar);
  await world.ok(`PUT override/drain?${a}`);
  await world.ok(`PUT override/weight?${a}&weight=5`);
  const { lastIndex } = world;
  const removal = { Node: "n1", CheckID: checkId };
  await world.ok("PUT catalog/deregister", removal, 'node "n1" { policy = "write" }');
  expect((await world.send("PUT catalog/deregister", removal, 'node "n1" { policy = "read" }')).status).toBe(
    403,
  );
  await world.add("n1/a");
  await world.add("n1/p", sidecar);
  expect([world.lastIndex, world.weights(), world.weights("p")]).toEqual([lastIndex, "5/1", "5/1"]);
  await world.add("n1/a", { Weights: { Passing: 5, Warning: 1 } });
  const Weights = { Passing: 9, Warning: 8 };
  await world.add("n1/p", { ...sidecar, Weights });
  await world.add("n1/p", { ...sidecar, Weights, Locality: { Region: "east" } });
  expect(world.weights("p")).toBe("5/5");
  const reply = await world.rpc.call(
    catalogNodeServiceList,
    NodeSpecificRequest.make({ Datacenter: "dc1", Node: "n1" }),
  );
  expect(withOwnerWeights(reply).map((one) => one.Weights?.Passing)).toEqual([5, 9]);
  expect(await world.ok("GET overrides")).toHaveLength(1);
  await world.ok(`DELETE override/weight?${a}`);
  expect([world.weights(), world.weights("p"), world.drained()]).toEqual(["5/1", "9/8", ["a", "p"]]);
});

test("no catalog write changes, moves or forges the check", async () => {
  const world = await start();
  await world.ok(`PUT override/drain?${a}`);
  const before = nodeChecks(world.store, "n1");
  const own = { Node: "n1", CheckID: checkId, ServiceID: "a", Status: "passing" };
  for (const Check of [own, { ...own, ServiceID: "" }, { ...own, CheckID: checkId.toUpperCase() }]) {
    const { text } = await world.send("PUT catalog/register", { Node: "n1", SkipNodeUpdate: true, Check });
    expect(text).toContain("reserved for a drain");
    expect((await world.send("PUT txn", [{ Check: { Verb: "set", Check } }])).status).toBe(409);
    await world.ok("PUT txn", [{ Check: { Verb: "delete", Check } }]);
  }
  const Check = { ...own, CheckID: `${checkId}-2`, Type: "drain" };
  await world.send("PUT catalog/register", { Node: "n1", SkipNodeUpdate: true, Check });
  expect(nodeChecks(world.store, "n1")).toEqual(before);
});

test("a transaction reads a drain's check, and deletes it with its instance unless it fails", async () => {
  const world = await start();
  await world.ok(`PUT override/drain?${a}`);
  const Check = { Node: "n1", CheckID: checkId, ServiceID: "a" };
  const ops = [
    { Check: { Verb: "get", Check } },
    { Check: { Verb: "delete", Check } },
    { Service: { Verb: "delete", Node: "n1", Service: { ID: "a", Service: "web" } } },
  ];
  expect((await world.send("PUT txn", [...ops, { KV: { Verb: "get", Key: "missing" } }])).status).toBe(409);
  expect([world.drained(), await world.ok("GET overrides")]).toMatchObject([["a"], [{ IsAbsent: false }]]);
  await world.ok("PUT txn", ops);
  expect([world.drained(), await world.ok("GET overrides")]).toMatchObject([[], [{ IsAbsent: true }]]);
});

test.each([true, false])("the check leaves its ID to another one (drained first: %p)", async (isFirst) => {
  const world = await start();
  if (isFirst) await world.ok(`PUT override/drain?${a}`);
  await world.add("n1/a:drain", {}, { Check: { CheckID: checkId, ServiceID: "a:drain" } });
  if (!isFirst) await world.ok(`PUT override/drain?${a}`);
  expect(checksOfService(world.store, "n1", "a")).toMatchObject([{ CheckID: `${checkId}-2` }]);
  await world.ok(`DELETE override/drain?${a}`);
  expect(nodeChecks(world.store, "n1")).toMatchObject([{ CheckID: checkId, ServiceID: "a:drain" }]);
});

test("the last passing instance needs force, and a critical one does not", async () => {
  const world = await start();
  expect((await world.send("PUT override/drain?service=web&force=false")).status).toBe(409);
  expect(world.drained()).toEqual([]);
  const both = await Promise.all(
    [a, "node=n2&service-id=b"].map((one) => world.send(`PUT override/drain?${one}`)),
  );
  expect(both.map(({ status }) => status)).toEqual([200, 409]);
  const command = OverrideCommand.make({
    Op: "drain",
    Targets: [{ Node: "n2", ServiceID: "b", ServiceName: "web" }],
  });
  expect(await propose(world.context.consensus, overrideCommand, command)).toMatchObject({
    endangered: [{ name: "web" }],
  });
  const hidden = await world.send("PUT override/node-drain/n2", "", 'node "n2" { policy = "write" }');
  expect([hidden.status, hidden.text.includes("web")]).toEqual([409, false]);
  await world.ok("PUT override/drain?service=web&force");
  await world.ok("DELETE override/drain?service=web&filter=Service.ID==b");
  expect(world.drained()).toEqual(["a"]);
  await world.add("n2/b", {}, { Check: { Name: "down", Status: "critical" } });
  await world.ok("PUT override/node-drain/n2");
});

test("a node's overrides reach every namespace, also at a full quota, and survive a snapshot", async () => {
  const world = await start();
  await world.ok("PUT namespace", { Name: "team", Quota: { Checks: 1 } });
  await world.ok("PUT override/node-drain/n1");
  await world.ok("PUT override/node-weight/n1?weight=3");
  await world.add("n1/t/team", {}, { Check: { Name: "c", ServiceID: "t" } });
  await world.add("n2/u/team");
  await world.ok("PUT override/drain?service=web&ns=team&force");
  expect([world.drained(), world.drained("team"), world.weights()]).toEqual([["a"], ["t", "u"], "3/1"]);
  expect((await world.ok("GET overrides?ns=*")).map(({ ServiceID }) => ServiceID)).toEqual(["", "t", "u"]);
  const bytesOf = (store: StateStore): Buffer => Buffer.concat([...stateMachine(store).snapshot()]);
  const copy = new StateStore();
  stateMachine(copy).restore(bytesOf(world.store));
  for (const name of ["", "team"]) {
    expect(overrides.all(copy.in(name))).toEqual(overrides.all(world.store.in(name)));
    expect(nodeChecks(copy.in(name), "n1")).toEqual(nodeChecks(world.store.in(name), "n1"));
  }
  for (const kind of ["drain", "weight"]) await world.ok(`DELETE override/node-${kind}/n1`);
  expect([world.drained(), world.drained("team"), world.weights()]).toEqual([[], ["t", "u"], "1/1"]);
  expect(addedTablesInUse(world.store)).toMatchObject([{ kind: "drains and weight overrides" }]);
  expect(featuresInLog(world.store)).toContain("override");
});

test("each setting ends at its own time, and an absent record after 72 hours", async () => {
  const world = await start();
  const expiry = overrideExpiry(world.context, silentLog);
  await world.ok(`PUT override/drain?${a}&for=1h&reason=slow`);
  await world.ok(`PUT override/weight?${a}&for=2h&weight=4`);
  const { clock, consensus, expiryClock } = world.context;
  const TimeBefore = expiryClock.nowMs(clock);
  const step = KeyHistoryCommand.make({ Op: "clock-step", TimeBefore, Time: TimeBefore + 9 * hourMs });
  await expiryClock.step(clock, 9 * hourMs, () => propose(consensus, kvHistoryCommand, step));
  expiry.start();
  await world.clock.pass(hourMs - 1);
  expect(world.drained()).toEqual(["a"]);
  await world.clock.pass(1);
  expect([world.drained(), world.weights()]).toEqual([[], "4/1"]);
  await world.clock.pass(hourMs);
  expect(world.weights()).toBe("1/1");
  const events = await world.ok<Record<string, string>[]>("GET activity?kind=service&limit=4");
  expect(events.map((one) => `${one["Operation"]} ${one["Output"]}`)).toEqual([
    "unweight expired",
    "undrain expired",
    "weight 4",
    "drain slow",
  ]);
  await world.ok(`PUT override/drain?${a}`);
  await world.ok("PUT override/node-drain/n1");
  // Without a stamp, the leader supplies the time afterwards.
  await propose(consensus, deregisterCommand, DeregisterRequest.make({ Node: "n1" }));
  await world.clock.pass(0);
  await world.clock.pass(overrideLimits.absentMs - 1);
  expect(overrides.all(world.store)).toHaveLength(2);
  await world.clock.pass(1);
  expect(overrides.all(world.store)).toEqual([]);
  expiry.stop();
});

test("the oldest absent records make room", async () => {
  const world = await start();
  for (let at = 0; at < overrideLimits.absentRecords - 1; at += 1) {
    const Service = NodeService.make({ ID: `w${at}`, Service: "web" });
    await propose(
      world.context.consensus,
      registerCommand,
      RegisterRequest.make({ Node: "n1", SkipNodeUpdate: true, Service }),
    );
  }
  await world.ok("PUT override/drain?service=web&force");
  await world.ok("PUT catalog/deregister", { Node: "n2" });
  await world.clock.pass(1000);
  await world.ok("PUT catalog/deregister", { Node: "n1" });
  expect(overrides.all(world.store)).toHaveLength(overrideLimits.absentRecords);
  expect(await world.ok("GET overrides?node=n2")).toEqual([]);
});

test("permissions follow the stored service, and the list hides what a token cannot read", async () => {
  const world = await start();
  const [writer, other] = ["web", "db"].map((name) => `service "${name}" { policy = "write" }`);
  const denied = await world.send(`PUT override/drain?${a}`, "", other);
  expect([denied.status, denied.text.includes("web")]).toEqual([403, false]);
  expect((await world.send("PUT override/node-drain/n1", "", writer)).status).toBe(403);
  expect(await world.ok(`PUT override/drain?${a}`, "", writer)).toMatchObject([
    { Drain: { AccessorID: "accessor" } },
  ]);
  expect(await world.ok("PUT override/weight?service=web&weight=2", "", writer)).toMatchObject([
    { Node: "" },
    { Node: "" },
  ]);
  expect(await world.ok("GET overrides", "", `${writer} node "n1" { policy = "read" }`)).toMatchObject([
    { Node: "n1" },
  ]);
  await world.ok("PUT catalog/deregister", { Node: "n1" });
  expect((await world.send(`DELETE override/drain?${a}`, "", other)).status).toBe(403);
  expect(await world.ok(`DELETE override/drain?${a}`, "", writer)).toHaveLength(1);
});

test("bad input and an older server log nothing, and a short disk refuses nothing", async () => {
  const world = await start();
  const { lastIndex } = world;
  const drains = ["for=-1s", "reason=%1b", `reason=${"x".repeat(513)}`].map((one) => `drain?${a}&${one}`);
  for (const path of [...drains, "drain?node=n1", `weight?${a}&weight=0`, `weight?${a}&weight=65536`]) {
    expect((await world.send(`PUT override/${path}`)).status, path).toBe(400);
  }
  for (const path of ["drain?service=db", "node-drain/n3"]) {
    expect((await world.send(`PUT override/${path}`)).status).toBe(404);
  }
  const own = world.context.pool.localMember();
  const older = { ...own, name: "older", tags: { ...own.tags, id: "older", [proconsulFeatureTag]: "12" } };
  world.members.push(older);
  expect((await world.send(`PUT override/drain?${a}`)).text).toContain("A drain or weight override");
  expect(world.lastIndex).toBe(lastIndex);
  world.members.pop();
  Object.assign(world.context.consensus, { lacksRoom: () => true });
  expect((await world.send("PUT kv/a", "1")).status).not.toBe(200);
  await world.ok(`PUT override/drain?${a}`);
  world.members.push(older);
  expect(await world.ok(`DELETE override/drain?${a}`)).toHaveLength(1);
});

test("an override that changes no catalog row still reaches the streams of its namespace", async () => {
  const world = await start();
  await world.ok("PUT namespace", { Name: "team" });
  const { lastIndex } = world;
  await world.ok(`PUT override/weight?${a}&weight=1`);
  expect(world.store.commitsSince(lastIndex)).toMatchObject([{ changes: [{ table: "activity" }] }]);
  expect(world.store.in("team").commitsSince(lastIndex)).toEqual([]);
});

test("an unchanged registration of a drained instance follows its deregistration in the log", async () => {
  const world = await start();
  await world.add("n1/late");
  await world.ok("PUT override/drain?node=n1&service-id=late");
  const { consensus } = world.context;
  const [apply, status] = [consensus.propose.bind(consensus), consensus.status.bind(consensus)];
  const log: (() => void)[] = [];
  consensus.propose = (command) => new Promise((resolve) => void log.push(() => resolve(apply(command))));
  consensus.status = () => ({ ...status(), lastIndex: status().lastIndex + log.length });

  const deregistration = world.ok("PUT catalog/deregister", { Node: "n1", ServiceID: "late" });
  await world.clock.pass(50);
  const registration = world.add("n1/late");
  await world.clock.pass(50);
  for (; log.length > 0; await world.clock.pass(50)) log.shift()?.();
  await Promise.all([deregistration, registration]);

  expect(getService(world.store, "n1", "late")).toBeDefined();
});

/** Registers `a` and `b` with the weight 10, each with a sidecar. */
async function startMesh(sidecarWeight: number): Promise<World> {
  const world = new World();
  for (const [node, id] of [
    ["n1", "a"],
    ["n2", "b"],
  ]) {
    await world.add(`${node}/${id}`, { Weights: { Passing: 10, Warning: 1 } });
    const Proxy = { ...sidecar.Proxy, DestinationServiceID: id };
    await world.add(`${node}/p`, { ...sidecar, Proxy, Weights: { Passing: sidecarWeight, Warning: 1 } });
  }
  return world;
}

test.each([
  `weight?${a}&weight=5`,
  `weight?${a}&weight=1`,
  `weight?${a}&weight=20`,
  "node-weight/n1?weight=5",
])("%s is refused while the sidecar has another weight than its instance", async (path) => {
  const world = await startMesh(1);
  const { status, text } = await world.send(`PUT override/${path}`);
  expect([status, world.weights(), world.weights("p")]).toEqual([400, "10/1", "1/1"]);
  expect(text).toContain('an instance of "web" has another weight than its sidecar');

  await world.ok("PUT override/weight?service=web&weight=10");
  await world.ok(`PUT override/${path}`);
  expect(world.weights("p")).toBe(world.weights());
});

test("a weight is accepted if the sidecar changes by the same factor, or not at all, or has no rival", async () => {
  const same = await startMesh(10);
  await same.ok(`PUT override/weight?${a}&weight=5`);
  expect(same.weights("p")).toBe("5/1");

  const own = await startMesh(1);
  await own.ok("PUT override/weight?node=n1&service-id=p&weight=2");
  await own.ok(`PUT override/weight?${a}&weight=5`);
  await own.ok("PUT override/node-weight/n1?weight=7");
  expect([own.weights(), own.weights("p")]).toEqual(["5/1", "2/1"]);

  const alone = await startMesh(1);
  await alone.ok("PUT catalog/deregister", { Node: "n2", ServiceID: "p" });
  await alone.ok(`PUT override/weight?${a}&weight=5`);
});

test("a proxy that follows no instance is no rival, unlike a sidecar that keeps an earlier override", async () => {
  const world = await startMesh(1);
  await world.add("n2/p", { ...sidecar, Proxy: { DestinationServiceName: "web" } });
  await world.ok(`PUT override/weight?${a}&weight=5`);

  await world.add("n1/c", { Weights: { Passing: 10, Warning: 1 } });
  await world.add("n1/q", { ...sidecar, Proxy: { ...sidecar.Proxy, DestinationServiceID: "c" } });
  expect((await world.send("PUT override/node-weight/n1?weight=5")).status).toBe(400);
});
