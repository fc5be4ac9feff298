/**
 * Drives the Raft core: batches its inputs and executes its effects. Contains no protocol logic.
 *
 *     proposals, peers, disk, timer ─▶ inputs ─(one step per event loop iteration)─▶ effects ─▶ disk, peers, machine
 *
 * Inputs accumulate until pending I/O is handled, so one step and one fsync serve everything that arrived together.
 * Two things are stepped earlier: a completed write, because clients are waiting for it, and a lone server's proposals
 * in a long iteration, so that the disk writes one part of a batch while this thread reads the rest. In a
 * cluster, proposals may wait longer: see `NextBatch`.
 */
import { assert } from "../../lib/assert.ts";
import type { Clock, MonotonicMs } from "../../lib/clock.ts";
import type { StateMachine } from "../../ports/consensus.ts";
import type { Log } from "../../lib/log.ts";
import { logIndex, type LogIndex } from "../../domain/log-index.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { Rng } from "../../lib/rng.ts";
import type { RaftCore } from "../core/core.ts";
import type { Effects, Input, Leadership, Outgoing } from "../core/effects.ts";
import type { Entry, SnapshotMetadata } from "../core/entry.ts";
import type { RaftOptions } from "../core/options.ts";
import type { Rules } from "../core/rules.ts";
import { Applier, type UserSnapshot } from "./applier.ts";
import { NextBatch } from "./batching/next-batch.ts";
import { Compactor } from "./compaction/compactor.ts";
import { defaultSchedule } from "./compaction/policy.ts";
import type { Commands } from "./commands.ts";
import { CommitQueue } from "./commit-queue.ts";
import type { DiskSpace } from "./space/disk-space.ts";
import { ViolationReporter } from "./violation-reporter.ts";
import { Inbound } from "./transport/inbound.ts";
import type { LogStore } from "./log-store.ts";
import { Outbound } from "./transport/outbound.ts";
import { Pending, type Settled } from "./pending.ts";
import { RaftShutdownError, DiskStalledPendingError, DiskFullPendingError } from "./refusal.ts";
import { Scrubber } from "./scrubber.ts";
import type { SnapshotStore } from "./snapshot-store.ts";
import { Snapshotter } from "./snapshotter.ts";
import type { Transport } from "./transport/transport.ts";
import { sliceMs } from "../../lib/scheduling/time-slices.ts";
import { LogProgress } from "./load/log-progress.ts";
import { RaftMeter } from "./metrics/raft-meter.ts";
import { RpcMeter } from "./metrics/rpc-meter.ts";

/** Backpressure limit: above this apply backlog, the driver schedules no step just to fetch committed entries. */
const applyBacklogMax = 8_192;

/** Time after which proposals stop waiting for others if the disk is idle. A write costs this thread a tenth of it. */
const batchMsMax = 0.4;

/** Injected dependencies of a node. */
export interface NodeDeps {
  readonly machine: StateMachine;
  readonly store: LogStore;
  readonly snapshots: SnapshotStore;
  /** Absent for stores in memory. */
  readonly space?: DiskSpace | undefined;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly rng: Rng;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Runs a callback after pending I/O, like `setImmediate`. */
  readonly defer: (run: () => void) => void;
  /** Overrides the safety rules, for the simulator. */
  readonly rules?: Rules;
}

/** Driver settings. The core's are `RaftOptions`. */
export interface NodeSettings {
  /** Interval between snapshot checks, randomized to between one and two times this value. */
  readonly snapshotIntervalMs: number;
  /** Number of entries applied since the last snapshot that triggers the next one. */
  readonly snapshotThreshold: number;
  /**
   * Bytes applied since the last snapshot that trigger the next one, or the last snapshot's size if that is larger.
   * Bounds the startup time, because replaying the log is slower than loading a snapshot.
   */
  readonly snapshotLogBytes: number;
  /** Approximate time that the state machine may run before yielding to I/O. */
  readonly applySliceMs: number;
  /** Maximum time that a configuration change waits for the previous one. */
  readonly changeTimeoutMs: number;
}

