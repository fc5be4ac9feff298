import { expect, test } from "bun:test";
import { entryType, serverId } from "../entry.ts";
import { TestServer } from "../testing/cluster.ts";

const entries = [{ type: entryType.command, data: Uint8Array.of(1) }];

/** Returns a leader that has got two proposals after a pause of 0.6 s. */
function resumed(): TestServer {
  const server = new TestServer({});
  server.elect();
  server.sync();
  server.acknowledge();
  server.nowMs += 600;
  server.step({ kind: "propose", proposalId: 1, entries }, { kind: "propose", proposalId: 2, entries });
  return server;
}

test("a pause of 0.6 s ends the lease but not the term, and proposals wait for a quorum", () => {
  const server = resumed();
  server.pass(100);
  expect(server.core.status().leadsUntilMs).toBeLessThan(server.nowMs);
  expect(server.outcomes).toEqual([]);
  server.acknowledge("n2");
  expect(server.core.status()).toMatchObject({ role: "leader", term: 2 });
  expect(server.outcomes).toMatchObject([
    { proposalId: 1, firstIndex: 3 },
    { proposalId: 2, firstIndex: 4 },
  ]);
});

test("a step-down refuses the held proposals without effect", () => {
  const server = resumed();
  server.pass(401);
  expect(server.outcomes).toMatchObject([{ reason: "notLeader" }, { reason: "notLeader" }]);
  expect(server.core.status()).toMatchObject({ role: "follower", lastIndex: 2 });
});

test("a leader that is cut off removes no server", () => {
  const server = resumed();
  server.step({
    kind: "changeConfiguration",
    proposalId: 3,
    change: { kind: "removeServer", id: serverId("n3") },
  });
  expect(server.outcomes).toMatchObject([{ proposalId: 3, reason: "notLeader" }]);
});

test.each([
  [1, 500],
  [2, 750],
  [5, 750],
  [6, 3_000],
  [10, 5_000],
])("at a multiplier of %d, a leader announces and uses a lease of %d ms", (multiplier, leaseMs) => {
  const timeoutMs = 1_000 * multiplier;
  const server = new TestServer({
    options: {
      heartbeatTimeoutMs: timeoutMs,
      electionTimeoutMs: timeoutMs,
      leaderLeaseTimeoutMs: timeoutMs / 2,
    },
  });
  server.elect();
  server.sync();
  server.acknowledge();
  expect(server.core.status()).toMatchObject({
    leadsUntilMs: server.nowMs + leaseMs,
    cutOffAtMs: server.nowMs + timeoutMs / 2,
  });

  server.pass(100);
  expect(server.takeRequests()[0]?.message).toMatchObject({ kind: "appendEntries", leaseMs });
});
