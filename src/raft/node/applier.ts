/**
 * Applies committed entries to the state machine in order, in time slices that keep the event loop responsive.
 *
 *     core ─▶ queue of entries and received snapshots ─▶ slices of a few ms ─▶ machine ─▶ waiting proposals
 *
 * A long command may pause at the end of a slice. It counts as applied only once it has ended, so snapshots, installs
 * and consistent reads wait for it.
 */
import { joinBytesSliced } from "../../lib/bytes/join-bytes.ts";
import { must } from "../../lib/assert.ts";
import { SliceBudget, type SliceBudgetDeps } from "../../lib/async/slice-budget.ts";
import { PausedCommand, applyAfter, type StateMachine } from "../../ports/consensus.ts";
import { DecodeError } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { LogChains, restoreMark, withFork, type LogChecksum } from "../../domain/checksums/log-checksums.ts";
import { logIndex, type LogIndex } from "../../domain/log-index.ts";
import { entryType, type Entry, type SnapshotMetadata } from "../core/entry.ts";
import { ChunkAssembler } from "./chunking.ts";
import type { Commands } from "./commands.ts";
import { configurationCodec } from "./configuration-codec.ts";
import type { Pending, EntryWaiter } from "./pending.ts";
import { AbortedByRestoreError, NothingToSnapshotError, RaftShutdownError } from "./refusal.ts";
import type { BusyTime } from "./metrics/busy-time.ts";
import type { EncodedChunks } from "../../lib/bytes/sized-chunks.ts";

export interface ApplierDeps extends SliceBudgetDeps {
  readonly machine: StateMachine;
  /** Commands already decoded on receipt. */
  readonly commands: Commands;
  readonly pending: Pending;
  readonly log: Log;
  readonly busy: BusyTime;
  /** Called if the state machine throws. The node must stop. */
  readonly failed: (error: unknown) => void;
  /** Called when the queue becomes empty. */
  readonly drained: () => void;
}

type Work =
  | { readonly kind: "entries"; readonly entries: readonly Entry[] }
  | { readonly kind: "install"; readonly metadata: SnapshotMetadata; readonly replace: () => void };

/** A point-in-time snapshot of the state machine: metadata and data. */
export interface Capture {
  readonly metadata: SnapshotMetadata;
  readonly chunks: EncodedChunks;
}

/** A user's snapshot that is decoded and stored. `replace` swaps in its state. */
export interface UserSnapshot {
  readonly metadata: SnapshotMetadata;
  readonly replace: () => void;
  readonly sizeBytes: number;
}

interface CaptureWaiter {
  readonly resolve: (capture: Capture) => void;
  readonly reject: (error: unknown) => void;
}