/** Source: protocol/raft.md §4. */
export const defaultNodeSettings: NodeSettings = {
  ...defaultSchedule,
  snapshotLogBytes: 64 * 1024 * 1024,
  applySliceMs: sliceMs,
  changeTimeoutMs: 10_000,
};

export interface DriverDeps extends NodeDeps {
  readonly core: RaftCore;
  readonly commands: Commands;
  readonly options: RaftOptions;
  readonly settings: NodeSettings;
  /** Initial position of the state machine. */
  readonly metadata: SnapshotMetadata;
  /** Size of the snapshot at that position, or 0. */
  readonly snapshotBytes: number;
  readonly leadershipChanged: (leadership: Leadership) => void;
  /** Called once on a fatal error: a bug or a storage failure. */
  readonly failed: (error: unknown) => void;
}

export class Driver {
  readonly pending = new Pending(() => this.#deps.clock.monotonicMs());
  readonly applier: Applier;
  readonly snapshotter: Snapshotter;
  readonly compactor: Compactor;
  readonly scrubber: Scrubber;
  readonly #deps: DriverDeps;
  readonly #violations: ViolationReporter;
  readonly #commits: CommitQueue;
  readonly #outbound: Outbound;
  readonly #inbound: Inbound;
  readonly #progress = new LogProgress();
  readonly #meter: RaftMeter;
  readonly #nextBatch: NextBatch;
  #sampling: Disposable | undefined;
  #inputs: Input[] = [];
  /** Arrival time of the oldest proposal in `#inputs`. */
  #batchStartMs: MonotonicMs | undefined;
  /** Result of the leadership check in `#inputs`. */
  #verified: Promise<void> | undefined;
  #isScheduled = false;
  #isStepping = false;
  #isLeading = false;
  #isStopped = false;
  #isDiskHung = false;
  #serving: Disposable | undefined;
  #givingUp: Disposable | undefined;
  #timer: { readonly atMs: number; readonly handle: Disposable } | undefined;
  /** Time of the latest scheduled step. Messages that arrived before it are read before the next one. */
  #turnMs: MonotonicMs;
  /** Time of the scheduled step before that. All messages that arrived by then have been read. */
  #lastHeardMs: MonotonicMs;
  /** True if the core has more committed entries to hand out once the backlog drains. */
  #hasMoreCommitted = false;

  constructor(deps: DriverDeps) {
    this.#deps = deps;
    this.#turnMs = deps.clock.monotonicMs();
    this.#lastHeardMs = this.#turnMs;
    const { snapshots, clock, settings } = deps;
    this.#meter = new RaftMeter(deps);
    this.#violations = new ViolationReporter(deps);

    const input = (one: Input): void => this.input(one);
    const failed = (error: unknown): void => this.#fail(error);
    this.#nextBatch = new NextBatch(clock, input);
    const mayHoldUp = (): boolean => deps.core.isAlone;
    this.#commits = new CommitQueue(
      { store: deps.store, clock, mayBlock: mayHoldUp, meter: this.#meter },
      {
        written: (token) => this.#stepWith({ kind: "written", token }),
        full: (error) => this.#diskFull(error),
        hangs: (hangs) => this.#diskHangs(hangs),
        failed,
      },
    );

    const meter = new RpcMeter(deps);
    this.#inbound = new Inbound(input, meter);
    this.scrubber = this.#createScrubber();
    const snapshotMissing = (): Promise<void> => this.scrubber.checkSnapshotExists();
    const { snapshotTimeoutMs } = deps.options;
    this.#outbound = new Outbound({ ...deps, meter, input, snapshotMissing, snapshotTimeoutMs });

    const drained = (): void => {
      this.#reportWait();
      this.#fetchCommitted();
      this.compactor.applied();
    };
    const { pending } = this;
    this.applier = new Applier(
      { ...deps, pending, busy: this.#meter.fsm, sliceMs: settings.applySliceMs, failed, drained },
      deps.metadata,
    );

    this.snapshotter = new Snapshotter({
      ...deps,
      store: snapshots,
      applier: this.applier,
      violations: this.#violations,
      input,
      step: (one) => this.#stepWith(one),
      failed,
      snapshotIndex: () => deps.core.status().snapshotIndex,
      discardThrough: () => this.compactor.discardThrough(),
      stored: () => this.compactor.snapshotStored(),
    });
    this.compactor = new Compactor(
      {
        ...deps,
        applier: this.applier,
        snapshotter: this.snapshotter,
        input,
        logBytes: settings.snapshotLogBytes,
      },
      { ...settings, trailingLogs: deps.options.trailingLogs },
    );
  }

  #createScrubber(): Scrubber {
    const { core } = this.#deps;
    return new Scrubber({
      ...this.#deps,
      currentSnapshot: () => ({ index: core.status().snapshotIndex, term: core.status().snapshotTerm }),
      appliedIndex: () => this.applier.appliedIndex,
      takeSnapshot: () => (this.applier.appliedIndex === 0 ? Promise.resolve() : this.snapshotter.take()),
      compact: () => {
        this.input({ kind: "compact" });
        this.#step();
        return logIndex(core.status().firstIndex - 1);
      },
      failed: (error) => this.#fail(error),
    });
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  get #uncommittedCount(): number {
    const { appliedIndex, backlog } = this.applier;
    return this.#isLeading ? this.#progress.appendedIndex - appliedIndex - backlog : 0;
  }

  /** Starts serving peers and runs the first step. */
  start(): void {
    this.#serving = this.#deps.transport.serve(this.#inbound, {
      status: () => this.#deps.core.status(),
      refused: (by) => this.input({ kind: "connectionRefused", by }),
    });
    this.#sampling = this.#deps.metrics.addCollector?.(() => this.#meter.sample());
    this.compactor.start();
    this.scrubber.start();
    this.#step();
  }

  /** Queues an input for the next step. Ignored once stopped. */
  input(input: Input): void {
    if (this.#isStopped) return;
    // A transfer, a restore or a change of the members must not overtake a proposal.
    if (input.kind !== "response") this.#nextBatch.release();
    this.#inputs.push(input);
    this.schedule();
  }

  /** Like `input`, but a lone server steps at once if its disk is idle and a proposal has waited for `batchMsMax`. */
  propose(proposal: Extract<Input, { kind: "propose" }>, nowMs: MonotonicMs): void {
    // A batch that is about to leave takes all further proposals along.
    if (!this.#deps.core.isAlone) {
      return this.#inputs.at(-1)?.kind === "propose"
        ? this.input(proposal)
        : this.#nextBatch.add(proposal, this.#uncommittedCount);
    }
    this.input(proposal);
    this.#batchStartMs ??= nowMs;
    if (nowMs - this.#batchStartMs < batchMsMax || this.#commits.isRunning) return;
    this.#batchStartMs = undefined;
    // A step may apply entries, which must not happen inside the caller.
    void Promise.resolve().then(() => this.#step());
  }

  /**
   * Resolves when a quorum has confirmed the leadership and the read index is applied. All callers before a step share
   * one check, because the core begins it after the last of them has arrived (R8).
   */
  verifyLeader(): Promise<void> {
    if (this.#isStopped) return Promise.reject(new RaftShutdownError());
    this.#verified ??= new Promise<Settled>((resolve, reject) => {
      this.input({ kind: "verifyLeader", proposalId: this.pending.request({ resolve, reject }) });
    }).then((settled) => (settled.kind === "verified" ? this.applier.applied(settled.readIndex) : undefined));
    return this.#verified;
  }

  /**
   * Installs a user snapshot. Returns false if the restore is no longer planned. Synchronous, because
   * the next input could end the leadership.
   */
  completeRestore(proposalId: number, user: UserSnapshot): boolean {
    if (this.#isStopped || !this.#deps.core.isRestoring(proposalId)) return false;
    this.applier.completeRestore(user);
    // Must precede the queued inputs, so that they are evaluated against the new log.
    this.#inputs.unshift({ kind: "restored", proposalId, checksums: user.metadata.checksums });
    this.#step();
    return true;
  }

  /** Resolves when everything written so far is durable. */
  durable(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#commits.afterWrites(resolve, () => reject(new RaftShutdownError()));
    });
  }

  /** Rejects all waiters and resolves once disk I/O has finished. Idempotent. */
  async stop(): Promise<void> {
    this.#halt();
    await Promise.all([this.compactor.stop(), this.scrubber.stop(), this.#commits.stop()]);
    await this.snapshotter.stop();
  }

  #halt(): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#sampling?.[Symbol.dispose]();
    this.#serving?.[Symbol.dispose]();
    this.#givingUp?.[Symbol.dispose]();
    this.#timer?.handle[Symbol.dispose]();
    this.#nextBatch.release();
    this.#inputs = [];
    this.#inbound.stop();
    this.#outbound.stop();
    this.applier.stop(new RaftShutdownError());
    this.pending.rejectAll(new RaftShutdownError());
  }

  #fail(error: unknown): void {
    if (this.#isStopped) return;
    this.#deps.log.error("fatal raft error", { error: String(error) });
    this.#halt();
    this.#deps.failed(error);
  }

  /** Runs a step after pending I/O. */
  schedule(): void {
    if (this.#isScheduled || this.#isStopped) return;
    this.#isScheduled = true;
    this.#deps.defer(() => {
      this.#isScheduled = false;
      this.#lastHeardMs = this.#turnMs;
      this.#turnMs = this.#deps.clock.monotonicMs();
      this.#step();
    });
  }

  #stepWith(input: Input): void {
    if (this.#isStopped) return;
    this.#inputs.push(input);
    this.#step();
  }

  /** An undefined `error` means that the disk has space again. */
  #diskFull(error: Error | undefined): void {
    const { log } = this.#deps;
    if (error === undefined) log.info("disk space is available again: resuming writes");
    else {
      log.error("the disk is full: writes are suspended until space is available", { error: error.message });
    }
    this.input({ kind: "diskFull", isFull: error !== undefined });
  }

  #diskHangs(hangs: boolean): void {
    const { log } = this.#deps;
    this.#isDiskHung = hangs;
    if (hangs) log.error("the disk is unresponsive: suspending writes and transferring leadership");
    else log.info("the disk is responsive again: resuming writes");
    this.input({ kind: "diskHangs", hangs });
  }

  #step(): void {
    if (this.#isStopped) return;
    assert(!this.#isStepping, "a step ends before the next one begins");
    this.#isStepping = true;
    this.#meter.main.begin();

    try {
      const inputs: Input[] = [
        { kind: "clock", nowMs: this.#deps.clock.monotonicMs(), lastHeardMs: this.#lastHeardMs },
      ];
      for (const input of this.#inputs) inputs.push(input);
      this.#inputs = [];
      this.#verified = undefined;
      this.#batchStartMs = undefined;
      this.#executeEffects(this.#deps.core.step(inputs));
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#isStepping = false;
    }
  }

  #executeEffects(effects: Effects): void {
    for (const { message, from, problem } of effects.refused) {
      this.#violations.add({ from, header: message.header, message: message.kind, problem });
    }

    this.#sendAll(effects.send);
    if (effects.write !== undefined) {
      this.#commits.push(effects.write);
      if (this.#isLeading) this.#measureWrite(effects.write.entries);
    }
    if (effects.sendAfterWrite.length > 0) {
      this.#commits.afterWrites(() => this.#sendAll(effects.sendAfterWrite));
    }

    for (const request of effects.receiveSnapshot) {
      this.snapshotter.receive(request, this.#inbound.takeTransfer(request.inboundId));
    }
    for (const send of effects.sendSnapshot) this.#outbound.sendSnapshot(send);
    if (effects.dropSnapshots.length > 0) this.snapshotter.dropReceived();
    if (effects.installSnapshot !== undefined) {
      this.applier.pushInstall(effects.installSnapshot, this.snapshotter.acceptReceived());
    }

    if (effects.apply.length > 0) {
      this.applier.pushEntries(effects.apply);
      this.#deps.metrics.gauge("raft.commitNumLogs", effects.apply.length);
    }

    // Register the waiters before applying, so that each result finds its proposal.
    for (const outcome of effects.outcomes) this.pending.settle(outcome);
    if (effects.lostFrom !== undefined) this.#stepDown(effects.lostFrom);
    if (effects.stuckFrom !== undefined) {
      this.pending.lostFrom(effects.stuckFrom, () =>
        this.#isDiskHung ? new DiskStalledPendingError() : new DiskFullPendingError(),
      );
    }

    if (effects.leadership !== undefined) {
      this.#isLeading = effects.leadership.role === "leader";
      this.#deps.leadershipChanged(effects.leadership);
    }

    if (effects.compactThrough !== undefined) this.#commits.compact(effects.compactThrough);
    if (effects.hasMore) {
      this.#hasMoreCommitted = true;
      this.#fetchCommitted();
    }

    this.#nextBatch.releaseIfDue(this.#uncommittedCount);
    this.#wakeAt(effects.wakeAtMs);
    this.#reportWait();
    this.#meter.main.end();
    this.#meter.sample();

    this.applier.run();
    this.compactor.applied();
    // Start the commit last, because the store may block the thread while it syncs.
    if (!this.#isStopped) this.#commits.start();
  }

  /** Lets the uncommitted commands wait for their outcome, for as long as an election may take. */
  #stepDown(lostFrom: LogIndex): void {
    const { core, clock, options } = this.#deps;
    this.pending.stepDown(lostFrom, core.status().term);
    this.#givingUp?.[Symbol.dispose]();
    this.#givingUp = clock.after(2 * options.electionTimeoutMs, () => this.pending.giveUp());
  }

  #reportWait(): void {
    const { logWaits } = this.#deps.clock.slicer.load;
    logWaits.enter(this.#isLeading ? this.#progress.causeOf(this.applier) : undefined);
  }

  /** Records the leader's batch size and write latency. */
  #measureWrite(entries: readonly Entry[]): void {
    const lastIndex = entries.at(-1)?.index;
    if (lastIndex === undefined) return;
    const { clock, metrics } = this.#deps;
    const startMs = clock.monotonicMs();
    this.#progress.appendedIndex = lastIndex;
    metrics.gauge("raft.leader.dispatchNumLogs", entries.length);
    this.#commits.afterWrites(() => {
      this.#progress.durableIndex = lastIndex;
      metrics.timer("raft.leader.dispatchLog", clock.monotonicMs() - startMs);
    });
  }

  #sendAll(all: readonly Outgoing[]): void {
    for (const outgoing of all) {
      if (outgoing.kind === "request") this.#outbound.send(outgoing);
      else this.#inbound.reply(outgoing);
    }
    if (all.length > 0) this.#deps.transport.flush();
  }

  #wakeAt(atMs: MonotonicMs | undefined): void {
    if (atMs === undefined) return;
    const nowMs = this.#deps.clock.monotonicMs();
    if (atMs <= nowMs) return this.schedule();
    // Keep an earlier timer. A spurious step is cheaper than rearming it.
    if (this.#timer !== undefined && this.#timer.atMs <= atMs) return;
    this.#timer?.handle[Symbol.dispose]();
    const handle = this.#deps.clock.after(atMs - nowMs, () => {
      this.#timer = undefined;
      this.schedule();
    });
    this.#timer = { atMs, handle };
  }

  /** Schedules a step for more committed entries, unless the backlog is too large. Called again when it drains. */
  #fetchCommitted(): void {
    if (!this.#hasMoreCommitted || this.applier.backlog > applyBacklogMax) return;
    this.#hasMoreCommitted = false;
    this.schedule();
  }
}
