/** Stalled disk: another server takes over as leader, and no data is lost. */
import { expect, test } from "bun:test";
import { pause } from "../../lib/async/pause.ts";
import { text, TestCluster, until, type Member } from "./testing/kit.ts";

/** Blocks all commits until the returned function is called. */
function hang({ store }: Member): () => void {
  const { commit } = store;
  const waiting: (() => void)[] = [];
  store.commit = (one) =>
    new Promise((resolve, reject) => waiting.push(() => void commit.call(store, one).then(resolve, reject)));
  return () => {
    store.commit = commit;
    for (const goOn of waiting) goOn();
  };
}

test("a leader whose disk hangs gives up leadership, follows and catches up", async () => {
  await using cluster = new TestCluster(3);
  const leader = await cluster.start();
  await cluster.settled(leader.propose(text("before")));
  const goOn = hang(cluster.member(leader));
  const during = leader.propose(text("during")).catch(() => undefined);
  await until(cluster.clock, () => leader.status().role !== "leader", "it gives up leadership");
  const next = await cluster.leader();
  expect(next).not.toBe(leader);
  await cluster.settled(next.propose(text("after")));
  expect(cluster.member(leader).machine.items[0]).toBe("before");
  await until(cluster.clock, () => leader.status().leaderId === next.status().leaderId, "it follows");
  goOn();
  const { machine } = cluster.member(next);
  const behind = cluster.member(leader);
  await until(cluster.clock, () => behind.machine.items.length === machine.items.length, "it catches up");
  expect(behind.machine.items).toEqual(machine.items);
  await cluster.settled(during);
  expect(cluster.failures).toEqual([]);
});

test("a single server stays leader, reports why it refuses writes, and recovers", async () => {
  await using cluster = new TestCluster(1);
  const leader = await cluster.start();
  const goOn = hang(cluster.members[0]!);
  const first = leader.propose(text("a")).catch(String);
  expect(await cluster.settled(first)).toContain("the disk is unresponsive");
  expect(await cluster.settled(leader.propose(text("b")).catch(String))).toContain(
    "the disk is unresponsive",
  );
  expect(leader.status().role).toBe("leader");
  await cluster.settled(leader.verifyLeader());
  goOn();
  await until(cluster.clock, () => cluster.members[0]!.machine.items.length === 1, "the first is stored");
  await cluster.settled(leader.propose(text("c")));
  expect(cluster.members[0]!.machine.items).toEqual(["a", "c"]);
});

test("a follower whose disk hangs reports the leader's commit index", async () => {
  await using cluster = new TestCluster(3, { raft: { appendInflightMax: 1 } });
  const leader = await cluster.start();
  await cluster.settled(leader.propose(text("before")));
  const member = cluster.others(leader)[0]!;
  const follower = member.node!;
  const resume = hang(member);
  for (const item of "abcd") await cluster.settled(leader.propose(text(item)));
  await until(cluster.clock, () => follower.status().leaderCommitIndex === leader.status().commitIndex);
  const { commitIndex, quorumContactMs } = leader.status();
  const lagging = follower.status();
  resume();
  expect(lagging).toMatchObject({ leaderCommitIndex: commitIndex, quorumContactMs: undefined });
  expect(lagging.lastIndex).toBeLessThan(commitIndex);
  expect(quorumContactMs).toBeWithin(0, 101);
  await until(cluster.clock, () => follower.status().appliedIndex === commitIndex);
});

test.each([[[1_200, 1_200]], [[0, 2_500]], [[1_200, 1_200, 1_200, 1_200]]])(
  "servers with syncs of %j ms replace a dead leader within 30 s",
  async (syncsMs) => {
    await using cluster = new TestCluster(syncsMs.length + 1);
    const { clock } = cluster;
    const dead = await cluster.start();
    await cluster.settled(dead.propose(text("before")));
    for (const [at, { store }] of cluster.others(dead).entries()) {
      const commit = store.commit.bind(store);
      store.commit = (one) => pause(clock, syncsMs[at]!).then(() => commit(one));
    }
    await dead.close();
    const startMs = clock.monotonicMs();
    await cluster.settled((await cluster.leader()).propose(text("after")));
    const tookMs = clock.monotonicMs() - startMs;
    await cluster.settled(cluster[Symbol.asyncDispose]());
    expect(tookMs).toBeLessThan(30_000);
  },
);
