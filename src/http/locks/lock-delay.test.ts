import { expect, spyOn, test } from "bun:test";
import { stateMachine } from "../../fsm/state-machine.ts";
import { CoordinationWorld } from "../testing/coordination-world.ts";
import { recordedLockDelays } from "../../state/locks/lock-delays.ts";

const op = (Verb: string, Session: string): object => ({ KV: { Verb, Key: "k", Session } });

async function openHeld(): Promise<CoordinationWorld> {
  const world = await CoordinationWorld.open({ LockDelay: "15s" });
  await world.send("PUT kv/k?acquire=a");
  return world;
}

test.each<[string, unknown, string]>([
  ["PUT kv/k?acquire=b", "", "false"],
  ["PUT txn", [op("lock", "b")], "lock is already held"],
  ["PUT txn", { If: [op("check-exists", "")], Then: [op("lock", "b")] }, "lock is already held"],
])("%s fails if the holder's invalidation precedes it in the log", async (line, body, expected) => {
  const world = await openHeld();
  const { consensus } = world.context;
  const propose = consensus.propose.bind(consensus);
  spyOn(consensus, "propose").mockImplementationOnce(async (...command) => {
    await world.send("PUT session/destroy/a");
    return propose(...command);
  });
  expect(await world.text(line, body)).toContain(expected);
  expect((await world.entry())?.["Session"]).not.toBe("b");
});

test.each([
  ["kv", "kv"],
  ["kv", "txn"],
  ["txn", "kv"],
])(
  "a holder by %s that is granted and invalidated in flight delays an acquisition by %s",
  async (first, second) => {
    const world = await CoordinationWorld.open({ LockDelay: "15s" });
    const acquire = (route: string, session: string): Promise<unknown> =>
      route === "kv"
        ? world.send(`PUT kv/k?acquire=${session}`)
        : world.send("PUT txn", [op("lock", session)]);
    const { consensus } = world.context;
    const propose = consensus.propose.bind(consensus);
    const quorum = Promise.withResolvers<void>();
    spyOn(consensus, "propose").mockImplementation((...command) =>
      quorum.promise.then(() => propose(...command)),
    );
    const requests: Promise<unknown>[] = [];
    for (const send of [
      () => acquire(first, "a"),
      () => world.send("PUT session/destroy/a"),
      () => acquire(second, "b"),
    ]) {
      requests.push(send());
      await world.clock.pass(1);
    }
    quorum.resolve();
    await Promise.all(requests);
    expect(await world.entry()).toMatchObject({ LockIndex: 1 });
    await world.clock.pass(15_000);
    await acquire(second, "b");
    expect(await world.entry()).toMatchObject({ Session: "b" });
  },
);

test.each([
  ["acquire=a acquire=a release=a", 3, "true true true", undefined],
  ["acquire=a release=a acquire=b release=b", 2, "true true true true", undefined],
  ["acquire=a acquire=b acquire=a", 1, "true false true", "a"],
])("during a stalled commit, %s proposes %d and keeps its order", async (queries, ...expected) => {
  const world = await CoordinationWorld.open({ LockDelay: "15s" });
  const { consensus } = world.context;
  const propose = consensus.propose.bind(consensus);
  const quorum = Promise.withResolvers<void>();
  const proposing = spyOn(consensus, "propose").mockImplementation((...command) =>
    quorum.promise.then(() => propose(...command)),
  );
  const requests = [];
  for (const query of queries.split(" ")) requests.push(await world.start(`PUT kv/k?${query}`));
  const proposedCount = proposing.mock.calls.length;
  quorum.resolve();
  await world.clock.pass(10);
  const replies = requests.map(({ text }) => text).join(" ");
  expect([proposedCount, replies, (await world.entry())?.["Session"]]).toEqual(expected);
});

test("a transaction may hand a lock over, or acquire it in a branch that does not run", async () => {
  const world = await openHeld();
  const unused = { If: [op("check-not-exists", "")], Then: [op("lock", "b")], Else: [op("get", "")] };
  expect((await world.send("PUT txn", unused)).status).toBe(200);
  await world.send("PUT txn", [op("unlock", "a"), op("lock", "b")]);
  expect(await world.entry()).toMatchObject({ Session: "b" });
});

test.each([
  ["PUT session/destroy/a", ""],
  ["PUT catalog/deregister", { Node: "n" }],
])("a server that loads a snapshot resumes the lock delay of %s", async (line, body) => {
  const [world, copy] = [await openHeld(), await CoordinationWorld.open()];
  await world.send(line, body);
  await copy.clock.pass(5000);
  stateMachine(copy.store).restore(Buffer.concat([...stateMachine(world.store).snapshot()]));
  expect(copy.context.lockDelays.remainingMs("k")).toBe(10_000);
  await copy.clock.pass(10_000);
  await copy.send("PUT kv/other");
  expect(recordedLockDelays(copy.store)).toEqual([]);
});
