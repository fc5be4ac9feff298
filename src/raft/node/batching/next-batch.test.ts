import { expect, test } from "bun:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { RaftNode } from "../raft-node.ts";
import { text, TestCluster } from "../testing/kit.ts";
import { holdMsMax } from "./next-batch.ts";

/** Runs the pending work, while no time passes. */
async function runPending({ clock }: TestCluster): Promise<void> {
  for (let turn = 0; turn < 30; turn += 1) {
    clock.advance(0);
    await nextTurn();
  }
}

interface Stalled {
  readonly leader: RaftNode;
  readonly writes: Promise<unknown>;
  readonly appendedCount: () => number;
  readonly resume: () => void;
}

/** Proposes each letter in turn, while the followers' disks stall. */
async function proposeStalled(cluster: TestCluster, items = "abc"): Promise<Stalled> {
  const leader = await cluster.start();
  await cluster.settled(leader.propose(text("first")));
  const { promise: resumed, resolve: resume } = Promise.withResolvers<void>();
  for (const { store } of cluster.others(leader)) {
    const commit = store.commit.bind(store);
    store.commit = (one) => resumed.then(() => commit(one));
  }
  const before = leader.status().lastIndex;
  const writes = [];
  for (const item of items) {
    writes.push(leader.propose(text(item)).then(() => "ok", String));
    await runPending(cluster);
  }
  return {
    leader,
    resume,
    writes: Promise.all(writes),
    appendedCount: () => leader.status().lastIndex - before,
  };
}

test("fewer proposals than uncommitted entries wait for a commit, and keep their order", async () => {
  await using cluster = new TestCluster(3);
  const { leader, appendedCount, resume } = await proposeStalled(cluster);
  resume();
  expect(appendedCount()).toBe(2);
  await runPending(cluster);
  expect(cluster.member(leader).machine.items).toEqual(["first", "a", "b", "c"]);
});

test("a slow quorum delays them only briefly", async () => {
  await using cluster = new TestCluster(3);
  const { appendedCount, resume } = await proposeStalled(cluster);
  cluster.clock.advance(holdMsMax);
  await runPending(cluster);
  resume();
  expect(appendedCount()).toBe(3);
});

test("a leadership transfer does not overtake them", async () => {
  await using cluster = new TestCluster(3);
  const { leader, writes, resume } = await proposeStalled(cluster);
  const transfer = leader.transferLeadership();
  await runPending(cluster);
  resume();
  expect(await cluster.settled(writes)).toEqual(["ok", "ok", "ok"]);
  await cluster.settled(transfer);
});

test("a stop rejects them", async () => {
  await using cluster = new TestCluster(3);
  const { leader, writes, resume } = await proposeStalled(cluster);
  const closing = leader.close();
  resume();
  expect(await cluster.settled(writes)).not.toContain("ok");
  await cluster.settled(closing);
});

test("batches double while nothing commits", async () => {
  await using cluster = new TestCluster(3);
  const { appendedCount, resume } = await proposeStalled(cluster, "abcdefghij");
  resume();
  expect(appendedCount()).toBe(8);
});
