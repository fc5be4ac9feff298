/** A snapshot that was stored but not installed never replaces acknowledged entries (R25). */
import { expect, test } from "bun:test";
import { logIndex, term } from "../../../domain/log-index.ts";
import { fromServers } from "../status/servers.ts";
import { chooseSnapshot, mayRemoveBefore, storedLogOf } from "../stored-log.ts";
import { beforeCommit, TestCluster, text, until, type Member } from "../testing/kit.ts";

const outcomeOf = (work: Promise<unknown>): Promise<string> => work.then(() => "done", String);

/** Returns a stopped server with "a" in a snapshot, "b" in a later term, and a stray snapshot of the earlier term. */
async function withStraySnapshot(cluster: TestCluster): Promise<Member> {
  const member = cluster.member(await cluster.start());
  await cluster.settled(member.node!.propose(text("a")));
  await cluster.settled(member.node!.compactLog(3));
  await until(cluster.clock, () => member.store.firstIndex === 4);
  await member.node!.close();

  await cluster.settled((await cluster.start()).propose(text("b")));
  await member.node!.close();

  const configuration = fromServers(cluster.servers);
  const metadata = { index: logIndex(900), term: term(2), configuration, configurationIndex: logIndex(1) };
  await member.snapshots.write(metadata, [text('["restored"]')]);
  return member;
}

test("a report ignores it, and a start removes it", async () => {
  await using cluster = new TestCluster(1);
  const member = await withStraySnapshot(cluster);
  expect(await storedLogOf(member)).toMatchObject({
    snapshotIndex: 3,
    lastIndex: member.store.lastIndex,
    lastTerm: 3,
  });
  expect(await member.snapshots.newest()).toMatchObject({ index: 900 });

  await cluster.settled((await cluster.start()).barrier());
  expect(member.machine.items).toEqual(["a", "b"]);
  expect(await member.snapshots.newest()).toMatchObject({ index: 3 });
});

test("it does not stand in for a missing snapshot, and so allows no removal of that", async () => {
  await using cluster = new TestCluster(1);
  const member = await withStraySnapshot(cluster);
  const [base, stray] = [3, 900].map((index) => ({ index: logIndex(index), term: term(2) }));
  expect([mayRemoveBefore(base!, member.store), mayRemoveBefore(stray!, member.store)]).toEqual([
    true,
    false,
  ]);

  await member.snapshots.remove(base!);
  expect(await outcomeOf(chooseSnapshot(member))).toContain("is missing: the log begins at 4");
});

test("a follower that decodes a restore through an election keeps the successor's writes", async () => {
  await using cluster = new TestCluster(3);
  const old = await cluster.start();
  const others = cluster.others(old);
  const gate = Promise.withResolvers<void>();
  let storedCount = 0;
  for (const { snapshots } of others) {
    const write = snapshots.write.bind(snapshots);
    snapshots.write = async (metadata, chunks) => {
      const meta = await write(metadata, chunks);
      storedCount += 1;
      return gate.promise.then(() => meta);
    };
  }

  const restoring = outcomeOf(old.restore([text('["restored"]')], 900));
  await until(cluster.clock, () => storedCount === 2);
  await old.close();
  const next = await cluster.leader();
  await cluster.settled(next.propose(text("paid")));
  gate.resolve();
  await cluster.settled(next.propose(text("shipped")));

  expect(await restoring).not.toBe("done");
  await until(cluster.clock, () => others.every(({ machine }) => machine.items.join() === "paid,shipped"));
  for (const { snapshots } of others) expect(await snapshots.newest()).toBeUndefined();

  const returned = await cluster.open(cluster.member(old));
  await until(cluster.clock, () => returned.status().isDiverged === true);
});

test.each([{ isRemoved: true }, { isRemoved: false }])(
  "a leader appends nothing before a failed restore's snapshot is gone: %o",
  async ({ isRemoved }) => {
    await using cluster = new TestCluster(1);
    const leader = await cluster.start();
    const { snapshots } = cluster.member(leader);
    const removal = Promise.withResolvers<void>();
    let isRemoving = false;
    beforeCommit(cluster.member(leader), () => Promise.reject(new Error("cannot sync the directory")));
    snapshots.remove = () => {
      isRemoving = true;
      return removal.promise;
    };
    const propose = (): Promise<string> => cluster.settled(outcomeOf(leader.propose(text("a"))));

    const restoring = outcomeOf(leader.restore([text('["restored"]')]));
    await until(cluster.clock, () => isRemoving);
    expect(await propose()).toContain("a snapshot is being restored");

    if (isRemoved) removal.resolve();
    else removal.reject(new Error("I/O error"));
    expect(await cluster.settled(restoring)).toContain("cannot sync");
    expect([(await propose()) === "done", cluster.failures.length === 0]).toEqual([isRemoved, isRemoved]);
  },
);
