/**
 * Group commit: writes that arrive during a commit are batched into the next one.
 *
 *     push ─▶ waiting ──(one commit at a time)──▶ store ─▶ onWritten(newest token) ─▶ held actions
 *
 * A commit that fails on a full disk is retried until it succeeds. A stalled commit is reported.
 */
import type { Clock } from "../../lib/clock.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import type { LogIndex } from "../../domain/log-index.ts";
import type { LogWrite } from "../core/effects.ts";
import type { LogCommit, LogStore } from "./log-store.ts";
import type { RaftMeter } from "./metrics/raft-meter.ts";

/** A longer append is committed in parts, since the store copies a commit several times without a break. */
const appendBytesMax = 4 * 1024 * 1024;

const diskFullRetryMs = 500;

/** A write that takes this long counts as stalled. */
const hungMs = 5_000;
/** Grace period for processing a pending completion before a stall is reported. */
const readMs = 20;

const ignore = (): void => undefined;

export interface CommitEvents {
  /** All writes through `token` are durable. */
  written(token: number): void;
  /** The disk is full, or has space again if `error` is undefined. */
  full(error: Error | undefined): void;
  /** A write has stalled, or has completed if `hangs` is false. */
  hangs(hangs: boolean): void;
  /** The store has failed permanently. */
  failed(error: unknown): void;
}

export interface CommitQueueDeps {
  readonly store: LogStore;
  readonly clock: Clock;
  /** See `LogCommit`. */
  readonly mayBlock: () => boolean;
  readonly meter?: RaftMeter;
}

export class CommitQueue {
  readonly #store: LogStore;
  readonly #clock: Clock;
  readonly #meter: RaftMeter | undefined;
  readonly #events: CommitEvents;
  readonly #mayHoldUp: () => boolean;
  /** Start time of the commit in progress. */
  #commitStartedMs: number | undefined;
  #isHung = false;
  #watch: Disposable | undefined;
  #waiting: LogWrite[] = [];
  #held: { readonly token: number; readonly run: () => void; readonly drop: () => void }[] = [];
  #issued = 0;
  #durable = 0;
  #compactThrough = 0;
  #running: Promise<void> = Promise.resolve();
  #isRunning = false;
  #isStopped = false;
  /** Interrupts the retry delay. */
  #wake: () => void = ignore;

  constructor({ store, clock, mayBlock: mayHoldUp, meter }: CommitQueueDeps, events: CommitEvents) {
    this.#store = store;
    this.#clock = clock;
    this.#mayHoldUp = mayHoldUp;
    this.#events = events;
    this.#meter = meter;
  }

  /** True while a commit is in progress. */
  get isRunning(): boolean {
    return this.#isRunning;
  }

  /** Queues a write. `start` begins the commit. */
  push(write: LogWrite): void {
    this.#waiting.push(write);
    this.#issued = write.token;
  }

