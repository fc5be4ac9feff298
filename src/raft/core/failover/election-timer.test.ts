import { describe, expect, test } from "bun:test";
import { term as termOf } from "../../../domain/log-index.ts";
import { monotonicMs } from "../../../lib/clock.ts";
import { serverId } from "../entry.ts";
import type { AppendEntriesRequest } from "../messages.ts";
import { appendFrom, preVoteFrom, TestServer, voteFrom, type TestStart } from "../testing/cluster.ts";

const options = { heartbeatTimeoutMs: 1_000, electionTimeoutMs: 1_000, leaderLeaseTimeoutMs: 500 };
const older = appendFrom({ term: 2 }) as AppendEntriesRequest;
const heartbeat = { ...older, leaseMs: 500 };

function refused({
  message = heartbeat as AppendEntriesRequest,
  by = "n2",
  start = {} as TestStart,
} = {}): TestServer {
  const server = new TestServer({ ...start, options: { ...options, ...start.options } });
  server.send(message);
  server.step({ kind: "connectionRefused", by: serverId(by) });
  return server;
}

/** Returns the time until the next round. */
function nextRoundMs(server: TestServer): number {
  const startMs = server.nowMs;
  while (server.takeRequests().length === 0) {
    server.pass(server.effects.wakeAtMs! - server.nowMs);
    server.sync();
  }
  return server.nowMs - startMs;
}

test.each<[string, Parameters<typeof refused>[0], [number, number]]>([
  ["the first voter", {}, [546, 566]],
  ["the second voter", { start: { id: "n3" } }, [606, 626]],
  ["a leader with a longer lease", { message: { ...older, leaseMs: 800 } }, [861, 881]],
  ["a lease beyond the timeout", { message: { ...older, leaseMs: 2_500 } }, [2_626, 2_666]],
  ["an older leader", { message: older }, [1_000, 2_000]],
  ["another server's refusal", { by: "n3" }, [1_000, 2_000]],
  ["no pre-votes", { start: { options: { preVote: false } } }, [1_000, 2_000]],
])("the wait after a refusal: %s", (_, scene, [fromMs, toMs]) => {
  expect(nextRoundMs(refused(scene))).toBeWithin(fromMs, toMs);
});

test("a pre-vote is granted only after the lease", () => {
  const server = refused();
  const request = preVoteFrom({ term: 3, from: "n3", last: [1, 1] });
  server.pass(525);
  expect(server.send(request)).toMatchObject({ granted: false });
  server.pass(1);
  expect(server.send(request)).toMatchObject({ granted: true });
});

test.each([
  [500, true],
  [2_500, false],
])("a silent leader with a lease of %d ms is given up at the least timeout: %p", (leaseMs, granted) => {
  const server = new TestServer({ options, seed: 2 });
  server.send({ ...older, leaseMs });
  const request = preVoteFrom({ term: 3, from: "n3", last: [1, 1] });
  server.pass(999);
  expect(server.send(request)).toMatchObject({ granted: false });
  server.pass(1);
  expect(server.send(request)).toMatchObject({ granted });
});

test("failed rounds back off to the election timeout", () => {
  const server = refused();
  nextRoundMs(server);
  for (const ms of [100, 200, 400, 800, 1_000, 1_000]) expect(nextRoundMs(server)).toBeWithin(ms, 2 * ms);
});

test("a heartbeat outdates a refusal", () => {
  const server = refused();
  server.send(heartbeat);
  server.pass(999);
  expect(server.core.status().leader?.id).toBe(serverId("n2"));
});

test("a delayed response extends the read lease only from its request", () => {
  const server = new TestServer({ options });
  server.elect();
  server.takeRequests();
  server.pass(100);
  const sentMs = server.nowMs;
  const requests = server.takeRequests();
  expect(server.core.status().leadsUntilMs).toBe(-Infinity);
  server.pass(300);
  for (const { requestId, to } of requests) server.respond(requestId, { to, success: true });
  expect(server.core.status().leadsUntilMs).toBe(sentMs + 500);
});

test("an early pre-vote is denied within a lease of the voter's start, and for a contested term", () => {
  const candidate = refused();
  candidate.pass(600);
  const early = candidate.takeRequests()[0]!.message;
  const voter = new TestServer({ id: "n3", options });
  expect(voter.send(early)).toMatchObject({ granted: false });
  voter.pass(526);
  expect(voter.send(early)).toMatchObject({ granted: true });
  voter.send(voteFrom({ term: 3, last: [1, 1] }));
  expect(voter.send(early)).toMatchObject({ granted: false });
  candidate.pass(400);
  expect(candidate.takeRequests()[0]!.message).not.toHaveProperty("leaseMs");
});

