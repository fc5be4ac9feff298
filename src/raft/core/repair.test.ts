/** A server that has lost its log must not undo what it once acknowledged (R18). */
import { describe, expect, test } from "bun:test";
import { logIndex, term } from "../../domain/log-index.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import type { OutgoingRequest } from "./effects.ts";
import type { AppendEntriesResponse, RaftRequest } from "./messages.ts";
import {
  appendFrom,
  configurationOf,
  preVoteFrom,
  TestServer,
  voteFrom,
  type TestStart,
} from "./testing/cluster.ts";

const lostEnd = { index: logIndex(40), term: term(3) };
const empty = (start: TestStart = {}): TestServer => new TestServer({ members: [], ...start });
const damaged = (): TestServer => empty({ hardState: { term: 0, repair: lostEnd } });

describe("an empty server's vote", () => {
  test.each([
    ["a new server, in the first election", empty, [1, 1], { granted: true }],
    ["a new server, later", empty, [9, 2], { granted: false, provisional: true }],
    [
      "a former member, in the first election",
      () => empty({ wasMember: true }),
      [1, 1],
      { granted: false, provisional: true },
    ],
    [
      "a damaged server, for a log as new as its lost one",
      damaged,
      [40, 3],
      { granted: false, provisional: true },
    ],
    ["a damaged server, for an older log", damaged, [39, 3], { granted: false }],
  ] as const)("%s", (...[, start, last, vote]) => {
    for (const request of [preVoteFrom({ term: 5, last }), voteFrom({ term: 5, last })]) {
      const { granted, provisional } = start().send(request) as { granted: boolean; provisional?: true };
      expect({ granted, provisional }).toEqual(vote as never);
    }
  });

  test("a damaged server refuses to bootstrap", () => {
    const { outcomes } = damaged().step({
      kind: "bootstrap",
      proposalId: 1,
      configuration: configurationOf("n1"),
    });
    expect(outcomes).toEqual([{ kind: "refused", proposalId: 1, reason: "changeInvalid" }]);
  });
});

describe("a candidate with provisional votes", () => {
  /** Campaigns, and answers each server as `votes` says. The others stay silent. */
  function roleAfter(members: readonly string[], votes: Record<string, "full" | "provisional">): string {
    const server = new TestServer({ members, terms: [2] });
    let reportsLoss = false;
    server.pass(2_000);
    for (let round = 0; round < 6; round += 1) {
      server.sync();
      for (const { requestId, to, message } of server.takeRequests()) {
        if (votes[to] === undefined || !message.kind.endsWith("Vote") || !("term" in message)) continue;
        const vote = votes[to] === "full" ? { granted: true } : { granted: false, provisional: true };
        const response = {
          kind: `${message.kind}Response`,
          header: { protocolVersion: 3 },
          term: message.term,
          ...vote,
        };
        const { leadership } = server.step({ kind: "response", requestId, message: response as never });
        reportsLoss ||= leadership?.mayHaveLostEntries === true;
      }
    }
    return `${server.core.status().role}${reportsLoss ? " after a loss" : ""}`;
  }

  test.each([
    ["loses while a silent voter may have more", ["n1", "n2", "n3"], { n2: "provisional" }, "candidate"],
    ["wins with an intact quorum", ["n1", "n2", "n3"], { n2: "provisional", n3: "full" }, "leader"],
    ["wins unanimously", ["n1", "n2", "n3"], { n2: "provisional", n3: "provisional" }, "leader after a loss"],
    [
      "wins among two voters, since it is part of every quorum",
      ["n1", "n2"],
      { n2: "provisional" },
      "leader",
    ],
    [
      "waits for a nonvoter",
      ["n1", "n2", "n3", "n4?"],
      { n2: "provisional", n3: "provisional" },
      "candidate",
    ],
    [
      "asks the nonvoter",
      ["n1", "n2", "n3", "n4?"],
      { n2: "provisional", n3: "provisional", n4: "full" },
      "leader after a loss",
    ],
  ] as const)("%s", (...[, members, votes, role]) => {
    expect(roleAfter(members, votes)).toBe(role);
  });
});

