/** CPU-starved servers respond late. Their responses must still count. */
import { expect, test } from "bun:test";
import { monotonicMs } from "../../lib/clock.ts";
import { defaultRaftOptions } from "./options.ts";
import { appendFrom, TestServer } from "./testing/cluster.ts";

test("a paused leader checks its lease only after reading the responses that arrived meanwhile", () => {
  const server = new TestServer({ members: ["n1", "n2", "n3"] });
  server.elect();
  const receivedMs = monotonicMs(server.nowMs);
  server.nowMs += 10 * defaultRaftOptions.leaderLeaseTimeoutMs;
  const nowMs = monotonicMs(server.nowMs);
  server.core.step([{ kind: "clock", nowMs, lastHeardMs: receivedMs }]);
  expect(server.core.status().role).toBe("leader");
  server.step();
  expect(server.core.status().role).toBe("follower");
});

test("a pre-vote granted after the next round has started still counts", () => {
  const server = new TestServer({ members: ["n1", "n2", "n3"] });
  server.pass(2_000);
  const [late] = server.takeRequests();
  server.pass(2_000);
  expect(server.core.status()).toMatchObject({ role: "candidate", term: 1 });
  const { requestId, to, message } = late!;
  const header = { protocolVersion: 3, id: to };
  const term = "term" in message ? message.term : undefined;
  const yes = { kind: "requestPreVoteResponse", header, term: term!, granted: true } as const;
  server.step({ kind: "response", requestId, message: yes });
  expect(server.core.status()).toMatchObject({ role: "candidate", term: 2 });
});

test("a follower that just acknowledged entries gets no extra heartbeat", () => {
  const server = new TestServer({ members: ["n1", "n2", "n3"] });
  server.elect();
  server.sync();
  server.acknowledge();
  let heartbeats = 0;
  for (let ms = 0; ms < 1_000; ms += 10) {
    server.nowMs += 10;
    server.propose();
    server.sync();
    heartbeats += server.sent.filter((one) => one.kind === "request" && one.lane === "heartbeat").length;
    server.acknowledge();
  }
  expect(heartbeats).toBe(0);
});

test("an idle leader sends the heartbeats of all followers in one step, 50 to 100 ms apart", () => {
  const server = new TestServer({ members: ["n1", "n2", "n3"] });
  server.elect();
  server.sync();
  server.acknowledge();
  const roundsMs: number[] = [];
  for (let ms = 0; ms < 900; ms += 1) {
    server.nowMs += 1;
    server.step();
    const heartbeats = server.takeRequests().filter(({ lane }) => lane === "heartbeat");
    if (heartbeats.length === 0) continue;
    expect(heartbeats.map(({ to }) => String(to))).toEqual(["n2", "n3"]);
    roundsMs.push(ms);
    for (const { requestId, to } of heartbeats) server.respond(requestId, { to, success: true });
  }
  const gapsMs = roundsMs.slice(1).map((ms, at) => ms - roundsMs[at]!);
  expect(gapsMs.length).toBeGreaterThan(7);
  expect(gapsMs.filter((ms) => ms < 50 || ms > 100)).toEqual([]);
});

test("a rejected append announces the commit index, and only a new leader lowers it", () => {
  const server = new TestServer({});
  server.send(appendFrom({ term: 2, previous: [90, 2], commit: 80 }));
  server.send(appendFrom({ term: 2 }));
  expect(server.core.status()).toMatchObject({ commitIndex: 0, leaderCommitIndex: 80 });
  server.send(appendFrom({ term: 3, previous: [50, 3], commit: 40 }));
  expect(server.core.status()).toMatchObject({ leaderCommitIndex: 40 });
  server.elect();
  expect(server.core.status()).toMatchObject({ leaderCommitIndex: 0 });
});
