/** A deposed leader reports a command as refused only if no log can commit it any more (R26). */
import { expect, test } from "bun:test";
import { logIndex } from "../../../domain/log-index.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { serverId } from "../../core/entry.ts";
import { protocolVersion, type AppendEntriesRequest } from "../../core/messages.ts";
import { TestCluster, text, until, type Member } from "../testing/kit.ts";
import type { Transport } from "../transport/transport.ts";

/** Five servers, whose elections and replication the test directs. Heartbeats and votes always arrive. */
class Script implements AsyncDisposable {
  readonly cluster: TestCluster = new TestCluster(5, {
    raft: { appendEntriesMax: 1, trailingLogs: 0 },
    transport: ({ address }) => this.#transportOf(address),
  });
  /** The result or the error code of each command that has settled. */
  readonly outcomes: Record<string, unknown> = {};
  #delivers: (address: string, message?: AppendEntriesRequest) => boolean = () => true;

  /** Returns the leader, and then its followers. */
  async start(): Promise<[Member, Member, Member, Member, Member]> {
    const leader = await this.cluster.start();
    await this.cluster.settled(leader.propose(text("a")));
    await this.heal("a");
    return [this.cluster.member(leader), ...this.cluster.others(leader)] as never;
  }

  /** Lets entries and snapshots reach only these servers, and no entry of a term above `termMax`. */
  replicateTo(members: readonly Member[], termMax = Infinity): void {
    this.#delivers = (address, message) => {
      const store = members.find((one) => one.address === address)?.store;
      if (store === undefined || message === undefined) return store !== undefined;
      // The leader finds the end of a shorter log by its refusals.
      return message.prevLogIndex > store.lastIndex || message.entries.every(({ term }) => term <= termMax);
    };
  }

  async heal(items: string): Promise<void> {
    this.#delivers = () => true;
    await this.until(() => this.cluster.members.every(({ machine }) => machine.items.join() === items));
  }

  async propose(member: Member, command: string): Promise<void> {
    const { lastIndex } = member.node!.status();
    member.node!.propose(text(command)).then(
      (result) => (this.outcomes[command] = result),
      (error: unknown) => (this.outcomes[command] = error instanceof ProconsulError ? error.code : error),
    );
    await this.until(() => member.store.lastIndex > lastIndex);
  }

  async elect({ id, address }: Member): Promise<void> {
    const message = { kind: "timeoutNow", header: { protocolVersion } } as const;
    const to = { id: serverId(id), address, lane: "control", timeoutMs: 100 } as const;
    await this.cluster.settled(this.cluster.network.connect("test").send(to, message));
    await this.until(() => this.cluster.members.every(({ node }) => node!.status().leaderId === id));
  }

  untilStored(member: Member, index: number, term: number): Promise<void> {
    return this.until(() => member.store.termAt(logIndex(index)) === term);
  }

  until(condition: () => boolean): Promise<void> {
    return until(this.cluster.clock, condition);
  }

  #transportOf(address: string): Transport {
    const inner = this.cluster.network.connect(address);
    const dropped = Promise.resolve({ kind: "failed" } as const);
    return {
      ...inner,
      send: (to, message) =>
        message.kind === "appendEntries" && message.entries.length > 0 && !this.#delivers(to.address, message)
          ? dropped
          : inner.send(to, message),
      sendSnapshot: (to, transfer) =>
        this.#delivers(to.address) ? inner.sendSnapshot(to, transfer) : dropped,
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster[Symbol.asyncDispose]();
  }
}

/** Plays (a) and (b) of the Raft paper's figure 8: S1 and S2 have "x", and S5 leads with "y" in its own log. */
async function startFigure8(script: Script) {
  const [s1, s2, s3, s4, s5] = await script.start();
  script.replicateTo([s2]);
  await script.propose(s1, "x");
  const { lastIndex: index, term } = s1.node!.status();
  await script.untilStored(s2, index, term);

  script.replicateTo([]);
  await script.elect(s5);
  await script.propose(s5, "y");
  return { s1, s2, s3, s4, s5, index, term };
}

test("figure 8 (d): a command that a majority has stored is lost to an entry of a later term", async () => {
  await using script = new Script();
  const { s1, s2, s3, s5, index, term } = await startFigure8(script);
  await script.elect(s1);
  script.replicateTo([s2, s3], term);
  await script.untilStored(s3, index, term);
  expect(script.outcomes).toEqual({});

  await script.elect(s5);
  await script.heal("a,y");
  expect(script.outcomes).toEqual({ x: "not-leader", y: 2 });
});

test("figure 8 (e): a re-elected leader commits its command", async () => {
  await using script = new Script();
  const { s1 } = await startFigure8(script);
  await script.elect(s1);
  await script.heal("a,x");
  await script.until(() => "y" in script.outcomes);
  expect(script.outcomes).toEqual({ x: 2, y: "not-leader" });
});

