/** A faulty leader's messages are rejected and reported, and leave the node unchanged. */
import { expect, test } from "bun:test";
import { logIndex, term } from "../../domain/log-index.ts";
import { silentLog, type LogFields } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { entryType, serverId, type Entry } from "../core/entry.ts";
import { protocolVersion } from "../core/messages.ts";
import { ViolationReporter } from "./violation-reporter.ts";
import { TestCluster, text, until, type Member } from "./testing/kit.ts";
import type { TransportResult } from "./transport/transport.ts";

const header = { protocolVersion, id: serverId("n2"), address: "n2:8300" };
const configuration = {
  servers: ["n1", "n2", "n3"].map((id) => ({
    id: serverId(id),
    address: `${id}:8300`,
    suffrage: "voter" as const,
  })),
};

/** Overrides for a faulty snapshot transfer. */
interface Arriving {
  readonly sizeBytes?: number;
  readonly chunks?: AsyncIterable<Uint8Array>;
}

/** A follower in a cluster of three with one committed command. The test acts as the leader "n2". */
class Victim implements AsyncDisposable {
  readonly cluster = new TestCluster(1);
  readonly member: Member = this.cluster.members[0]!;
  readonly #peer = this.cluster.network.connect("n2:8300");
  readonly #to = { id: serverId("n1"), address: "n1:8300", lane: "replicate", timeoutMs: 5_000 } as const;

  async start(): Promise<this> {
    const bootstrap = configuration.servers.map(({ id, address }) => ({ id, address, voter: true }));
    await this.cluster.open(this.member, { bootstrap });
    expect(await this.append({ previous: [1, 1], commands: ["first"], commit: 2 })).toMatchObject({
      kind: "response",
    });
    await until(
      this.cluster.clock,
      () => this.member.machine.items.length === 1,
      "it has applied the command",
    );
    return this;
  }

  append(o: {
    previous: readonly [number, number];
    commands: readonly string[];
    commit: number;
  }): Promise<TransportResult> {
    const [prevLogIndex, prevLogTerm] = o.previous;
    const entries: Entry[] = o.commands.map((command, at) => ({
      index: logIndex(prevLogIndex + 1 + at),
      term: term(2),
      type: entryType.command,
      data: text(command),
    }));
    return this.cluster.settled(
      this.#peer.send(this.#to, {
        kind: "appendEntries",
        header,
        term: term(2),
        leader: "n2:8300",
        prevLogIndex: logIndex(prevLogIndex),
        prevLogTerm: term(prevLogTerm),
        entries,
        leaderCommit: logIndex(o.commit),
      }),
    );
  }

  install(
    index: number,
    state: Uint8Array,
    { sizeBytes = state.length, chunks = twoPieces(state) }: Arriving = {},
  ): Promise<TransportResult> {
    const message = {
      kind: "installSnapshot",
      header,
      term: term(2),
      leader: "n2:8300",
      lastLogIndex: logIndex(index),
      lastLogTerm: term(2),
      configuration,
      configurationIndex: logIndex(1),
      sizeBytes,
    } as const;
    return this.cluster.settled(this.#peer.sendSnapshot(this.#to, { message, chunks }));
  }

  /** Asserts that the node still replicates and survives a restart. */
  async expectWell(): Promise<void> {
    expect(this.cluster.failures).toEqual([]);
    await this.append({ previous: [2, 2], commands: ["second"], commit: 3 });
    await until(this.cluster.clock, () => this.member.machine.items.join() === "first,second", "it goes on");
    await this.member.node!.close();
    await this.cluster.open(this.member);
    await this.append({ previous: [3, 2], commands: ["third"], commit: 4 });
    await until(
      this.cluster.clock,
      () => this.member.machine.items.join() === "first,second,third",
      "it is back",
    );
    expect(this.cluster.failures).toEqual([]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]();
  }
}

async function* twoPieces(state: Uint8Array): AsyncGenerator<Uint8Array> {
  yield state.subarray(0, 3);
  yield state.subarray(3);
}

const full = text('["a","b"]');
test.each([
  { name: "that is no state", state: text("{garbage"), size: undefined },
  { name: "that was cut short", state: full.subarray(0, 5), size: undefined },
  { name: "that ends before it should", state: full, size: full.length + 1 },
  { name: "that is longer than announced", state: full, size: full.length - 2 },
  { name: "that no buffer holds", state: full, size: 2 ** 40 },
])("a snapshot $name leaves the state as it was, and no trace on the disk", async ({ state, size }) => {
  await using victim = await new Victim().start();
  expect(await victim.install(90, state, size === undefined ? {} : { sizeBytes: size })).toMatchObject({
    kind: "response",
    message: { success: false },
  });
  expect(victim.member.machine.items).toEqual(["first"]);
  expect(await victim.member.snapshots.newest()).toBeUndefined();
  expect(victim.member.node!.status()).toMatchObject({ lastIndex: 2, commitIndex: 2, lastSnapshotIndex: 0 });
  await victim.expectWell();
});

