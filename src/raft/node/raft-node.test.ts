import { rejection } from "../../lib/testing/rejection.ts";
import { describe, expect, test } from "bun:test";
import { LeadershipLostError, NotLeaderError } from "../../ports/consensus.ts";
import { DecodeError } from "../../lib/errors.ts";
import { chunkBytes } from "./chunking.ts";
import { NothingToSnapshotError, RaftRefusedError, RaftShutdownError } from "./refusal.ts";
import { beforeCommit, ListMachine, TestCluster, text, until } from "./testing/kit.ts";

/** Returns the rejection reason, or undefined if the promise resolves. */
function failureOf(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => undefined,
    (error: unknown) => error,
  );
}

describe("one server", () => {
  test("becomes leader immediately, applies in order and returns the results", async () => {
    await using cluster = new TestCluster(1);
    const startMs = cluster.clock.monotonicMs();
    const node = await cluster.start();
    expect(cluster.clock.monotonicMs() - startMs).toBeLessThanOrEqual(50);
    const results = await cluster.settled(
      Promise.all(Array.from({ length: 50 }, (_, at) => node.propose(text(`c${at}`), { at }))),
    );
    expect(results).toEqual(Array.from({ length: 50 }, (_, at) => at + 1));
    const { machine } = cluster.members[0]!;
    expect(machine.items).toEqual(Array.from({ length: 50 }, (_, at) => `c${at}`));
    expect([...machine.decoded.values()]).toEqual(Array.from({ length: 50 }, (_, at) => ({ at })));
    expect(node.status()).toMatchObject({
      role: "leader",
      term: 2,
      lastContactMs: 0,
      leaderId: "n1",
      servers: cluster.servers,
    } as never);
  });

  test.each([
    { gapMs: 0.1, written: 0 },
    { gapMs: 1, written: 2 },
  ])(
    "writes $written proposals within an iteration if they are $gapMs ms apart",
    async ({ gapMs, written }) => {
      await using cluster = new TestCluster(1);
      const node = await cluster.start();
      await cluster.settled(node.barrier());
      const { store, machine } = cluster.members[0]!;
      const before = store.lastIndex;
      const first = node.propose(text("a"));
      cluster.clock.advance(gapMs);
      const second = node.propose(text("b"));
      expect(machine.items).toEqual([]);
      for (let tick = 0; tick < 20; tick += 1) await Promise.resolve();
      expect(store.lastIndex - before).toBe(written);
      expect(await cluster.settled(Promise.all([first, second]))).toEqual([1, 2]);
    },
  );

  test("with a deferred election, follows until it is told to campaign", async () => {
    await using cluster = new TestCluster(1, { raft: { soleVoterCampaignsAtOnce: false } });
    const node = await cluster.open(cluster.members[0]!, { bootstrap: cluster.servers });
    await cluster.clock.pass(50);
    expect(node.status()).toMatchObject({ role: "follower", servers: cluster.servers });
    const startMs = cluster.clock.monotonicMs();
    node.campaignIfAlone();
    await cluster.leader();
    expect(cluster.clock.monotonicMs() - startMs).toBeLessThanOrEqual(50);
    node.campaignIfAlone();
    await cluster.clock.pass(50);
    expect(node.status()).toMatchObject({ role: "leader", term: 2 });
  });

  test("bootstrapping twice changes nothing", async () => {
    await using cluster = new TestCluster(1);
    const node = await cluster.start();
    expect(await rejection(cluster.settled(node.bootstrap(cluster.servers)))).toThrow("configuration change");
    await node.close();
    const again = await cluster.open(cluster.members[0]!, {
      bootstrap: [{ id: "other", address: "x:1", voter: true }],
    });
    await until(cluster.clock, () => again.status().role === "leader");
    expect(again.status().servers).toEqual(cluster.servers);
  });

  test("a restart replays the log", async () => {
    await using cluster = new TestCluster(1);
    const node = await cluster.start();
    for (let at = 0; at < 20; at += 1) await cluster.settled(node.propose(text(`c${at}`)));
    await node.close();
    const again = await cluster.open(cluster.members[0]!);
    await until(cluster.clock, () => again.status().role === "leader");
    await cluster.settled(again.barrier());
    expect(cluster.members[0]!.machine.items).toHaveLength(20);
    expect(await cluster.settled(again.propose(text("more")))).toBe(21);
  });

  test("a snapshot by threshold trims the log, and a restart begins with it", async () => {
    await using cluster = new TestCluster(1, {
      raft: { trailingLogs: 5 },
      settings: { snapshotIntervalMs: 100, snapshotThreshold: 50 },
    });
    const node = await cluster.start();
    await cluster.settled(Promise.all(Array.from({ length: 100 }, (_, at) => node.propose(text(`c${at}`)))));
    await until(cluster.clock, () => node.status().lastSnapshotIndex > 0, "a snapshot is taken");
    const member = cluster.members[0]!;
    await until(cluster.clock, () => member.store.firstIndex > 90, "the log is trimmed");
    expect(member.store.lastIndex - member.store.firstIndex + 1).toBe(5);
    await cluster.settled(node.propose(text("after")));
    await node.close();
    const again = await cluster.open(member);
    expect(again.status().lastSnapshotIndex).toBeGreaterThan(90);
    await until(cluster.clock, () => again.status().role === "leader");
    await cluster.settled(again.barrier());
    expect(member.machine.items).toHaveLength(101);
    expect(member.machine.items.at(-1)).toBe("after");
    expect(again.status().servers).toEqual(cluster.servers);
  });

  test("new snapshot settings take effect immediately", async () => {
    await using cluster = new TestCluster(1, {
      settings: { snapshotIntervalMs: 1e9, snapshotThreshold: 1e9 },
    });
    const node = await cluster.start();
    await cluster.settled(Promise.all(Array.from({ length: 30 }, (_, at) => node.propose(text(`c${at}`)))));
    node.configureSnapshots({ snapshotIntervalMs: 100, snapshotThreshold: 20, trailingLogs: 3 });
    await until(cluster.clock, () => node.status().lastSnapshotIndex > 0, "a snapshot is taken");
    const { store } = cluster.members[0]!;
    await until(cluster.clock, () => store.lastIndex - store.firstIndex + 1 === 3, "the log is trimmed");
  });

  test("a user snapshot holds the applied state and is reused if nothing changed", async () => {
    await using cluster = new TestCluster(1);
    const node = await cluster.start();
    await cluster.settled(Promise.all([node.propose(text("a")), node.propose(text("b"))]));
    const first = await cluster.settled(node.snapshot());
    expect(new TextDecoder().decode(Buffer.concat([...first.state]))).toBe('["a","b"]');
    expect(first).toMatchObject({
      index: node.status().appliedIndex,
      term: 2,
      servers: cluster.servers,
      configurationIndex: 1,
    } as never);
    expect((await cluster.settled(node.snapshot())).id).toBe(first.id);
    await cluster.settled(node.propose(text("c")));
    expect((await cluster.settled(node.snapshot())).index).toBe(first.index + 1);
  });

  test("there is nothing to snapshot before the first entry", async () => {
    await using cluster = new TestCluster(1);
    const node = await cluster.open(cluster.members[0]!);
    expect(await rejection(node.snapshot())).toThrow(NothingToSnapshotError);
    expect(await rejection(node.propose(text("x")))).toThrow(NotLeaderError);
    expect(await rejection(cluster.settled(node.verifyLeader()))).toThrow(NotLeaderError);
  });

  test("large commands are chunked and applied as one", async () => {
    await using cluster = new TestCluster(1);
    const node = await cluster.start();
    const large = "x".repeat(2 * chunkBytes + 17);
    const before = node.status().lastIndex;
    expect(await cluster.settled(node.propose(text(large)))).toBe(1);
    expect(node.status().lastIndex - before).toBe(3);
    expect(cluster.members[0]!.machine.items[0]).toBe(large);
  });

  test("a state machine error stops the node and rejects waiting callers", async () => {
    await using cluster = new TestCluster(1);
    const node = await cluster.start();
    const notifications: boolean[] = [];
    node.onLeadership((leading) => notifications.push(leading));
    cluster.members[0]!.machine.apply = () => {
      throw new Error("bug");
    };
    expect(await rejection(cluster.settled(node.propose(text("x"))))).toThrow(RaftShutdownError);
    await until(cluster.clock, () => cluster.failures.length > 0);
    expect(node.status().role).toBe("shutdown");
    expect(notifications).toEqual([true, false]);
    expect(await rejection(node.propose(text("y")))).toThrow(RaftShutdownError);
  });

  test("a storage error stops the node before anything is acknowledged", async () => {
    await using cluster = new TestCluster(1);
    const node = await cluster.start();
    cluster.members[0]!.store.commit = () => Promise.reject(new Error("disk full"));
    expect(await rejection(cluster.settled(node.propose(text("x"))))).toThrow(RaftShutdownError);
    await until(cluster.clock, () => cluster.failures.length > 0);
    expect(cluster.members[0]!.machine.items).toEqual([]);
  });
});

