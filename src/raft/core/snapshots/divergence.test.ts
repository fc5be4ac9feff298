import { describe, expect, test } from "bun:test";
import { withFork } from "../../../domain/checksums/log-checksums.ts";
import { logIndex, term } from "../../../domain/log-index.ts";
import type { AppendEntriesRequest, RaftRequest } from "../messages.ts";
import { appendFrom, configurationOf, preVoteFrom, TestServer, voteFrom } from "../testing/cluster.ts";

const configuration = configurationOf("n1", "n2", "n3");
const configurationIndex = logIndex(1);
const options = { heartbeatTimeoutMs: 1_000, electionTimeoutMs: 1_000 };
const heartbeat = appendFrom({ term: 5 });
const firstEntry = appendFrom({ term: 5, previous: [31, 3], terms: [5] });

function snapshotFrom(leaderTerm: number, [index, lastTerm]: readonly [number, number]): RaftRequest {
  const { header, leader } = heartbeat as AppendEntriesRequest;
  const end = { lastLogIndex: logIndex(index), lastLogTerm: term(lastTerm) };
  return {
    kind: "installSnapshot",
    header,
    leader,
    term: term(leaderTerm),
    ...end,
    configuration,
    configurationIndex,
    sizeBytes: 0,
  };
}

/** Returns a server with a restored snapshot at 900 of term 3. */
function restored(): TestServer {
  const snapshot = { index: logIndex(900), term: term(3), configuration, configurationIndex };
  return new TestServer({ snapshot, terms: [3], options });
}

function diverged(): TestServer {
  const server = restored();
  server.send(heartbeat);
  server.send(firstEntry);
  return server;
}

test.each([
  { what: "a later term's entry below it", message: firstEntry },
  { what: "a later term's previous entry", message: appendFrom({ term: 5, previous: [40, 4] }) },
  { what: "an earlier term at its index", message: appendFrom({ term: 5, previous: [900, 2] }) },
  { what: "a later term's snapshot below it", message: snapshotFrom(5, [40, 5]) },
  { what: "another restore at its index", message: snapshotFrom(5, [900, 5]) },
])("a snapshot contradicts $what, and all requests of that leader are rejected", ({ message }) => {
  const server = restored();
  for (const one of [
    message,
    heartbeat,
    snapshotFrom(5, [2_000, 5]),
    appendFrom({ term: 5, previous: [7, 2] }),
  ]) {
    expect(server.send(one)).toMatch(/^refused: .* has another term$/u);
  }
  expect(server.core.status()).toMatchObject({
    isDiverged: true,
    leader: undefined,
    snapshotIndex: 900,
    lastIndex: 901,
  });
});

test.each([
  { what: "delayed entries", message: appendFrom({ term: 5, previous: [30, 2], terms: [2, 3] }) },
  { what: "entries across its end", message: appendFrom({ term: 5, previous: [899, 3], terms: [3, 5] }) },
  { what: "an older snapshot", message: snapshotFrom(5, [40, 3]) },
])("a snapshot agrees with $what", ({ message }) => {
  expect(restored().send(message)).toMatchObject({ success: true });
});

test("a rejected leader is named for forwarding, until a later one sends a heartbeat", () => {
  const server = restored();
  const named = (): string | undefined => server.core.status().unfollowedLeader?.id;

  server.send(firstEntry);
  expect(named()).toBe("n2");

  server.send(appendFrom({ term: 6, from: "n3" }));
  expect(named()).toBe("n3");

  server.send(appendFrom({ term: 6, from: "n3", previous: [901, 3] }));
  expect(named()).toBeUndefined();
});

test("a leader of another cluster is not named for forwarding", () => {
  const snapshot = { index: logIndex(900), term: term(3), configuration, configurationIndex };
  const server = new TestServer({ snapshot, hardState: { term: 3, clusterId: "a".repeat(16) } });
  const namedAfter = (clusterId: string): string | undefined => {
    server.send({ ...firstEntry, header: { ...firstEntry.header, clusterId } });
    return server.core.status().unfollowedLeader?.id;
  };

  expect(namedAfter("b".repeat(16))).toBeUndefined();
  expect(namedAfter("a".repeat(16))).toBe("n2");
});

test("a deposed leader only learns the term", () => {
  const server = restored();
  server.send(appendFrom({ term: 6, from: "n3" }));
  for (const one of [firstEntry, snapshotFrom(5, [40, 5])]) {
    expect(server.send(one)).toMatchObject({ term: 6, success: false });
  }
  expect(server.core.status().isDiverged).toBe(false);
});

