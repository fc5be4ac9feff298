import { describe, expect, spyOn, test } from "bun:test";
import { healthRecordingKeys } from "../../domain/well-known-names.ts";
import { deregisterCommand, outputErasure, registerCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import type { Member, MemberEvent, MemberPool } from "../../ports/members.ts";
import { transitionsOf } from "../../state/catalog/health-history.ts";
import { setSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { getCheck, getNode } from "../../state/catalog/tables.ts";
import { StateStore } from "../../state/store/store.ts";
import { HealthCheck, RegisterRequest } from "../../wire/structs/catalog.ts";
import { RacingConsensus, testContext, testPool, testServer } from "../testing/kit.ts";
import { ReconcileQueue } from "./reconcile-queue.ts";
import { Reconciler } from "./reconciler.ts";
import { activityLog } from "../../state/activity/log.ts";

const server = testPool.localMember();

function leader(others: readonly Member[] = []) {
  const store = new StateStore();
  const consensus = new RacingConsensus(stateMachine(store));
  const listeners = new Set<(event: MemberEvent) => void>();
  const pool: MemberPool = {
    ...testPool,
    members: () => [server, ...others],
    onMember: (listener) => {
      listeners.add(listener);
      return { [Symbol.dispose]: () => listeners.delete(listener) };
    },
  };
  const register = (request: Partial<RegisterRequest>) =>
    propose(consensus, registerCommand, RegisterRequest.make(request));
  const reconcile = (duringJoin?: () => unknown) =>
    new Reconciler({
      ...testContext(store, consensus),
      pool,
      autopilot: { addServer: async () => void (await duringJoin?.()), removeServer: async () => undefined },
      datacenter: "dc1",
      nodeName: server.name,
      rememberMs: 1_000,
    }).reconcileAll(60_000);
  return { store, consensus, listeners, register, reconcile };
}

const nodeAt = (Address: string) => ({
  Node: server.name,
  ID: testServer.id,
  Address,
  TaggedAddresses: { lan_ipv4: Address },
});

for (const moment of ["during the Raft change", "ahead in the log"]) {
  test.each([
    ["moved", nodeAt("10.0.0.9")],
    ["replaced", { ...nodeAt("10.0.0.9"), ID: "11111111-0000-4000-8000-000000000009" }],
    ["reconfigured", { ...nodeAt(server.address), TaggedAddresses: null }],
    ["new", { Node: "other" }],
  ])(`the sync of a %s server survives ${moment}`, async (_what, before) => {
    const { store, consensus, register, reconcile } = leader();
    await register(before);
    const sync = () => register(nodeAt(server.address));
    const isAhead = moment === "ahead in the log";
    if (isAhead) consensus.ahead = sync;
    expect(await reconcile(isAhead ? undefined : sync)).toBe(true);
    expect(getNode(store, server.name)).toMatchObject(nodeAt(server.address));
    expect(getCheck(store, server.name, "serfHealth")?.Status).toBe("passing");
  });
}

test("an update that loses to another write is retried on the new row", async () => {
  const { store, consensus, register, reconcile } = leader();
  const old = { ...nodeAt("10.0.0.9"), ID: "" };
  await register(old);
  consensus.ahead = () => register({ ...old, NodeMeta: { rack: "7" } });
  expect([await reconcile(), await reconcile()]).toEqual([false, true]);
  expect(getNode(store, server.name)).toMatchObject({
    ID: testServer.id,
    Address: server.address,
    Meta: { rack: "7" },
  });
});

test.each(["failed", "left", "unknown"] as const)(
  "a client that was %s and returns during a round stays healthy",
  async (status) => {
    const member = { ...server, name: "web", tags: { role: "node", dc: "dc1" } };
    const { store, listeners, register, reconcile } = leader(
      status === "unknown" ? [] : [{ ...member, status }],
    );
    const Check = HealthCheck.make({ Node: "web", CheckID: "serfHealth", Status: "passing" });
    await register({ Node: "web", Address: member.address, Check });
    await reconcile(() => {
      for (const listener of listeners) listener({ kind: "join", member });
    });
    expect(getCheck(store, "web", "serfHealth")).toMatchObject({ Status: "passing", ModifyIndex: 1 });
    expect(listeners.size).toBe(0);
  },
);

test("a refused change of a node's ID is a failure", async () => {
  const { store, consensus, register, reconcile } = leader();
  const old = { ...nodeAt("10.0.0.9"), ID: "11111111-0000-4000-8000-000000000009" };
  await register(old);
  const Check = HealthCheck.make({ Node: old.Node, CheckID: "serfHealth", Status: "passing" });
  consensus.ahead = () => register({ ...old, Check });
  expect([await reconcile(), getNode(store, server.name)?.ID]).toEqual([false, old.ID]);
});

test("a node moves without a transaction beside a server of Consul 1.7", async () => {
  const { ft_proconsul: _, ...tags } = server.tags;
  const older = { ...server, name: "old", tags: { ...tags, id: "", build: "1.7.3" } };
  const { store, consensus, register, reconcile } = leader([older]);
  await register(nodeAt("10.0.0.9"));
  const proposals = spyOn(consensus, "propose");
  await reconcile();
  expect(getNode(store, server.name)?.Address).toBe(server.address);
  expect(new Set(proposals.mock.calls.map(([command]) => command[0]))).toEqual(
    new Set([registerCommand.type]),
  );
});

/** A leader whose pool the test changes. */
function changingPool(...initial: readonly Member[]) {
  const store = new StateStore();
  const consensus = new RacingConsensus(stateMachine(store));
  const members = new Map([server, ...initial].map((one) => [one.name, one]));
  const listeners = new Set<(event: MemberEvent) => void>();
  const pool: MemberPool = {
    ...testPool,
    members: () => [...members.values()],
    onMember: (listener) => {
      listeners.add(listener);
      return { [Symbol.dispose]: () => listeners.delete(listener) };
    },
  };
  const removedIds: string[] = [];
  const reconciler = new Reconciler({
    ...testContext(store, consensus),
    pool,
    autopilot: { addServer: async () => undefined, removeServer: async (id) => void removedIds.push(id) },
    datacenter: "dc1",
    nodeName: server.name,
    rememberMs: 1_000,
  });

  const announce = (kind: MemberEvent["kind"], member: Member) => {
    if (kind === "reap") members.delete(member.name);
    else members.set(member.name, member);
    for (const listener of listeners) listener({ kind, member });
    return { member, reaped: kind === "reap" };
  };
  const health = (name: string) => getCheck(store, name, "serfHealth");
  return { store, consensus, pool, listeners, reconciler, removedIds, announce, health };
}

const otherId = "2222aaaa-0000-4000-8000-000000000002";
const client = (name: string, status: Member["status"] = "alive"): Member => ({
  ...server,
  name,
  status,
  tags: { role: "node", dc: "dc1", id: otherId },
});

describe("a name in two cases", () => {
  const ends = [
    ["failed", "failed"],
    ["leave", "left"],
    ["reap", "left"],
  ] as const;

  test.each(ends)(
    "the event %s of the old spelling does not touch the running node",
    async (kind, status) => {
      const { reconciler, announce, health, listeners } = changingPool(
        client("WEB1"),
        client("gone", "left"),
      );
      await reconciler.reconcileAll(0);
      const before = health("web1");
      await reconciler.reconcile(announce("join", client("web1")));

      await reconciler.reconcile(announce(kind, client("WEB1", status)));
      await reconciler.reconcileAll(0);
      await reconciler.reconcileAll(0);
      expect([before?.Status, listeners.size]).toEqual(["passing", 1]);
      expect(health("web1")).toBe(before);
    },
  );

  test.each(ends)("the event %s of the new spelling takes effect", async (kind, status) => {
    const { reconciler, announce, health } = changingPool(client("WEB1", "failed"), client("web1"));
    await reconciler.reconcileAll(0);
    announce("update", client("WEB1", "failed"));

    await reconciler.reconcile(announce(kind, client("web1", status)));
    await reconciler.reconcileAll(0);
    expect(health("web1")?.Status).toBe(status === "failed" ? "critical" : undefined);
  });

  test("an event of the old spelling does not replace one of the new", async () => {
    const { reconciler, announce, health } = changingPool(client("WEB1"), client("web1"));
    const round = reconciler.reconcileAll(0);
    const left = announce("leave", client("WEB1", "left"));
    await round;
    expect(health("web1")?.Status).toBe("passing");

    const queue = new ReconcileQueue();
    const joined = announce("join", client("web1"));
    for (const target of [joined, left]) queue.add(target);
    expect([queue.next(), queue.next()]).toEqual([joined, left]);
  });

  test.each([
    ["a follower", "s2", otherId],
    ["the leader", server.name, testServer.id],
  ])("the old spelling of %s leaves Raft only if it has another ID", async (_who, name, id) => {
    const running = { ...server, name, tags: { ...server.tags, id } };
    const { reconciler, announce, health, removedIds } = changingPool(running);
    await reconciler.reconcileAll(0);

    for (const oldId of [id, "old"]) {
      const old = { ...running, name: name.toUpperCase(), tags: { ...server.tags, id: oldId } };
      await reconciler.reconcile(announce("leave", { ...old, status: "left" }));
    }
    expect([removedIds, health(name)?.Status]).toEqual([["old"], "passing"]);
  });

  test("the failures of many members cause one scan of the pool", async () => {
    const names = Array.from({ length: 50 }, (_, at) => `Web${at}`);
    const { reconciler, announce, pool } = changingPool(...names.map((name) => client(name)));
    const scans = spyOn(pool, "members");
    for (const name of names) await reconciler.reconcile(announce("failed", client(name, "failed")));
    expect(scans).toHaveBeenCalledTimes(1);
  });
});

describe.each([
  ["failed", "failed"],
  ["leave", "left"],
  ["reap", "left"],
] as const)("after the event %s, a node with the member's name", (kind, status) => {
  const Check = HealthCheck.make({ Node: "db", CheckID: "serfHealth", Status: "passing" });

  test.each([
    ["stays without an ID", { ID: "" }, true],
    ["stays with another ID", { ID: "33333333-0000-4000-8000-000000000003" }, true],
    ["is the member's by its ID", { ID: otherId.toUpperCase() }, false],
    ["is the member's by its serfHealth check", { Check }, false],
  ])("%s", async (_title, fields, isExternal) => {
    const { store, consensus, reconciler, announce, health } = changingPool();
    await propose(
      consensus,
      registerCommand,
      RegisterRequest.make({ Node: "db", Address: "::1", ...fields }),
    );

    await reconciler.reconcile(announce(kind, client("db", status)));
    await reconciler.reconcileAll(60_000);
    const isMarked = !isExternal && status === "failed";
    expect(getNode(store, "db") !== undefined).toBe(isExternal || isMarked);
    expect(health("db")?.Status).toBe(isMarked ? "critical" : undefined);
  });
});

test("a member that leaves keeps its outputs in the health history", async () => {
  const tags = { role: "node", dc: "dc1" };
  const { store, register, reconcile } = leader([{ ...server, name: "client", tags, status: "left" }]);
  setSystemMetadata(store, 1, { Key: healthRecordingKeys.erasable, Value: "true" });
  for (const Status of ["passing", "critical"]) {
    const Check = HealthCheck.make({ Node: "client", CheckID: "serfHealth", Status, Output: "lost" });
    await register({ Node: "client", Address: server.address, Check });
  }

  await reconcile();
  expect(getNode(store, "client")).toBeUndefined();
  expect(transitionsOf(store, { service: "", node: "client" })).toMatchObject([{ Output: "lost" }]);
  expect(activityLog.read(store).last).toMatchObject({ Operation: "delete", Stamp: { Cause: "left" } });
});

describe("the outputs of a member that is gone", () => {
  async function withOutput(...initial: readonly Member[]) {
    const leading = changingPool(...initial);
    const { store, consensus } = leading;
    setSystemMetadata(store, 1, { Key: healthRecordingKeys.erasable, Value: "true" });
    const register = (Status: string, LastTransition = 1) => {
      const Check = HealthCheck.make({ Node: "Db", CheckID: "c", Status, Output: "secret", LastTransition });
      const request = RegisterRequest.make({ Node: "Db", ID: otherId, Address: "::1", Check });
      return propose(consensus, registerCommand, request);
    };
    for (const status of ["passing", "critical"]) await register(status);
    const isStored = (): boolean =>
      Buffer.concat(Array.from(stateMachine(store).snapshot(), (chunk) => chunk.slice())).includes("secret");
    const outputs = () => transitionsOf(store, { service: "", node: "db" }).map(({ Output }) => Output);
    const leave = () => leading.reconciler.reconcile(leading.announce("leave", client("Db", "left")));
    const reap = () => leading.reconciler.reconcile(leading.announce("reap", client("Db", "left")));
    return { ...leading, register, isStored, outputs, leave, reap };
  }

  test.each([true, false])("go when it is reaped; it has left before: %p", async (hasLeft) => {
    const { reconciler, isStored, outputs, leave, reap } = await withOutput();
    if (hasLeft) await leave();
    await reconciler.reconcileAll(60_000);
    expect([outputs(), isStored()]).toEqual([["secret"], true]);
    expect([await reap(), outputs(), isStored()]).toEqual([true, [""], false]);
  });

  test("stay, and so does the node, if its name is registered just before the erasure", async () => {
    const { store, consensus, register, outputs, leave, reap } = await withOutput();
    await leave();
    consensus.ahead = () => register("passing");
    await reap();
    expect([outputs(), getCheck(store, "db", "c")?.Status]).toEqual([["secret"], "passing"]);
  });

  test("go after the reap timeout if no leader saw the reaping", async () => {
    const { store, consensus, reconciler, register, outputs, leave, announce } = await withOutput();
    await leave();
    announce("reap", client("Db", "left"));
    await reconciler.reconcileAll(0);
    expect(outputs()).toEqual(["secret"]);
    await reconciler.reconcileAll(60_000);
    expect(outputs()).toEqual([""]);

    for (const status of ["passing", "critical"]) {
      await register(status, testContext(store, consensus).clock.wallMs());
    }
    await leave();
    announce("reap", client("Db", "left"));
    await reconciler.reconcileAll(60_000);
    expect(outputs()).toEqual(["", "secret"]);
  });

  test("an older server, which ignores the flag, changes nothing for the erasure", async () => {
    const { store, consensus } = await withOutput();
    const before = [getNode(store, "db"), getCheck(store, "db", "c")];
    await propose(consensus, deregisterCommand, { ...outputErasure("dc1", "Db"), IsReaped: false });
    expect([getNode(store, "db"), getCheck(store, "db", "c")]).toEqual(before);
  });
});