test("a valid snapshot replaces the state", async () => {
  await using victim = await new Victim().start();
  expect(await victim.install(90, full)).toMatchObject({ kind: "response", message: { success: true } });
  await until(victim.cluster.clock, () => victim.member.machine.items.join() === "a,b", "it is installed");
  await victim.append({ previous: [90, 2], commands: ["c"], commit: 91 });
  await until(victim.cluster.clock, () => victim.member.machine.items.join() === "a,b,c", "it goes on");
  expect(victim.cluster.failures).toEqual([]);
});

test("a slow snapshot transfer is superseded by the next one", async () => {
  await using victim = await new Victim().start();
  const gate = Promise.withResolvers<void>();
  async function* drips(): AsyncGenerator<Uint8Array> {
    yield text("[");
    await gate.promise;
    while (true) yield text(" ");
  }
  const slow = victim.install(80, full, { sizeBytes: 1_000_000, chunks: drips() });
  const next = victim.install(90, full);
  gate.resolve();
  expect(await next).toMatchObject({ kind: "response", message: { success: true } });
  expect(await slow).toMatchObject({ kind: "response", message: { success: false } });
  await until(victim.cluster.clock, () => victim.member.machine.items.join() === "a,b", "it is installed");
  expect(victim.cluster.failures).toEqual([]);
});

test("an undecodable command rejects its whole batch", async () => {
  await using victim = await new Victim().start();
  const response = await victim.append({ previous: [2, 2], commands: ["fine", "\0bad"], commit: 4 });
  expect(response).toEqual({
    kind: "failed",
    remoteError: "refused: entry 4: no command: a command that begins with a zero",
  });
  expect(victim.member.node!.status().lastIndex).toBe(2);
  await victim.expectWell();
});

test("committed entries are not replaced", async () => {
  await using victim = await new Victim().start();
  const response = await victim.append({ previous: [0, 0], commands: ["other", "past"], commit: 2 });
  expect(response).toMatchObject({ kind: "failed", remoteError: expect.stringMatching(/^refused: entry 1/) });
  await victim.expectWell();
});

test("violations are always counted, but logged at most once per second per peer", () => {
  const clock = new ManualClock();
  const lines: (LogFields | undefined)[] = [];
  const counts = new Map<string, number>();
  const violations = new ViolationReporter({
    clock,
    log: { ...silentLog, error: (_text, fields) => void lines.push(fields) },
    metrics: {
      ...noMetrics,
      count: (name, by = 1, labels = []) => {
        const key = [name, ...labels.map(({ value }) => value)].join(" ");
        counts.set(key, (counts.get(key) ?? 0) + by);
      },
    },
  });
  const complaint = { message: "appendEntries", problem: "term 0", header };
  for (let at = 0; at < 30; at += 1) violations.add({ ...complaint, from: "10.0.0.2" });
  violations.add({ ...complaint, from: "10.0.0.3" });
  violations.add({ ...complaint, from: undefined, header: { protocolVersion } });
  expect(lines).toEqual([
    { from: "10.0.0.2", peer: "n2", message: "appendEntries", problem: "term 0", suppressed: undefined },
    { from: "10.0.0.3", peer: "n2", message: "appendEntries", problem: "term 0", suppressed: undefined },
    { from: "unknown", peer: undefined, message: "appendEntries", problem: "term 0", suppressed: undefined },
  ]);
  clock.advance(1_000);
  violations.add({ ...complaint, from: "10.0.0.2" });
  expect(lines.at(-1)).toMatchObject({ from: "10.0.0.2", suppressed: 29 });
  expect(counts).toEqual(new Map([["raft.peer.refused appendEntries", 33]]));
});

test("the number of tracked peers is bounded", () => {
  const clock = new ManualClock();
  let lineCount = 0;
  const log = { ...silentLog, error: () => void (lineCount += 1) };
  const violations = new ViolationReporter({ clock, log, metrics: noMetrics });
  for (let at = 0; at < 5_000; at += 1) {
    violations.add({ from: `peer ${at}`, message: "requestVote", problem: "term 0" });
  }
  expect(lineCount).toBe(1_024);
  clock.advance(1_000);
  violations.add({ from: "peer 4999", message: "requestVote", problem: "term 0" });
  expect(lineCount).toBe(1_025);
});
