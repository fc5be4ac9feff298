import { describe, expect, test } from "bun:test";
import { timeOriginKey } from "../../domain/well-known-names.ts";
import { encodeCommand } from "../../fsm/propose.ts";
import { kvsCommand } from "../../fsm/kv/commands.ts";
import { kvHistoryCommand } from "../../fsm/kv/history-commands.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { must } from "../../lib/assert.ts";
import { pause } from "../../lib/async/pause.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { wallMs, type Clock } from "../../lib/clock.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { ConsensusStatus } from "../../ports/consensus.ts";
import type { Member } from "../../ports/members.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";
import { StateStore } from "../../state/store/store.ts";
import { KeyHistoryCommand } from "../../wire/kv/history.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { ServerReport, SurveyedServer } from "../../wire/structs/quorum.ts";
import { changeStamp } from "../change-stamp.ts";
import type { RootContext } from "../context.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext, testPool } from "../testing/kit.ts";
import { clockSkewFindings, isOutvoted } from "./clock-skew.ts";
import { clusterTimeEndpoint, TimeSync } from "./time-sync.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

const hourMs = 3_600_000;
const servers = ["a", "b", "c"].map((id) => ({ id, address: `${id}:8300`, voter: true }));

/** One server process. It applies the shared log when told to. */
class Process extends InstantConsensus {
  readonly context: RootContext;
  readonly server: Server;
  readonly sync: TimeSync;
  readonly #cluster: Cluster;
  readonly #id: string;
  #appliedCount = 0;

