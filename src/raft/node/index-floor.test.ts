import { expect, test } from "bun:test";
import {
  raisedIndexMax,
  recoveryIndexRaise,
  recoveryRaise,
  salvageFloor,
  type IndexRaise,
} from "../../domain/index-raise.ts";
import { forksOf } from "../../domain/checksums/log-checksums.ts";
import { logIndex, term as toTerm } from "../../domain/log-index.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import { silentLog } from "../../lib/log.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { NotLeaderError } from "../../ports/consensus.ts";
import { MemoryLogStore } from "./memory-log-store.ts";
import { MemorySnapshotStore } from "./memory-snapshot-store.ts";
import { parsePeersJson } from "./peers-json.ts";
import type { RaftNode } from "./raft-node.ts";
import { recoverCluster } from "./recovery.ts";
import { RaftShutdownError } from "./refusal.ts";
import { beforeCommit, ListMachine, TestCluster, text, until, type Member } from "./testing/kit.ts";

const encodeRaise = ({ from, to }: IndexRaise): Uint8Array => text(`raised by ${to - from}`);
const mark = `raised by ${recoveryIndexRaise}`;

class RecoveredCluster extends TestCluster {
  readonly floors = new Map<Member, number>();

  async writeAndStop(): Promise<void> {
    const leader = await this.start();
    await this.settled(leader.propose(text("a")));
    await this.untilItems(this.members, ["a"]);
    for (const member of this.members) await this.stopMember(member);
  }

  /** Stops all servers after one write, and empties the disks of the last `count` of them. */
  async loseLogs(count: number): Promise<Member[]> {
    await this.writeAndStop();
    for (const member of this.members.slice(-count)) {
      Object.assign(member, { store: new MemoryLogStore(), snapshots: new MemorySnapshotStore(this.clock) });
    }
    return this.members;
  }

  /** Stops all servers after one write, and recovers the first `count` of them. */
  async recover(count: number): Promise<Member[]> {
    await this.writeAndStop();
    const survivors = this.members.slice(0, count);
    const configuration = parsePeersJson(
      JSON.stringify(survivors.map(({ id, address }) => ({ id, address }))),
    );
    for (const member of survivors) {
      const storeFloor = (index: number): Promise<void> =>
        Promise.resolve(void this.floors.set(member, index));
      const raise = { ownId: member.id, encodeRaise, storeFloor };
      await recoverCluster({ ...member, machine: new ListMachine(), log: silentLog, raise }, configuration);
    }
    return survivors;
  }

  async stopMember(member: Member): Promise<void> {
    await member.node?.close();
    member.node = undefined;
  }

  async reopen(members: readonly Member[]): Promise<void> {
    for (const member of members) {
      const index = this.floors.get(member);
      await this.open(member, { raise: { floor: index, encode: encodeRaise } });
    }
  }

  /** Returns the leader once it accepts proposals. */
  async servingLeader(): Promise<RaftNode> {
    let found: RaftNode | undefined;
    using listening = new DisposableStack();
    for (const { node } of this.members) {
      listening.use(node?.onLeadership((isLeading) => void (isLeading && (found = node))));
    }
    await until(this.clock, () => found !== undefined, "a leader serves");
    return found!;
  }

  untilItems(members: readonly Member[], items: readonly string[]): Promise<void> {
    const hasAll = (): boolean => members.every(({ machine }) => machine.items.join() === items.join());
    return until(this.clock, hasAll, `all have ${items.join()}`);
  }
}

test("a sole voter raises its index and term in the recovery", async () => {
  await using cluster = new RecoveredCluster(3);
  const survivors = await cluster.recover(1);
  await cluster.reopen(survivors);

  const { lastIndex, term } = (await cluster.servingLeader()).status();
  expect([lastIndex > recoveryIndexRaise, term > 1_000, cluster.floors.size]).toEqual([true, true, 0]);
  await cluster.untilItems(survivors, ["a", mark]);
});

test("of several survivors, only the first leader raises, and before it accepts proposals", async () => {
  await using cluster = new RecoveredCluster(5);
  const survivors = await cluster.recover(3);
  expect(survivors.map(({ store }) => store.lastIndex < 100)).toEqual([true, true, true]);

  const early: unknown[] = [];
  for (const member of survivors) {
    beforeCommit(member, async () => {
      early.push(await member.node!.propose(text("early")).catch((error: unknown) => error));
    });
  }
  await cluster.reopen(survivors);
  const first = await cluster.servingLeader();
  expect(early).toEqual([new NotLeaderError()]);
  expect(first.status().commitIndex).toBeGreaterThan(recoveryIndexRaise);
  await cluster.settled(first.propose(text("b")));
  await cluster.untilItems(survivors, ["a", mark, "b"]);

  await cluster.stopMember(cluster.member(first));
  expect((await cluster.servingLeader()).status().lastIndex).toBeLessThan(recoveryIndexRaise + 100);
  expect(cluster.failures).toEqual([]);
});

test("a leader that cannot raise leads anyway, and the next one raises", async () => {
  await using cluster = new RecoveredCluster(3);
  const survivors = await cluster.recover(2);
  let isFull = true;
  for (const member of survivors) {
    beforeCommit(member, () =>
      isFull ? Promise.reject(new StorageError("full", "no space")) : Promise.resolve(),
    );
  }

  await cluster.reopen(survivors);
  const first = await cluster.servingLeader();
  await cluster.settled(first.propose(text("b")));
  expect([first.status().mayLackWrites, first.status().lastIndex < 100]).toEqual([true, true]);

  isFull = false;
  await cluster.settled(first.transferLeadership());
  expect((await cluster.servingLeader()).status().mayLackWrites).toBe(false);
  await cluster.untilItems(survivors, ["a", "b", mark]);
});