describe("three servers", () => {
  test("elect, replicate and agree", async () => {
    await using cluster = new TestCluster(3);
    const leader = await cluster.start();
    await cluster.settled(
      Promise.all(Array.from({ length: 200 }, (_, at) => leader.propose(text(`c${at}`)))),
    );
    await until(
      cluster.clock,
      () => cluster.members.every(({ machine }) => machine.items.length === 200),
      "all applied",
    );
    for (const { machine } of cluster.members) {
      expect(machine.items).toEqual(cluster.members[0]!.machine.items);
    }
    const follower = cluster.others(leader)[0]!.node!;
    expect(follower.status()).toMatchObject({ role: "follower", leaderId: cluster.member(leader).id });
    expect(await rejection(follower.propose(text("x")))).toThrow(NotLeaderError);
    expect(cluster.failures).toEqual([]);
  });

  test("a partitioned leader loses its proposals, and the others continue", async () => {
    await using cluster = new TestCluster(3);
    const old = await cluster.start();
    await cluster.settled(old.propose(text("before")));
    const notifications: boolean[] = [];
    old.onLeadership((leading) => notifications.push(leading));
    cluster.network.cut(cluster.member(old).address);
    const lost = old.propose(text("lost"));
    expect(await rejection(cluster.settled(lost))).toThrow(LeadershipLostError);
    await until(cluster.clock, () => old.status().role !== "leader", "the old leader resigns");
    expect(notifications).toEqual([true, false]);
    const fresh = await cluster.leader();
    await cluster.settled(fresh.propose(text("after")));
    cluster.network.heal(cluster.member(old).address);
    await until(
      cluster.clock,
      () => cluster.members.every(({ machine }) => machine.items.length === 2),
      "all agree",
    );
    expect(cluster.member(old).machine.items).toEqual(["before", "after"]);
  });

  test("verifying leadership needs a quorum", async () => {
    await using cluster = new TestCluster(3);
    const leader = await cluster.start();
    await cluster.settled(leader.verifyLeader());
    cluster.network.cut(cluster.member(leader).address);
    expect(await rejection(cluster.settled(leader.verifyLeader()))).toThrow(LeadershipLostError);
    await cluster.leader();
  });

  test("the reads of one turn share a leadership check and its failure", async () => {
    await using cluster = new TestCluster(3);
    const leader = await cluster.start();
    const first = leader.verifyLeader();
    expect(leader.verifyLeader()).toBe(first);
    await cluster.settled(first);
    cluster.network.cut(cluster.member(leader).address);
    const later = await cluster.settled(Promise.allSettled([leader.verifyLeader(), leader.verifyLeader()]));
    expect(later.map(({ status }) => status)).toEqual(["rejected", "rejected"]);
  });

  test("a server that needs compacted entries is sent the snapshot", async () => {
    await using cluster = new TestCluster(3, { raft: { trailingLogs: 0 } });
    const leader = await cluster.start();
    const late = cluster.others(leader)[0]!;
    cluster.network.cut(late.address);
    await cluster.settled(
      Promise.all(Array.from({ length: 100 }, (_, at) => leader.propose(text(`c${at}`)))),
    );
    await cluster.settled(leader.snapshot());
    await until(cluster.clock, () => cluster.member(leader).store.firstIndex > 50, "the log is trimmed");
    await cluster.settled(leader.propose(text("tail")));
    cluster.network.heal(late.address);
    await until(cluster.clock, () => late.machine.items.length === 101, "the late one has caught up");
    expect(late.machine.items).toEqual(cluster.member(leader).machine.items);
    expect(late.node!.status().lastSnapshotIndex).toBe(leader.status().lastSnapshotIndex);
    await late.node!.close();
    await cluster.open(late);
    expect(late.machine.items).toHaveLength(100);
    expect(cluster.failures).toEqual([]);
  });

  test("leadership is transferred on request", async () => {
    await using cluster = new TestCluster(3);
    const leader = await cluster.start();
    const successor = cluster.others(leader)[1]!;
    await cluster.settled(leader.transferLeadership(successor.id));
    await until(cluster.clock, () => successor.node!.status().role === "leader");
    expect(await rejection(cluster.settled(successor.node!.transferLeadership("nobody")))).toThrow(
      "cannot find peer",
    );
    await cluster.settled(successor.node!.barrier());
  });

  test("servers join, are promoted and leave", async () => {
    await using cluster = new TestCluster(2);
    const leader = await cluster.start();
    const joiner = cluster.add("n3");
    await cluster.open(joiner);
    await cluster.settled(leader.propose(text("early")));
    const server = { id: joiner.id, address: joiner.address };
    await cluster.settled(leader.addServer({ ...server, voter: false }));
    await until(cluster.clock, () => joiner.machine.items.length === 1, "the joiner has caught up");
    // Two changes at once: the second waits for the first.
    await cluster.settled(
      Promise.all([leader.addServer({ ...server, voter: true }), leader.demoteServer(joiner.id)]),
    );
    expect(leader.status().servers).toContainEqual({ ...server, voter: false });
    await cluster.settled(leader.removeServer(joiner.id));
    expect(leader.status().servers.map(({ id }) => id)).toEqual(["n1", "n2"]);
  });

  test("a restore replaces the state on all servers, and an invalid snapshot changes nothing", async () => {
    await using cluster = new TestCluster(3);
    const leader = await cluster.start();
    await cluster.settled(leader.propose(text("old")));
    const large = JSON.stringify(["new", "y".repeat(3 * chunkBytes)]);
    await cluster.settled(leader.restore([text(large)]));
    await until(
      cluster.clock,
      () => cluster.members.every(({ machine }) => machine.items[0] === "new"),
      "all restored",
    );
    expect(await rejection(cluster.settled(leader.restore([text("{garbage")])))).toThrow(DecodeError);
    expect(await cluster.settled(leader.propose(text("later")))).toBe(3);
    const snapshot = await cluster.settled(leader.snapshot());
    expect(JSON.parse(new TextDecoder().decode(Buffer.concat([...snapshot.state])))).toHaveLength(3);
    expect(cluster.failures).toEqual([]);
  });

  test("a restore leaves an index gap, and every server gets the snapshot", async () => {
    await using cluster = new TestCluster(3);
    const leader = await cluster.start();
    await cluster.settled(Promise.all(["a", "b", "c"].map((word) => leader.propose(text(word)))));
    await cluster.settled(leader.restore([text('["x"]')], 5_000));
    expect(await cluster.settled(leader.propose(text("y")))).toBe(2);
    await until(
      cluster.clock,
      () => cluster.members.every(({ machine }) => machine.items.join() === "x,y"),
      "all restored",
    );
    for (const { node, store } of cluster.members) {
      expect(node!.status()).toMatchObject({ lastSnapshotIndex: 5_001, lastIndex: 5_003 });
      expect(Number(store.firstIndex)).toBe(5_002);
    }
    // It survives a restart of all.
    for (const { node } of cluster.members) await node!.close();
    for (const member of cluster.members) await cluster.open(member);
    await cluster.settled((await cluster.leader()).propose(text("z")));
    await until(
      cluster.clock,
      () => cluster.members.every(({ machine }) => machine.items.join() === "x,y,z"),
      "all are back",
    );
    expect(cluster.failures).toEqual([]);
  });

  test("a server that was partitioned during a restore is sent the snapshot", async () => {
    await using cluster = new TestCluster(3);
    const leader = await cluster.start();
    await cluster.settled(leader.propose(text("a")));
    const away = cluster.others(leader)[0]!;
    cluster.network.cut(away.address);
    await cluster.settled(leader.restore([text('["x"]')]));
    cluster.network.heal(away.address);
    await until(cluster.clock, () => away.machine.items.join() === "x", "it has the new state");
    expect(cluster.failures).toEqual([]);
  });

  test("a restore without a quorum ends with the leadership and is not acknowledged", async () => {
    await using cluster = new TestCluster(3);
    const leader = await cluster.start();
    await cluster.settled(leader.propose(text("a")));
    const local = cluster.member(leader);
    const restoring = leader.restore([text('["x"]')]);
    for (const other of cluster.others(leader)) cluster.network.cut(other.address);
    expect(await failureOf(cluster.settled(restoring))).toBeInstanceOf(LeadershipLostError);
    await until(cluster.clock, () => leader.status().role !== "leader", "it steps down");
    expect((await local.snapshots.newest())?.index ?? 0).toBeLessThan(3);
  });

  test("proposals are refused while a restore commits its snapshot, and succeed afterwards", async () => {
    await using cluster = new TestCluster(1);
    const leader = await cluster.start();
    await cluster.settled(leader.propose(text("a")));
    const local = cluster.member(leader);
    const gate = Promise.withResolvers<void>();
    beforeCommit(local, () => gate.promise);
    const restoring = leader.restore([text('["x"]')]);
    for (let turn = 0; turn < 10; turn += 1) await new Promise((resolve) => setImmediate(resolve));
    expect(String(await failureOf(leader.propose(text("b"))))).toContain("a snapshot is being restored");
    expect(await failureOf(cluster.settled(leader.restore([text('["y"]')])))).toBeInstanceOf(
      RaftRefusedError,
    );
    gate.resolve();
    await cluster.settled(restoring);
    expect(await cluster.settled(leader.propose(text("c")))).toBe(2);
    expect(local.machine.items).toEqual(["x", "c"]);
  });

  test("an archive that cannot be stored changes nothing", async () => {
    await using cluster = new TestCluster(1);
    const leader = await cluster.start();
    await cluster.settled(leader.propose(text("a")));
    const local = cluster.member(leader);
    local.snapshots.stage = () => Promise.reject(new Error("disk full"));
    expect(String(await failureOf(cluster.settled(leader.restore([text('["x"]')]))))).toContain("disk full");
    expect(await cluster.settled(leader.propose(text("b")))).toBe(2);
    expect(await local.snapshots.newest()).toBeUndefined();
  });

  test("a follower that restarts on an idle cluster catches up without a new entry", async () => {
    await using cluster = new TestCluster(3);
    const leader = await cluster.start();
    await cluster.settled(Promise.all(Array.from({ length: 20 }, (_, at) => leader.propose(text(`c${at}`)))));
    const member = cluster.others(leader)[0]!;
    await member.node!.close();
    await cluster.open(member);
    await until(cluster.clock, () => member.machine.items.length === 20, "it has caught up");
    expect(leader.status().role).toBe("leader");
  });

  test("state survives a restart of all servers", async () => {
    await using cluster = new TestCluster(3);
    const leader = await cluster.start();
    await cluster.settled(Promise.all(Array.from({ length: 30 }, (_, at) => leader.propose(text(`c${at}`)))));
    for (const { node } of cluster.members) await node!.close();
    for (const member of cluster.members) await cluster.open(member);
    const next = await cluster.leader();
    await cluster.settled(next.barrier());
    expect(cluster.member(next).machine.items).toHaveLength(30);
  });
});