  constructor(cluster: Cluster, id: string, clock: Clock) {
    const store = new StateStore();
    super(stateMachine(store), servers);
    [this.#cluster, this.#id] = [cluster, id];
    const pool = { ...testPool, members: () => cluster.members };
    this.context = { ...testContext(store, this), clock, pool };
    this.server = new Server(this.context, [clusterTimeEndpoint]);
    this.sync = new TimeSync({
      ...this.context,
      ownId: id,
      call: async ({ rpc }, { method, request }) => {
        const reply = await must(cluster.running.get(rpc.host), "it runs").server.call(method, request);
        if (cluster.replyMs > 0) await pause(clock, cluster.replyMs);
        return reply;
      },
    });
  }

  override status(): ConsensusStatus {
    const { leaderId, term } = this.#cluster;
    return { ...super.status(), leaderId, term, role: leaderId === this.#id ? "leader" : "follower" };
  }

  override async propose(command: Uint8Array): Promise<unknown> {
    this.#cluster.log.push(command);
    return this.catchUp();
  }

  async catchUp(): Promise<void> {
    for (const command of this.#cluster.log.slice(this.#appliedCount)) {
      this.#appliedCount += 1;
      await super.propose(command);
    }
  }
}

class Cluster {
  readonly clock = new ManualClock(1_800_000_000_000);
  readonly log: Uint8Array[] = [];
  readonly running = new Map<string, Process>();
  members: readonly Member[] = [];
  leaderId: string | undefined;
  term = 1;
  replyMs = 0;

  start(id: string, clockErrorMs: number): void {
    this.stop(id);
    const { clock } = this;
    const own: Clock = {
      monotonicMs: () => clock.monotonicMs(),
      wallMs: () => wallMs(clock.wallMs() + clockErrorMs),
      slicer: untimedSlicer(),
      after: (delayMs, run) => clock.after(delayMs, run),
    };
    this.running.set(id, new Process(this, id, own));
  }

  stop(...ids: readonly string[]): void {
    for (const id of ids) {
      this.running.get(id)?.sync[Symbol.dispose]();
      this.running.delete(id);
    }
  }

  get leader(): Process {
    return must(this.running.get(this.leaderId ?? ""), "the leader runs");
  }

  /** Returns the error of the time with which the new leader stamps its commands. */
  async elect(id: string): Promise<number> {
    [this.leaderId, this.term] = [id, this.term + 1];
    await this.leader.catchUp();
    await Promise.all([this.leader.sync.prepareToLead(), this.leader.sync.prepareToLead()]);
    return changeStamp(this.leader.context).Time - this.clock.wallMs();
  }

  async step(byMs: number): Promise<void> {
    const { expiryClock, clock } = this.leader.context;
    const TimeBefore = expiryClock.nowMs(clock);
    const command = KeyHistoryCommand.make({ Op: "clock-step", TimeBefore, Time: TimeBefore + byMs });
    await expiryClock.step(clock, byMs, () => this.leader.propose(encodeCommand(kvHistoryCommand, command)));
  }
}

describe.each([8 * hourMs, -8 * hourMs])("a new leader whose clock is off by %d ms", (errorMs) => {
  /** Leaves a key with a TTL in the log, which is then idle for a minute. */
  async function started(): Promise<Cluster> {
    const cluster = new Cluster();
    for (const { id } of servers) cluster.start(id, id === "b" ? errorMs : 0);
    await cluster.elect("a");
    const Stamp = changeStamp(cluster.leader.context);
    const DirEnt = DirEntry.make({ Key: utf8ByteString("k"), ExpiresAt: Stamp.Time + 6 * hourMs });
    await cluster.leader.propose(encodeCommand(kvsCommand, KVSRequest.make({ Op: "set", DirEnt, Stamp })));
    await cluster.clock.pass(60_000);
    return cluster;
  }
  /** A slow clock starts at the last write. */
  const trustedMs = (idleMs: number): number => Math.max(errorMs, -idleMs);

  test("continues the time of an idle cluster, and hands it on", async () => {
    const cluster = await started();
    cluster.stop("a", "c");
    expect(await cluster.elect("b")).toBe(0);
    cluster.start("c", -errorMs);
    await cluster.clock.pass(100);
    cluster.stop("b");
    expect(await cluster.elect("c")).toBe(0);
  });

  test("asks the others if it has just started", async () => {
    const cluster = await started();
    cluster.stop("a");
    cluster.start("b", errorMs);
    expect(await cluster.elect("b")).toBe(0);
  });

  test("counts each step once, whether it applies the step before or after its reading", async () => {
    const cluster = await started();
    await cluster.step(5_000);
    cluster.start("b", errorMs);
    await cluster.clock.pass(100);
    await cluster.step(70_000);
    cluster.stop("a", "c");
    expect(await cluster.elect("b")).toBe(75_000);
  });

  test("drops a reply that a pause has delayed", async () => {
    const cluster = await started();
    cluster.replyMs = 20_000;
    await cluster.clock.pass(120_000);
    expect(await cluster.elect("b")).toBe(0);
  });

  test("trusts its wall clock if nobody knows the time, which voids older readings", async () => {
    const cluster = await started();
    const isolated = must(cluster.running.get("c"), "it runs");
    cluster.stop("a", "c");
    cluster.start("b", errorMs);
    expect(await cluster.elect("b")).toBe(trustedMs(60_000));
    expect(getSystemMetadata(cluster.leader.context.store, timeOriginKey)).toBe("b");
    cluster.running.set("c", isolated);
    expect(await cluster.elect("c")).toBe(trustedMs(60_000));
  });

  test("trusts its wall clock after a restore", async () => {
    const cluster = await started();
    await cluster.elect("b");
    cluster.stop("a", "c");
    await cluster.leader.restore((await cluster.leader.snapshot()).state);
    expect(await cluster.elect("b")).toBe(trustedMs(60_000));
  });

  test("trusts its wall clock after a leader of an older release", async () => {
    const cluster = await started();
    const [member] = testPool.members() as [Member];
    cluster.members = [{ ...member, tags: { ...member.tags, id: "a", ft_proconsul: "10" } }];
    await cluster.clock.pass(60_000);
    expect(await cluster.elect("b")).toBe(trustedMs(120_000));
  });
});

const surveyOf = (offsetsMs: readonly (number | null)[]): SurveyedServer[] =>
  offsetsMs.map((ClockOffsetMs, at) =>
    SurveyedServer.make({ Name: `n${at + 1}`, Report: ServerReport.make({ ClockOffsetMs }) }),
  );

test.each<[(number | null)[], string[]]>([
  [[], []],
  [[0, 4_000, null], []],
  [[hourMs, hourMs, hourMs], []],
  [[0, 8 * hourMs, 3], ["The clock of n2 is 8h0m0s ahead of that of n3."]],
  [[0, hourMs, hourMs], ["The clock of n1 is 1h0m0s behind that of n2."]],
  [[-9_000, 0], ["The clock of n1 is 9s behind that of n2."]],
])("diagnoses the clock offsets %j", (offsetsMs, facts) => {
  expect(clockSkewFindings({ servers: surveyOf(offsetsMs) }).map(({ Fact }) => Fact)).toEqual(facts);
});

test.each<[(number | null)[], boolean]>([
  [[hourMs], false],
  [[hourMs, null, null], false],
  [[hourMs, hourMs + 500, 0], false],
  [[hourMs, 0], true],
  [[hourMs, 0, 0], true],
])("the first of the clock offsets %j is outvoted: %p", (offsetsMs, expected) => {
  expect(isOutvoted(surveyOf(offsetsMs), hourMs)).toBe(expected);
});