export class Applier {
  readonly #deps: ApplierDeps;
  readonly #budget: SliceBudget;
  readonly #assembler = new ChunkAssembler();
  readonly #work: Work[] = [];
  /** Position within the first item of `#work`. */
  #at = 0;
  #queued = 0;
  #appliedBytes = 0;
  #isStopped = false;
  #stopError: unknown;
  /** Last applied index, with the term and configuration that a snapshot there needs. */
  #metadata: SnapshotMetadata;
  #chains: LogChains;
  #waiters: {
    readonly index: number;
    readonly resolve: () => void;
    readonly reject: (error: unknown) => void;
  }[] = [];
  #captures: CaptureWaiter[] = [];
  /** The command of the entry at `#at`, if it has begun, and its proposer. */
  #paused: { readonly command: PausedCommand; readonly settle: EntryWaiter | undefined } | undefined;

  constructor(deps: ApplierDeps, metadata: SnapshotMetadata) {
    this.#deps = deps;
    this.#budget = new SliceBudget(deps, () => this.run());
    this.#metadata = metadata;
    this.#chains = new LogChains(metadata);
  }

  get appliedIndex(): LogIndex {
    return this.#metadata.index;
  }
  /** Total size of the entries applied since startup. */
  get appliedBytes(): number {
    return this.#appliedBytes;
  }
  /** Number of queued entries not yet applied. */
  get backlog(): number {
    return this.#queued;
  }

  /** Returns the checksums of the applied log. */
  checksums(): readonly LogChecksum[] {
    return this.#chains.all();
  }

  /** Adds the applied log's checksums to a restored snapshot, so that a server with another past still differs. */
  withChecksums(
    restored: SnapshotMetadata,
    { isAfterLoss }: { readonly isAfterLoss: boolean },
  ): SnapshotMetadata {
    const before = this.#chains.stored();
    const checksums = isAfterLoss
      ? withFork(before, this.appliedIndex, restored)
      : [...before, restoreMark(restored)];
    return { ...restored, checksums };
  }

  pushEntries(entries: readonly Entry[]): void {
    this.#work.push({ kind: "entries", entries });
    this.#queued += entries.length;
  }

  /** Queues a snapshot installation. `replace` swaps in the snapshot's state. */
  pushInstall(metadata: SnapshotMetadata, replace: () => void): void {
    this.#work.push({ kind: "install", metadata, replace });
  }

  /** Replaces the state machine's state with a user snapshot and discards the queue. */
  completeRestore({ metadata, replace, sizeBytes }: UserSnapshot): void {
    replace();
    this.#paused?.settle?.reject(new AbortedByRestoreError());
    this.#paused = undefined;
    this.#work.length = 0;
    this.#at = 0;
    this.#queued = 0;
    this.#deps.pending.lostThrough(metadata.index, () => new AbortedByRestoreError());
    this.#continueAfter(metadata);
    this.#deps.log.info("restored user snapshot", { index: metadata.index, bytes: sizeBytes });
    this.#wake();
    this.#serveCaptures();
  }

  /** Applies entries until the time slice ends. The rest follows in later slices. */
  run(): void {
    if (this.#isStopped || this.#work.length === 0) return;
    this.#deps.busy.begin();
    try {
      this.#budget.run(this.#step);
    } catch (error) {
      this.#deps.failed(error);
      return;
    } finally {
      this.#deps.busy.end();
    }
    this.#wake();
    if (this.#work.length === 0) this.#deps.drained();
  }

  /** Resolves when the entry at `index` is applied. */
  applied(index: LogIndex): Promise<void> {
    if (index <= this.#metadata.index) return Promise.resolve();
    if (this.#isStopped) return Promise.reject(this.#stopError);
    return new Promise((resolve, reject) => this.#waiters.push({ index, resolve, reject }));
  }

  /** Captures a snapshot as soon as no command is incomplete or paused. Rejects with `NothingToSnapshotError`. */
  capture(): Promise<Capture> {
    if (this.#isStopped) return Promise.reject(this.#stopError);
    return new Promise((resolve, reject) => {
      this.#captures.push({ resolve, reject });
      this.#serveCaptures();
    });
  }

  /** Stops applying and rejects all waiters. */
  stop(error: unknown): void {
    this.#isStopped = true;
    this.#stopError = error;
    this.#paused?.settle?.reject(error);
    for (const waiter of [...this.#waiters, ...this.#captures]) waiter.reject(error);
    this.#waiters = [];
    this.#captures = [];
  }

  /** Advances the first item of the queue. Returns true if work remains. */
  readonly #step = (): boolean => {
    const work = must(this.#work[0], "the queue is not empty");
    if (work.kind === "install") {
      this.#work.shift();
      this.#install(work.metadata, work.replace);
    } else if (this.#advance(must(work.entries[this.#at], "the index must be within the list"))) {
      this.#at += 1;
      this.#queued -= 1;
      if (this.#at === work.entries.length) {
        this.#work.shift();
        this.#at = 0;
      }
      this.#serveCaptures();
    }
    return this.#work.length > 0;
  };

  /** Begins or resumes an entry. Returns false if its command has paused. */
  #advance(entry: Entry): boolean {
    const paused = this.#paused;
    this.#paused = undefined;
    this.#assembler.enter(entry.term);
    const settle = paused === undefined ? this.#deps.pending.take(entry.index, entry.term) : paused.settle;

    // The watches that a commit fires must find its index applied.
    const before = this.#metadata;
    this.#metadata = this.#metadataAt(entry);
    try {
      let outcome: unknown;
      if (paused !== undefined) outcome = paused.command.resume();
      else if (entry.type === entryType.command) {
        outcome = this.#command(entry, settle?.decoded ?? this.#deps.commands.take(entry));
      }
      if (outcome instanceof PausedCommand) {
        this.#metadata = before;
        this.#paused = { command: outcome, settle };
        return false;
      }
      settle?.resolve(outcome);
    } catch (error) {
      // An invalid chunked command fails identically on every server. Any other error is a bug.
      if (!(error instanceof DecodeError) || entry.extensions === undefined) {
        settle?.reject(new RaftShutdownError());
        throw error;
      }
      this.#deps.log.error("failed to apply a chunked command", { index: entry.index, error: error.message });
      settle?.reject(error);
    }

    this.#chains.add(entry);
    this.#appliedBytes += entry.data.length;
    return true;
  }

  #metadataAt({ index, term, type, data }: Entry): SnapshotMetadata {
    if (type === entryType.configuration) {
      return { index, term, configuration: configurationCodec.decode(data), configurationIndex: index };
    }
    // Avoid object spread, which would cost more than the rest of the per-entry work here.
    const { configuration, configurationIndex } = this.#metadata;
    return { index, term, configuration, configurationIndex };
  }

  #command(entry: Entry, decoded: unknown): unknown {
    const { machine } = this.#deps;
    if (entry.extensions === undefined) return machine.apply(entry.index, entry.data, decoded);
    const assembled = this.#assembler.add(entry);
    if (assembled === undefined) return undefined;
    return applyAfter(joinBytesSliced(assembled.pieces), (data) => machine.apply(entry.index, data, decoded));
  }

  #install(metadata: SnapshotMetadata, replace: () => void): void {
    replace();
    this.#deps.pending.lostThrough(metadata.index);
    this.#continueAfter(metadata);
    this.#deps.log.info("installed remote snapshot", { index: metadata.index });
    this.#serveCaptures();
  }

  #continueAfter(snapshot: SnapshotMetadata): void {
    this.#assembler.clear();
    this.#metadata = snapshot;
    this.#chains = new LogChains(snapshot);
  }

  #serveCaptures(): void {
    if (this.#captures.length === 0 || !this.#assembler.isEmpty || this.#paused !== undefined) return;
    for (const waiter of this.#captures.splice(0)) {
      if (this.#metadata.index === logIndex(0)) waiter.reject(new NothingToSnapshotError());
      else {
        waiter.resolve({
          metadata: { ...this.#metadata, checksums: this.#chains.stored() },
          chunks: this.#deps.machine.snapshot(),
        });
      }
    }
  }

  #wake(): void {
    if (this.#waiters.length === 0) return;
    const still = this.#waiters.filter((waiter) => waiter.index > this.#metadata.index);
    if (still.length === this.#waiters.length) return;
    const ready = this.#waiters.filter((waiter) => waiter.index <= this.#metadata.index);
    this.#waiters = still;
    for (const waiter of ready) waiter.resolve();
  }
}