test("startup fails on a gap between the latest intact snapshot and the log", async () => {
  await using cluster = new TestCluster(1, { raft: { trailingLogs: 0 } });
  const node = await cluster.start();
  const member = cluster.members[0]!;
  await cluster.settled(Promise.all(Array.from({ length: 20 }, (_, at) => node.propose(text(`c${at}`)))));
  await cluster.settled(node.snapshot());
  await until(cluster.clock, () => member.store.firstIndex > 1, "the log is trimmed");
  await node.close();
  member.snapshots.newest = () => Promise.resolve(undefined);
  expect(await rejection(cluster.open(member))).toThrow(
    /the log begins at \d+, but the newest intact snapshot ends at 0/,
  );
});

test("bootstrap fails if the first configuration cannot be stored", async () => {
  await using cluster = new TestCluster(1);
  const member = cluster.members[0]!;
  member.store.commit = () => Promise.reject(new Error("disk full"));
  expect(await rejection(cluster.open(member, { bootstrap: cluster.servers }))).toThrow(RaftShutdownError);
  await until(cluster.clock, () => cluster.failures.length === 1);
});

test("close rejects waiting callers and lets the stores be reopened", async () => {
  await using cluster = new TestCluster(1);
  const node = await cluster.start();
  const waiting = node.propose(text("x"));
  waiting.catch(() => undefined);
  await node.close();
  expect(await rejection(waiting)).toThrow(RaftShutdownError);
  expect(node.status().role).toBe("shutdown");
  await node.close();
});

test("applying yields to the event loop between time slices", async () => {
  await using cluster = new TestCluster(1);
  const node = await cluster.start();
  const { machine } = cluster.members[0]!;
  // Each command takes 3 ms: a slice of 4 ms holds two of them.
  machine.apply = (index, command) => {
    cluster.clock.advance(3);
    return ListMachine.prototype.apply.call(machine, index, command);
  };
  const sizes: number[] = [];
  let seen = 0;
  const all = Promise.all(Array.from({ length: 30 }, (_, at) => node.propose(text(`c${at}`))));
  while (machine.items.length < 30) {
    await new Promise((resolve) => setImmediate(resolve));
    if (machine.items.length > seen) sizes.push(machine.items.length - seen);
    seen = machine.items.length;
  }
  await all;
  expect(Math.max(...sizes)).toBe(2);
});