test("a follower that rejects the entries after an installed snapshot gets it again only after a pause", () => {
  const server = restored();
  const rejectAll = (): void => {
    for (const { requestId, to } of server.takeRequests()) {
      server.respond(requestId, { to, success: to === "n3", lastLog: 31 });
    }
  };
  server.elect();
  rejectAll();

  const message = {
    kind: "installSnapshotResponse",
    header: heartbeat.header,
    term: term(4),
    success: true,
  } as const;
  server.step({ kind: "response", requestId: server.sentSnapshots[0]!.requestId, message });
  for (let count = 0; count < 10; count += 1) {
    rejectAll();
    expect(server.sentSnapshots).toHaveLength(1);
    server.pass(100);
  }
  expect(server.sentSnapshots).toHaveLength(2);
});

describe("a diverged server", () => {
  test("honors the lease that it has extended, and then votes by its log", () => {
    const server = diverged();
    const candidacy = { term: 6, from: "n3", last: [32, 5] } as const;
    expect(server.send(preVoteFrom(candidacy))).toMatchObject({ granted: false });

    server.pass(1_000);
    expect(server.send(preVoteFrom({ ...candidacy, last: [31, 3] }))).toMatchObject({ granted: false });
    expect(server.send(voteFrom(candidacy))).toMatchObject({ granted: true });
  });

  test("campaigns only once the leader is silent, and can win", () => {
    const server = diverged();
    for (let count = 0; count < 10; count += 1) {
      server.pass(500);
      server.send(heartbeat);
    }
    expect(server.takeRequests()).toEqual([]);

    server.elect();
    server.pass(1_001);
    expect(server.core.status()).toMatchObject({ role: "follower", lastTerm: 6, isDiverged: false });
  });

  test("follows a later leader once that continues its snapshot", () => {
    const server = diverged();
    server.send(appendFrom({ term: 6 }));
    expect(server.core.status()).toMatchObject({ isDiverged: true, leader: undefined });

    server.receive(appendFrom({ term: 6, previous: [900, 3], terms: [6] }));
    expect(server.effects.leadership).toMatchObject({ leader: { id: "n2" } });
    expect(server.core.status()).toMatchObject({ isDiverged: false, lastTerm: 6 });
  });

  test("installs the snapshot of a recovery, which lies beyond its own", () => {
    const server = diverged();
    const inboundId = server.receive(snapshotFrom(1_006, [10_000, 1_005]));
    server.step({ kind: "snapshotReceived", inboundId, ok: true });
    expect(server.core.status()).toMatchObject({ isDiverged: false, snapshotIndex: 10_000 });
  });
});

describe("a snapshot whose sender's term has ended", () => {
  test("is dropped, and the successor's uncommitted entries stay", () => {
    const server = new TestServer({ terms: [3] });
    const inboundId = server.receive(snapshotFrom(3, [900, 3]));
    server.send(appendFrom({ term: 4, from: "n3", previous: [2, 3], terms: [4] }));

    const effects = server.step({ kind: "snapshotReceived", inboundId, ok: true });
    expect(effects).toMatchObject({ installSnapshot: undefined, dropSnapshots: [{ index: 900, term: 3 }] });
    expect(server.replyTo(inboundId)).toMatchObject({ term: 4, success: false });
    expect(server.termsOfLog()).toEqual([1, 3, 4]);
  });

  test.each([
    { current: "the same end", index: 3, term: 3, isDeleted: false },
    { current: "its index, but another term", index: 3, term: 4, isDeleted: true },
    { current: "its term, but another index", index: 2, term: 3, isDeleted: true },
  ])("beside a current snapshot with $current, is deleted: $isDeleted", ({ index, term, isDeleted }) => {
    const server = new TestServer({ terms: [3] });
    const inboundId = server.receive(snapshotFrom(3, [3, 3]));
    server.send(appendFrom({ term: 4, from: "n3", previous: [2, 3], terms: [term], commit: index }));
    const snapshot = server.core.snapshotMetadata()!;
    expect(snapshot).toMatchObject({ index, term });
    server.step({ kind: "snapshotTaken", snapshot });

    const effects = server.step({ kind: "snapshotReceived", inboundId, ok: true });

    expect(effects).toMatchObject({ dropSnapshots: isDeleted ? [{ index: 3, term: 3 }] : [] });
  });
});

test.each([
  { terms: [3], isReplaceable: true },
  { terms: [3, 3], isReplaceable: false },
])(
  "a raise with the entries $terms gives way to a rejected leader's later one: $isReplaceable",
  ({ terms, isReplaceable }) => {
    const end = { index: logIndex(900), term: term(3) };
    const snapshot = { ...end, configuration, configurationIndex, checksums: withFork([], 31, end) };
    const server = new TestServer({ snapshot, terms, options });
    const isRefused = (message: RaftRequest): boolean =>
      JSON.stringify([server.send(message)]).includes("refused");

    expect([firstEntry, heartbeat, snapshotFrom(5, [900, 5])].map(isRefused)).toEqual([true, true, true]);
    const later = [appendFrom({ term: 5, previous: [903, 5] }), snapshotFrom(5, [902, 5])];
    expect(later.map(isRefused)).toEqual([!isReplaceable, !isReplaceable]);
  },
);
