import { expect, test } from "bun:test";
import { logIndex, term } from "../../domain/log-index.ts";
import { clusterIdEntry } from "./entry.ts";
import type { AppendEntriesRequest, RaftRequest } from "./messages.ts";
import { appendFrom, configurationOf, preVoteFrom, TestServer, voteFrom } from "./testing/cluster.ts";

const [ours, theirs] = ["a".repeat(16), "b".repeat(16)];
const from = (clusterId: string, message: RaftRequest): RaftRequest => ({
  ...message,
  header: { ...message.header, clusterId },
});
const heartbeat = appendFrom({ term: 5 }) as AppendEntriesRequest;
const append = appendFrom({ term: 5, previous: [1, 1], terms: [5] });
const snapshot: RaftRequest = {
  ...heartbeat,
  kind: "installSnapshot",
  lastLogIndex: logIndex(9),
  lastLogTerm: term(5),
  configuration: configurationOf("n1", "n2"),
  configurationIndex: logIndex(1),
  sizeBytes: 0,
};
/** A request from a leader without an ID, with one committed entry for each ID. */
const assigning = (...ids: string[]): RaftRequest => ({
  ...(appendFrom({ term: 5, previous: [1, 1], commit: 1 + ids.length }) as AppendEntriesRequest),
  entries: ids.map((id, at) => ({ ...clusterIdEntry(id), index: logIndex(2 + at), term: term(5) })),
});
const propose = (server: TestServer, id: string) =>
  server.step({ kind: "propose", proposalId: 1, entries: [clusterIdEntry(id)] }).outcomes[0]?.kind;
function commit(server: TestServer): void {
  for (let round = 0; round < 3; round += 1) {
    server.sync();
    server.acknowledge();
  }
}

test.each<RaftRequest>([
  heartbeat,
  append,
  snapshot,
  voteFrom({ term: 5, last: [9, 4] }),
  preVoteFrom({ term: 5, last: [9, 4] }),
  { kind: "timeoutNow", header: heartbeat.header },
])("$kind from another cluster changes nothing", (message) => {
  const server = new TestServer({ hardState: { term: 1, clusterId: ours } });
  const before = server.core.status();
  expect(server.send(from(theirs, message))).toContain(
    `${theirs}, and the receiver cluster ID ${ours}, last index 1`,
  );
  expect(server.core.status()).toEqual(before);
});

test("a response from another cluster does not depose a leader", () => {
  const server = new TestServer({ hardState: { term: 1, clusterId: ours } });
  server.elect();
  const header = { ...heartbeat.header, clusterId: theirs };
  const message = { kind: "requestVoteResponse", header, term: term(9), granted: false } as const;
  server.step({ kind: "response", requestId: 1, message });
  expect(server.core.status().role).toBe("leader");
});

test("a server keeps its ID under a leader without one", () => {
  const server = new TestServer({ hardState: { term: 1, clusterId: ours } });
  expect(server.send(append)).toMatchObject({ success: true });
  expect(server.hardState).toMatchObject({ term: 5, clusterId: ours });
});

test.each<[string, RaftRequest, string | undefined]>([
  ["entries", from(ours, append), ours],
  ["a snapshot", from(ours, snapshot), ours],
  ["a heartbeat", from(ours, heartbeat), undefined],
  ["entries that do not match", from(ours, appendFrom({ term: 5, previous: [4, 4] })), undefined],
  ["a vote request", from(ours, voteFrom({ term: 5, last: [9, 4] })), undefined],
  ["a malformed ID", from("x", append), undefined],
  ["an entry with an ID that its leader lacks", assigning(ours), undefined],
])("a follower's ID after %s", (_, message, expected) => {
  const server = new TestServer({});
  server.send(message);
  expect(server.hardState.clusterId).toBe(expected);
});

test("a follower stores the ID once", () => {
  const server = new TestServer({});
  server.send(from(ours, append));
  server.receive(from(ours, append));
  expect(server.effects.write).toBeUndefined();
});

test("an ID counts once it is committed, and no second one is appended", () => {
  const server = new TestServer({ newClusterId: theirs });
  server.elect();
  commit(server);
  expect([propose(server, ours), propose(server, theirs)]).toEqual(["proposed", "refused"]);
  server.sync();
  expect(server.core.status().clusterId).toBeUndefined();
  commit(server);
  expect([server.hardState.clusterId, propose(server, theirs)]).toEqual([ours, "refused"]);
});

test.each([false, true])("a new leader takes the last ID in its log (restarted: %p)", (restarts) => {
  const follower = new TestServer({});
  follower.send(assigning(theirs, ours));
  const server = restarts ? new TestServer({ log: follower.log }) : follower;
  server.elect();
  expect(server.core.status().clusterId).toBeUndefined();
  commit(server);
  expect(server.hardState.clusterId).toBe(ours);
});

test("a truncated ID does not count", () => {
  const server = new TestServer({});
  server.send({ ...(assigning(ours) as AppendEntriesRequest), leaderCommit: logIndex(1) });
  server.send(appendFrom({ term: 6, previous: [1, 1], terms: [6] }));
  server.elect();
  commit(server);
  expect(server.core.status()).toMatchObject({ commitIndex: 3, clusterId: undefined });
});

test("a lone server commits its ID with its first entry, and finds it there after a crash", () => {
  const server = new TestServer({ members: ["n1"], newClusterId: ours });
  commit(server);
  expect(server.core.status()).toMatchObject({ lastIndex: 2, clusterId: ours });
  const restarted = new TestServer({ log: server.log, newClusterId: theirs });
  commit(restarted);
  expect(restarted.hardState.clusterId).toBe(ours);
});

test("a snapshot of committed entries is acknowledged at once, and assigns no ID", () => {
  const server = new TestServer({});
  server.send(appendFrom({ term: 5, previous: [1, 1], terms: [5, 5, 5, 5, 5, 5, 5, 5], commit: 9 }));
  expect(server.send(from(ours, snapshot))).toMatchObject({ success: true });
  expect(server.hardState.clusterId).toBeUndefined();
});