  /** Schedules a compaction, after the writes issued so far. It takes one commit, since each starts a checkpoint. */
  compact(through: LogIndex): void {
    if (through > this.#compactThrough) this.#compactThrough = through;
  }

  /**
   * Calls `run` once all writes pushed so far are durable, synchronously if they are. Calls `drop` if stopped first.
   */
  afterWrites(run: () => void, drop: () => void = ignore): void {
    if (this.#durable >= this.#issued) run();
    else if (this.#isStopped) drop();
    else this.#held.push({ token: this.#issued, run, drop });
  }

  /** Starts a commit unless one is in progress. */
  start(): void {
    if (this.#isRunning || this.#isStopped || !this.#hasWork()) return;
    this.#isRunning = true;
    this.#running = this.#run().catch((error: unknown) => {
      this.#halt();
      this.#events.failed(error);
    });
  }

  /** Stops the queue and waits for the commit in progress. */
  async stop(): Promise<void> {
    this.#halt();
    await this.#running;
  }

  #halt(): void {
    this.#isStopped = true;
    this.#wake();
    this.#watch?.[Symbol.dispose]();
    for (const held of this.#held.splice(0)) held.drop();
  }

  #hasWork(): boolean {
    return this.#waiting.length > 0 || this.#compactThrough >= this.#store.firstIndex;
  }

  async #run(): Promise<void> {
    while (!this.#isStopped && this.#hasWork()) {
      const writes = this.#takeWrites();
      const newest = writes.at(-1)?.token ?? 0;
      const commit: LogCommit = {
        changes: writes,
        compactThrough: this.#waiting.length === 0 ? this.#nextCompaction() : undefined,
        mayBlock: this.#mayHoldUp(),
      };
      try {
        await this.#commitWatched(commit);
      } catch (error) {
        if (!(await this.#retryWhileFull(commit, error))) return;
      }

      if (newest <= this.#durable) continue;
      this.#durable = newest;
      this.#release();
      this.#events.written(newest);
    }

    // Clear the flag synchronously. A write pushed before the promise settles would otherwise never start.
    this.#isRunning = false;
  }

  /** Takes the waiting writes through the first part of a long append. That part completes only the write before it. */
  #takeWrites(): readonly LogWrite[] {
    const writes = this.#waiting;
    this.#waiting = [];
    for (const write of writes) {
      const count = firstPartLength(write);
      if (count === write.entries.length) continue;
      const at = writes.indexOf(write);
      this.#waiting = [{ ...write, entries: write.entries.slice(count) }, ...writes.slice(at + 1)];
      return [
        ...writes.slice(0, at),
        { ...write, token: write.token - 1, entries: write.entries.slice(0, count) },
      ];
    }
    return writes;
  }

  async #commitWatched(commit: LogCommit): Promise<void> {
    this.#commitStartedMs = this.#clock.monotonicMs();
    // One timer covers many commits, because most finish long before it fires.
    this.#watch ??= this.#clock.after(hungMs, () => this.#checkStall());
    this.#meter?.main.begin();
    try {
      await this.#store.commit(commit);
      this.#meter?.stored(commit, this.#commitStartedMs);
    } finally {
      this.#meter?.main.end();
      this.#commitStartedMs = undefined;
      if (this.#isHung && !this.#isStopped) this.#events.hangs(false);
      this.#isHung = false;
    }
  }

  #checkStall(): void {
    this.#watch = undefined;
    if (this.#commitStartedMs === undefined || this.#isHung || this.#isStopped) return;

    const leftMs = this.#commitStartedMs + hungMs - this.#clock.monotonicMs();
    if (leftMs > 0) {
      this.#watch = this.#clock.after(leftMs, () => this.#checkStall());
      return;
    }

    const givenMs = this.#commitStartedMs;
    // On a loaded machine the completion may already be waiting in the event queue.
    this.#watch = this.#clock.after(readMs, () => {
      this.#watch = undefined;
      if (this.#commitStartedMs !== givenMs) return this.#checkStall();
      this.#isHung = true;
      this.#events.hangs(true);
    });
  }

  /** Retries until the disk has space. Returns false if the queue stops first. Rejects on any other error. */
  async #retryWhileFull(commit: LogCommit, failure: unknown): Promise<boolean> {
    if (!isFullDisk(failure)) throw failure;
    this.#events.full(failure);
    for (;;) {
      await this.#pause();
      if (this.#isStopped) return false;
      try {
        await this.#commitWatched(commit);
        this.#events.full(undefined);
        return true;
      } catch (error) {
        if (!isFullDisk(error)) throw error;
      }
    }
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isStopped) return resolve();
      const timer = this.#clock.after(diskFullRetryMs, resolve);
      this.#wake = () => {
        timer[Symbol.dispose]();
        resolve();
      };
    });
  }

  /** Returns the next compaction target, limited by the store's last index. */
  #nextCompaction(): LogIndex | undefined {
    const { firstIndex, lastIndex } = this.#store;
    const through = Math.min(this.#compactThrough, lastIndex);
    if (through >= firstIndex) return through as LogIndex;
    // Compaction is complete.
    this.#compactThrough = 0;
    return undefined;
  }

  #release(): void {
    while ((this.#held[0]?.token ?? Infinity) <= this.#durable) this.#held.shift()?.run();
  }
}

/** Only a plain append is divided: each prefix of it is a valid log, whereas other changes must be atomic. */
function firstPartLength({ hardState, restartAfter, truncateFrom, entries }: LogWrite): number {
  if (hardState !== undefined || restartAfter !== undefined || truncateFrom !== undefined) {
    return entries.length;
  }
  let count = 0;
  for (let bytes = 0; count < entries.length && bytes < appendBytesMax; count += 1) {
    bytes += entries[count]?.data.length ?? 0;
  }
  return count;
}

function isFullDisk(error: unknown): error is StorageError {
  return error instanceof StorageError && error.reason === "full";
}