test("no follower campaigns within an announced lease, except on TimeoutNow", () => {
  const [patient, asked] = [new TestServer({ options }), new TestServer({ options })];
  for (const server of [patient, asked]) {
    server.send({ ...older, leaseMs: 5_000 });
    server.send(older);
  }
  expect(nextRoundMs(patient)).toBeWithin(5_251, 6_251);
  asked.send({ kind: "timeoutNow", header: older.header });
  expect(asked.takeRequests()[0]!.message.kind).toBe("requestVote");
  expect(nextRoundMs(asked)).toBeWithin(1_000, 2_000);
});

test.each([
  ["a candidate", { kind: "timeoutNow", header: older.header } as const],
  ["a voter", voteFrom({ term: 2, last: [1, 1] })],
])("%s denies pre-votes during its sync, and then waits as long for its peer's", (_, message) => {
  const server = new TestServer({ options });
  const rival = preVoteFrom({ term: 3, from: "n3", last: [1, 1] });
  server.receive(message);
  server.pass(3_000);
  expect(server.replyTo(server.receive(rival))).toMatchObject({ granted: false });
  expect(server.takeRequests()).toEqual([]);
  server.sync();
  expect(server.send(rival)).toMatchObject({ granted: true });
  server.takeRequests();
  expect(nextRoundMs(server)).toBeWithin(4_000, 5_000);
});

test("failed real votes lengthen the rounds up to a limit, until a leader is heard", () => {
  const server = new TestServer({ options: { ...options, preVote: false } });
  for (const term of [2, 20]) {
    server.send(appendFrom({ term }));
    nextRoundMs(server);
    for (const ms of [1_000, 2_000, 4_000, 4_000, 4_000]) expect(nextRoundMs(server)).toBeWithin(ms, 2 * ms);
  }
});

test("a repeated vote request is no failed vote", () => {
  const server = new TestServer({ options });
  for (let count = 0; count < 3; count += 1) server.send(voteFrom({ term: 2, last: [1, 1] }));
  expect(nextRoundMs(server)).toBeWithin(1_000, 2_000);
});

test.each([1_001, 1_900])(
  "a leader that steps down after %d ms campaigns just after its followers",
  (silenceMs) => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const server = new TestServer({ options, seed });
      server.elect();
      server.pass(silenceMs);
      server.takeRequests();
      expect(silenceMs + nextRoundMs(server)).toBeWithin(2_000, 2_500);
    }
  },
);

test("the end of an earlier write does not start the timer of a vote", () => {
  const server = new TestServer({ options });
  server.receive(heartbeat);
  server.receive({ kind: "timeoutNow", header: older.header });
  expect(server.step({ kind: "written", token: 1 }).wakeAtMs).toBe(monotonicMs(1_000));
  expect(server.pass(1_000).wakeAtMs).toBeUndefined();
});

describe("after a short lease", () => {
  const start = {
    options: { heartbeatTimeoutMs: 5_000, electionTimeoutMs: 5_000, leaderLeaseTimeoutMs: 2_500 },
  };
  const message = { ...older, leaseMs: 750 };

  /** Returns the delay of the round that follows the first one at or after the full lease timeout. */
  function delayAfterTimeoutMs(server: TestServer, contactMs: number): number {
    while (server.nowMs - contactMs < 2_646) nextRoundMs(server);
    return nextRoundMs(server);
  }

  test("failed pre-votes start over at the leader lease timeout", () => {
    const server = refused({ message, start });
    const contactMs = server.nowMs;
    expect(nextRoundMs(server)).toBeWithin(809, 829);
    expect(nextRoundMs(server)).toBeWithin(100, 200);
    expect(nextRoundMs(server)).toBeWithin(200, 400);

    expect(delayAfterTimeoutMs(server, contactMs)).toBeWithin(100, 200);
    expect(server.nowMs - contactMs).toBeWithin(2_746, 2_866);
    expect(nextRoundMs(server)).toBeWithin(200, 400);
  });

  test("the round of a real vote is not cut short", () => {
    const server = refused({ message, start });
    server.pass(2_000);
    server.takeRequests();
    server.pass(600);
    const { requestId, to } = server.takeRequests()[0]!;
    const header = { ...older.header, id: to };
    const grant = { kind: "requestPreVoteResponse", header, term: termOf(3), granted: true } as const;
    server.step({ kind: "response", requestId, message: grant });
    server.sync();

    expect(server.takeRequests()[0]?.message.kind).toBe("requestVote");
    expect(nextRoundMs(server)).toBeWithin(400, 800);
  });

  test("a leader's message restores the normal timeout", () => {
    const server = refused({ message, start });
    server.send(message);
    expect(nextRoundMs(server)).toBeWithin(5_000, 10_000);
  });
});
