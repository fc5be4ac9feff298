/** A leader's silence counts as a refusal after `silenceTimeoutMs`. */
import { expect, test } from "bun:test";
import { logIndex, term } from "../../../domain/log-index.ts";
import type { AppendEntriesRequest } from "../messages.ts";
import {
  appendFrom,
  configurationOf,
  preVoteFrom,
  TestServer,
  voteFrom,
  type TestStart,
} from "../testing/cluster.ts";

const options = {
  heartbeatTimeoutMs: 5_000,
  electionTimeoutMs: 5_000,
  leaderLeaseTimeoutMs: 2_500,
  silenceTimeoutMs: 1_500,
};
const older = appendFrom({ term: 2 }) as AppendEntriesRequest;
const heartbeat = { ...older, leaseMs: 750 };

function follower({ message = heartbeat as AppendEntriesRequest, start = {} as TestStart } = {}): TestServer {
  const server = new TestServer({ ...start, options: { ...options, ...start.options } });
  server.send(message);
  return server;
}

/** Passes time until the next round, and returns the clock. */
function nextRoundAtMs(server: TestServer): number {
  while (server.takeRequests().length === 0) {
    server.pass(server.effects.wakeAtMs! - server.nowMs);
    server.sync();
  }
  return server.nowMs;
}

test.each<[string, Parameters<typeof follower>[0], [number, number]]>([
  ["the first voter", {}, [1_520, 1_540]],
  ["the second voter", { start: { id: "n3" } }, [1_580, 1_600]],
  ["a leader with a longer lease", { message: { ...older, leaseMs: 3_000 } }, [3_171, 3_191]],
  ["a leader that announces no lease", { message: older }, [5_000, 10_000]],
  ["an older voter", { start: { electsEarly: () => false } }, [5_000, 10_000]],
  ["an explicit multiplier", { start: { options: { silenceTimeoutMs: 0 } } }, [5_000, 10_000]],
  ["no pre-votes", { start: { options: { preVote: false } } }, [5_000, 10_000]],
])("the wait for a silent leader: %s", (_, scene, [fromMs, toMs]) => {
  expect(nextRoundAtMs(follower(scene))).toBeWithin(fromMs, toMs);
});

test("a pre-vote is granted only after the silence, which each heartbeat starts over", () => {
  const server = follower();
  const request = preVoteFrom({ term: 3, from: "n3", last: [1, 1] });
  server.pass(1_499);
  server.send(heartbeat);
  server.pass(1_499);
  expect(server.send(request)).toMatchObject({ granted: false });
  server.pass(1);
  expect(server.send(request)).toMatchObject({ granted: true });
});

test("an early pre-vote carries the lease, for a voter that has restarted", () => {
  const server = follower();
  server.pass(1_500);
  server.pass(40);
  expect(server.takeRequests()[0]?.message).toMatchObject({ kind: "requestPreVote", leaseMs: 750 });
});

test.each([
  ["n3", "n1", "follower"],
  ["n1", "n3", "candidate"],
])("%s, whose early round overlaps that of %s, is then a %s", (id, from, role) => {
  const server = follower({ start: { id } });
  nextRoundAtMs(server);
  expect(server.send(preVoteFrom({ term: 3, from, last: [1, 1] }))).toMatchObject({ granted: true });
  expect(server.core.status().role).toBe(role as never);
});

test("failed rounds start over at the normal timeout", () => {
  const server = follower();
  while (nextRoundAtMs(server) < 5_000);
  expect(server.nowMs).toBe(5_000);
  expect(nextRoundAtMs(server)).toBeWithin(5_100, 5_200);
});

test("a nonvoter, and a voter whose disk is still writing, keep their leader", () => {
  const writing = new TestServer({ options });
  writing.receive(heartbeat);
  for (const server of [writing, follower({ start: { members: ["n2", "n3"] } })]) {
    server.pass(1_500);
    server.pass(3_499);
    expect(server.core.status().leader).toBeDefined();
  }
});

test("a timeout that is no shorter than the heartbeat timeout changes nothing", () => {
  const [never, late] = [0, 5_000].map((silenceTimeoutMs) =>
    follower({ start: { options: { silenceTimeoutMs } } }),
  );
  expect(nextRoundAtMs(late!)).toBe(nextRoundAtMs(never!));
});

test("a diverged server does not take its rejected leader for silent", () => {
  const configuration = configurationOf("n1", "n2", "n3");
  const snapshot = { index: logIndex(900), term: term(3), configuration, configurationIndex: logIndex(1) };
  const server = follower({ message: { ...heartbeat, term: term(5) }, start: { snapshot, terms: [3] } });
  server.send(appendFrom({ term: 5, previous: [31, 3], terms: [5] }));
  expect(nextRoundAtMs(server)).toBeWithin(5_000, 10_000);
});

test("the round of a transfer keeps its length", () => {
  const server = follower();
  server.send({ kind: "timeoutNow", header: older.header });
  server.takeRequests();
  expect(nextRoundAtMs(server)).toBeWithin(5_000, 10_000);
});

test.each([
  [1_500, [1_520, 1_540]],
  [0, [5_000, 10_000]],
] as const)(
  "with a timeout of %d ms, a deposed leader waits for a successor for %p",
  (silenceTimeoutMs, [fromMs, toMs]) => {
    const server = new TestServer({ options: { ...options, silenceTimeoutMs } });
    server.elect();
    const startMs = server.nowMs;
    server.send({ ...voteFrom({ term: 9, last: [1, 1] }), leadershipTransfer: true } as never);
    server.takeRequests();
    expect(nextRoundAtMs(server) - startMs).toBeWithin(fromMs, toMs);
  },
);