describe("a follower under repair", () => {
  const send = (server: TestServer, request: RaftRequest, repairId?: number): AppendEntriesResponse =>
    server.send(
      repairId === undefined ? request : ({ ...request, repairId } as RaftRequest),
    ) as AppendEntriesResponse;

  test("takes entries only once the leader has echoed its repair", () => {
    const server = empty();
    const first = appendFrom({ term: 3, terms: [1, 2], commit: 4 });
    const { success, repairId } = send(server, first, 0);
    expect([success, server.termsOfLog()]).toEqual([false, []]);
    expect(send(server, first, repairId)).toMatchObject({ success: true, repairId });
  });

  test("is complete at the leader's commit index, in the leader's term, and has then used its vote", () => {
    const server = empty();
    send(server, appendFrom({ term: 3, terms: [1, 2], commit: 2 }));
    expect(server.hardState.repair).toBeDefined();
    expect(
      send(server, appendFrom({ term: 3, previous: [2, 2], terms: [3], commit: 3 })).repairId,
    ).toBeUndefined();
    expect(server.hardState).toEqual({ term: term(3), votedFor: "n2:8300" });
  });

  test("does not lead by an old configuration in which it was the only voter, even after a restart", () => {
    const server = empty();
    const { log } = new TestServer({ members: ["n1"] });
    const request = {
      ...appendFrom({ term: 3, commit: 50 }),
      entries: log.entries(logIndex(1), logIndex(1), 0),
    };
    send(server, request as RaftRequest);
    const restarted = new TestServer({ log: server.log, hardState: server.hardState as never });
    for (const one of [server, restarted]) {
      one.pass(60_000);
      one.sync();
      expect(one.core.status()).toMatchObject({ role: "follower", term: 3, lastIndex: 1 } as never);
    }
  });
});

describe("a leader", () => {
  function leader(): TestServer {
    const server = new TestServer({});
    server.elect();
    server.sync();
    server.acknowledge();
    server.acknowledge();
    server.takeRequests();
    return server;
  }
  function respondAsEmpty(server: TestServer, { requestId }: OutgoingRequest): void {
    const fields = {
      term: server.core.status().term,
      lastLog: logIndex(0),
      success: false,
      noRetryBackoff: true,
    };
    const message = {
      kind: "appendEntriesResponse",
      header: { protocolVersion: 3 },
      ...fields,
      repairId: 77,
    } as const;
    server.step({ kind: "response", requestId, message });
  }

  test("neither counts nor fills a follower under repair until the others have confirmed its term", () => {
    const server = leader();
    server.step({ kind: "verifyLeader", proposalId: 5 });
    const before = server.takeRequests();
    respondAsEmpty(
      server,
      before.find(({ to }) => to === "n2")!,
    );
    expect(server.core.status().followers[0]).toMatchObject({ id: "n2", matchIndex: 0 } as never);
    const after = server.takeRequests();
    expect(after.map(({ lane }) => lane)).toEqual(["heartbeat", "heartbeat"]);
    respondAsEmpty(
      server,
      after.find(({ to }) => to === "n2")!,
    );
    expect([server.outcomes, server.takeRequests()]).toEqual([[], []]);
    // A response to an earlier request proves nothing about the time of the loss.
    server.respond(before.find(({ to }) => to === "n3")!.requestId, { to: "n3", success: true });
    expect(server.takeRequests()).toEqual([]);
    server.respond(after.find(({ to }) => to === "n3")!.requestId, { to: "n3", success: true });
    expect(server.takeRequests()).toMatchObject([
      { to: "n2", lane: "replicate", message: { repairId: 77 } },
    ] as never);
  });

  test("goes on leading when an entry for a follower is damaged", () => {
    const server = new TestServer({ terms: [1, 1] });
    server.elect();
    server.sync();
    server.log.entries = () => {
      throw new StorageError("corrupt", "damaged");
    };
    const probe = server.takeRequests().find(({ to, lane }) => to === "n2" && lane === "replicate")!;
    server.respond(probe.requestId, { to: "n2", success: false, lastLog: 1 });
    expect([server.core.status().role, server.takeRequests()]).toEqual(["leader", []]);
  });
});
