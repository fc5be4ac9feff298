/** A server with a full disk acknowledges nothing that needs a write, and transfers leadership. */
import { describe, expect, test } from "bun:test";
import { logIndex } from "../../domain/log-index.ts";
import { appendFrom, preVoteFrom, TestServer, voteFrom } from "./testing/cluster.ts";

const full = { kind: "diskFull", isFull: true } as const;
const room = { kind: "diskFull", isFull: false } as const;

/** Creates a leader whose followers are caught up. */
function leader(...members: readonly string[]): TestServer {
  const server = new TestServer({ members });
  server.elect();
  server.sync();
  server.acknowledge();
  server.acknowledge();
  server.takeRequests();
  return server;
}

const offers = (server: TestServer): string[] =>
  server
    .takeRequests()
    .filter(({ message }) => message.kind === "timeoutNow")
    .map(({ to }) => to);

describe("a leader", () => {
  test("tries a transfer to each voter in turn and refuses proposals meanwhile", () => {
    const server = leader("n1", "n2", "n3");
    server.step(full);
    expect(server.propose()).toMatchObject({ kind: "refused", reason: "transferInProgress" });
    const [first] = server.takeRequests().filter(({ message }) => message.kind === "timeoutNow");
    server.step({ kind: "failed", requestId: first!.requestId });
    const second = offers(server);
    expect([first!.to, ...second].toSorted()).toEqual(["n2", "n3"] as never);
    expect(server.effects.stuckFrom).toBeUndefined();
  });

  test("without a successor stays leader and refuses writes with the reason", () => {
    const server = leader("n1");
    server.step({ kind: "propose", proposalId: 7, entries: [{ type: 0, data: Uint8Array.of(1) }] });
    const waiting = server.core.status().lastIndex;
    server.step(full);
    expect(server.effects.stuckFrom).toBe(waiting);
    expect(server.propose()).toMatchObject({ kind: "refused", reason: "diskFull" });
    server.pass(60_000);
    server.step({ kind: "verifyLeader", proposalId: 8 });
    expect(server.outcomes.at(-1)).toMatchObject({ kind: "verified", proposalId: 8 });
    expect(server.core.status().commitIndex).toBe(logIndex(waiting - 1));
    server.step(room);
    server.sync();
    expect(server.core.status().commitIndex).toBe(waiting);
    expect(server.propose()).toMatchObject({ kind: "proposed" });
  });
});

describe("a follower", () => {
  test("neither votes nor campaigns until the disk has space", () => {
    const server = new TestServer({});
    server.step(full);
    expect(server.send(preVoteFrom({ term: 2, last: [9, 1] }))).toMatchObject({ granted: false });
    expect(server.send(voteFrom({ term: 2, last: [9, 1] }))).toMatchObject({ granted: false });
    server.pass(10_000);
    server.pass(10_000);
    expect(server.core.status().role).toBe("follower");
    server.step(room);
    expect(server.send(voteFrom({ term: 3, last: [9, 1] }))).toMatchObject({ granted: true });
  });

  test("responds to heartbeats and rejects new entries immediately with the reason", () => {
    const server = new TestServer({});
    server.send(appendFrom({ term: 2 }));
    server.step(full);
    const heartbeat = server.receive(appendFrom({ term: 2 }));
    expect(server.replyTo(heartbeat)).toMatchObject({ success: true });
    const entries = server.receive(appendFrom({ term: 2, previous: [1, 1], terms: [2, 2] }));
    expect(server.replyTo(entries)).toBe("no space left on device");
    expect(server.core.status().lastIndex).toBe(logIndex(1));
    server.step(room);
    expect(server.send(appendFrom({ term: 2, previous: [1, 1], terms: [2, 2] }))).toMatchObject({
      success: true,
    });
  });
});

describe("short of space", () => {
  const short = { kind: "diskShort", isShort: true } as const;

  /** Replicates an entry, to which the named followers respond that they lack room. */
  function report(server: TestServer, ...lacking: readonly string[]): TestServer {
    expect(server.propose()).toMatchObject({ kind: "proposed" });
    server.sync();
    for (const { requestId, to } of server.takeRequests()) {
      server.respond(requestId, { to, success: true, lacksRoom: lacking.includes(to) });
    }
    return server;
  }

  test("a leader hands over to a voter with other data only once it cannot write", () => {
    const server = report(leader("n1", "n2", "n3"), "n2");
    server.core.avoidSuccessors(["n3"]);
    server.step(short);
    expect(offers(server)).toEqual([]);

    server.step(full);
    expect(offers(server)).toEqual(["n3"]);
  });

  test.each([short, full])("after $kind, a leader hands over only to a voter with room", (input) => {
    const [some, none] = [["n2"], ["n2", "n3"]].map((lacking) => {
      const server = report(leader("n1", "n2", "n3"), ...lacking);
      server.step(input);
      return offers(server);
    });
    expect({ some, none }).toEqual({ some: ["n3"], none: [] });
  });

  test("a leader without a successor commits, and hands over once a voter has room", () => {
    const server = report(leader("n1", "n2", "n3"), "n2", "n3");
    server.step(short);
    const { core } = report(server, "n2", "n3");
    expect(core.status().commitIndex).toBe(core.status().lastIndex);
    expect(core.lacksRoom).toBe(true);
    expect(offers(report(server, "n3"))).toEqual(["n2"]);
  });

  test("a leader lacks room while its quorum needs a short follower", () => {
    const server = leader("n1", "n2", "n3");
    expect(report(server, "n2").core.lacksRoom).toBe(false);
    expect(report(server, "n2", "n3").core.lacksRoom).toBe(true);
    expect(report(server).core.lacksRoom).toBe(false);
    server.propose();
    for (const { requestId, to } of server.takeRequests()) {
      if (to === "n2") server.respond(requestId, { to, success: true, lacksRoom: true });
      else server.step({ kind: "failed", requestId });
    }
    expect(server.core.lacksRoom).toBe(true);
  });

  test("a follower votes, stores entries and reports the shortage", () => {
    const server = new TestServer({});
    server.step(short);
    expect(server.send(voteFrom({ term: 2, last: [9, 1] }))).toMatchObject({ granted: true });
    const reply = server.send(appendFrom({ term: 2, previous: [1, 1], terms: [2] }));
    expect(reply).toMatchObject({ success: true, lacksRoom: true });
  });
});