test("a command that its own server has truncated may still commit", async () => {
  await using script = new Script();
  const { s1, s2, index, term } = await startFigure8(script);
  script.replicateTo([s1]);
  await script.untilStored(s1, index, term + 1);
  expect(script.outcomes).toEqual({});

  await script.elect(s2);
  await script.heal("a,x");
  expect(script.outcomes["x"]).toBe(2);
});

test("an entry of an earlier term at a command's index is no reason to repeat it", async () => {
  await using script = new Script();
  const [s1, s2] = await script.start();
  script.replicateTo([]);
  for (const command of ["x1", "x2"]) await script.propose(s1, command);
  await script.elect(s2);
  await script.propose(s2, "y");

  await script.elect(s1);
  await script.heal("a,x1,x2");
  expect(script.outcomes).toEqual({ x1: 2, x2: 3, y: "leadership-lost" });
});

test("a re-elected leader settles both commands of an index that it has used twice", async () => {
  await using script = new Script();
  const [s1, s2] = await script.start();
  const { lastIndex, term } = s1.node!.status();
  script.replicateTo([]);
  for (const command of ["x1", "x2", "x3"]) await script.propose(s1, command);
  await script.elect(s2);
  script.replicateTo([s1]);
  await script.untilStored(s1, lastIndex + 1, term + 1);

  script.replicateTo([]);
  await script.elect(s1);
  await script.propose(s1, "z");
  expect(s1.node!.status().lastIndex).toBe(lastIndex + 3);
  await script.heal("a,z");
  expect(Object.entries(script.outcomes)).toEqual([
    ["x1", "not-leader"],
    ["x2", "not-leader"],
    ["x3", "not-leader"],
    ["z", 2],
  ]);
});

test("a lost command is not repeated once its sender may have given it up", async () => {
  await using script = new Script();
  const { clock } = script.cluster;
  const [s1, s2] = await script.start();
  script.replicateTo([]);
  await script.propose(s1, "old");
  const startMs = clock.monotonicMs();
  await script.until(() => clock.monotonicMs() - startMs >= 5_000);
  await script.propose(s1, "recent");
  expect(script.outcomes).toEqual({});

  await script.elect(s2);
  await script.heal("a");
  await script.until(() => "recent" in script.outcomes);
  expect(script.outcomes).toEqual({ old: "leadership-lost", recent: "not-leader" });
});

test("a command that a snapshot has skipped has an unknown outcome", async () => {
  await using script = new Script();
  const { s2, s3, s4, s5 } = await startFigure8(script);
  await script.elect(s2);
  script.replicateTo([s3, s4, s5]);
  await script.cluster.settled(s2.node!.propose(text("b")));
  await script.cluster.settled(s2.node!.compactLog(s2.node!.status().lastIndex));
  await script.cluster.settled(s2.node!.propose(text("c")));

  await script.heal("a,x,b,c");
  expect(script.outcomes["x"]).toBe("leadership-lost");
});

test.each(["timeout", "shutdown"])("the wait for the outcome ends at a %s", async (end) => {
  await using script = new Script();
  const { s1 } = await startFigure8(script);
  const startMs = script.cluster.clock.monotonicMs();
  if (end === "shutdown") await s1.node!.close();
  await script.until(() => "x" in script.outcomes);
  expect(script.outcomes["x"]).toBe(end === "shutdown" ? "raft-shutdown" : "leadership-lost");
  expect(script.cluster.clock.monotonicMs() - startMs).toBeLessThanOrEqual(2_000);
});

test("a leader that knows of no successor fails its commands as it steps down", async () => {
  await using script = new Script();
  const [s1] = await script.start();
  script.cluster.network.cut(s1.address);
  await script.propose(s1, "x");
  await script.until(() => s1.node!.status().role !== "leader");
  expect(script.outcomes).toEqual({ x: "leadership-lost" });
});

test("a restore is never repeated, since it may take effect without its no-op", async () => {
  await using script = new Script();
  const [s1, s2, s3, s4] = await script.start();
  const { term } = s1.node!.status();
  script.replicateTo([s2, s3, s4], term - 1);
  const restoring = s1.node!.restore([text('["r"]')]).catch((error: ProconsulError) => error.code);
  await script.until(() => [s2, s3, s4].every(({ machine }) => machine.items.join() === "r"));

  await script.elect(s2);
  await script.heal("r");
  expect(await restoring).toBe("leadership-lost");
});

test("a leader counts as deposed unless it has handed over or removed itself", async () => {
  await using cluster = new TestCluster(4);
  const first = await cluster.start();
  await cluster.settled(first.transferLeadership());
  const second = await cluster.leader();
  await cluster.settled(second.removeServer(cluster.member(second).id));
  await until(cluster.clock, () => second.status().role !== "leader");
  expect([first, second].map((one) => one.status().deposedAtMs)).toEqual([undefined, undefined]);

  const third = await cluster.leader();
  for (const { node } of cluster.others(third)) await node?.close();
  await until(cluster.clock, () => third.status().role !== "leader");
  expect(third.status().deposedAtMs).toBeGreaterThan(0);
});