test("a leader that is deposed during its raise accepts no proposal", async () => {
  await using cluster = new RecoveredCluster(3);
  const survivors = await cluster.recover(2);
  let deposed: RaftNode | undefined;
  for (const member of survivors) {
    beforeCommit(member, async () => {
      await cluster.stopMember(survivors.find((one) => one !== member)!);
      await new Promise<void>((resolve) => void cluster.clock.after(30_000, resolve));
      deposed = member.node;
    });
  }

  await cluster.reopen(survivors);
  await until(cluster.clock, () => deposed !== undefined, "the leader is deposed");
  const reports: boolean[] = [];
  using _listening = deposed!.onLeadership((isLeading) => reports.push(isLeading));
  expect(await rejection(deposed!.propose(text("b")))).toThrow(NotLeaderError);
  expect([reports, deposed!.status().mayLackWrites]).toEqual([[false], false]);
});

test("a leader near the highest index leads without a raise, and a closed one refuses proposals", async () => {
  await using cluster = new RecoveredCluster(1);
  const first = await cluster.start();
  await cluster.settled(first.restore([text("[]")], raisedIndexMax - 100));
  await cluster.stopMember(cluster.member(first));
  expect(await rejection(first.propose(text("a")))).toThrow(RaftShutdownError);

  cluster.floors.set(cluster.members[0]!, raisedIndexMax);
  await cluster.reopen(cluster.members);
  const { lastIndex, mayLackWrites } = (await cluster.servingLeader()).status();
  expect([lastIndex < raisedIndexMax, mayLackWrites]).toEqual([true, false]);
});

test("after most voters have lost their logs, the first leader raises once, and reports the loss", async () => {
  await using cluster = new RecoveredCluster(3);
  const members = await cluster.loseLogs(2);
  await cluster.reopen(members);

  const first = await cluster.servingLeader();
  expect(first.status()).toMatchObject({ mayLackWrites: true, hasRaisedIndex: true });
  await cluster.untilItems(members, ["a", mark]);
  const { checksums = [], index } = (await members[1]!.snapshots.newest())!;
  expect(forksOf(checksums).map(({ through }) => through)).toEqual([index]);

  await cluster.settled(first.transferLeadership());
  const second = await cluster.servingLeader();
  expect(second.status()).toMatchObject({ mayLackWrites: false, hasRaisedIndex: false });
  expect(second.status().lastIndex).toBeWithin(recoveryIndexRaise, recoveryIndexRaise + 100);
});

test.each(["an election", "a restart of all"])("a raise that %s interrupts is repeated", async (fault) => {
  await using cluster = new RecoveredCluster(3);
  const [survivor, ...emptied] = (await cluster.loseLogs(2)) as [Member, Member, Member];
  let isStopped = false;
  beforeCommit(survivor, () => {
    isStopped = true;
    return Promise.reject(new StorageError("full", "no space"));
  });
  await cluster.reopen(cluster.members);
  const isRepaired = ({ node }: Member): boolean => node!.status().repairFromIndex === undefined;
  await until(cluster.clock, () => isStopped && emptied.every(isRepaired), "the repairs have ended");

  await cluster.stopMember(survivor);
  if (fault === "a restart of all") {
    for (const member of emptied) await cluster.stopMember(member);
    await cluster.reopen(emptied);
  }
  expect((await cluster.servingLeader()).status()).toMatchObject({
    mayLackWrites: true,
    hasRaisedIndex: true,
  });
  await cluster.untilItems(emptied, ["a", mark]);
});

test("neither a new cluster nor the loss of a minority's logs causes a raise", async () => {
  await using fresh = new RecoveredCluster(3);
  const raise = { floor: undefined, encode: encodeRaise };
  await fresh.open(fresh.members[0]!, { raise, bootstrap: fresh.servers });
  await fresh.reopen(fresh.members.slice(1));
  expect((await fresh.servingLeader()).status().lastIndex).toBeLessThan(100);

  await using cluster = new RecoveredCluster(3);
  await cluster.reopen(await cluster.loseLogs(1));
  const { lastIndex, mayLackWrites } = (await cluster.servingLeader()).status();
  expect([lastIndex < 100, mayLackWrites]).toEqual([true, false]);
});

test.each([
  { lostIndex: 500, leastIndex: recoveryIndexRaise },
  { lostIndex: 100_000_500, leastIndex: 100_000_500 + recoveryIndexRaise },
])(
  "a salvaged log that had reached $lostIndex continues after $leastIndex",
  async ({ lostIndex, leastIndex }) => {
    await using cluster = new RecoveredCluster(1);
    await cluster.writeAndStop();
    const [member] = cluster.members as [Member];
    const hardState = { ...member.store.hardState, repair: { index: logIndex(1), term: toTerm(1) } };
    await member.store.commit({
      changes: [{ hardState, restartAfter: undefined, truncateFrom: undefined, entries: [] }],
    });
    const floor = salvageFloor(member.store.lastIndex, lostIndex);
    if (floor !== undefined) cluster.floors.set(member, floor);

    for (const isFirstStart of [true, false]) {
      await cluster.reopen([member]);
      const { lastIndex, mayLackWrites } = (await cluster.servingLeader()).status();
      expect(lastIndex).toBeWithin(leastIndex, leastIndex + 100);
      expect(mayLackWrites).toBe(isFirstStart);
      await cluster.stopMember(member);
    }
  },
);

test("no raise exceeds the highest index", () => {
  expect(recoveryRaise(raisedIndexMax - recoveryIndexRaise)?.to).toBe(raisedIndexMax);
  expect(recoveryRaise(raisedIndexMax - recoveryIndexRaise + 1)).toBeUndefined();
});
