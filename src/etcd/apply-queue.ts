/**
 * Applies the entries of the log in order. An entry is applied at once, unless the time slice is exhausted.
 *
 * The log's position may therefore be ahead of the state, as Raft's commit index is.
 */
import { assert } from "../lib/assert.ts";
import { SliceBudget, type SliceBudgetDeps } from "../lib/async/slice-budget.ts";
import { PausedCommand } from "../ports/consensus.ts";
import { sliceMs } from "../lib/scheduling/time-slices.ts";

export interface ApplyQueueDeps extends Omit<SliceBudgetDeps, "sliceMs"> {
  /** Called if the state machine throws in a later slice. The node must stop. */
  failed(error: unknown): void;
}

/** The proposer of an entry. */
export interface Waiter {
  /** The command in memory, to skip decoding. */
  readonly decoded?: unknown;
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

export interface QueuedEntry {
  readonly index: number;
  /** Returns like `StateMachine.apply`. */
  apply(): unknown;
  readonly waiter?: Waiter | undefined;
}

export class ApplyQueue {
  readonly #budget: SliceBudget;
  #entries: QueuedEntry[] = [];
  /** Position in `#entries`. */
  #at = 0;
  #paused: PausedCommand | undefined;
  #appliedIndex = 0;
  #stopped: { readonly error: unknown } | undefined;

  constructor({ clock, defer, failed }: ApplyQueueDeps) {
    this.#budget = new SliceBudget({ clock, defer, sliceMs }, () => {
      try {
        if (this.backlog > 0) this.#slice();
      } catch (error) {
        failed(error);
      }
    });
  }

  /** Number of queued entries not yet applied. */
  get backlog(): number {
    return this.#entries.length - this.#at;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** Throws if the state machine does. */
  push(entry: QueuedEntry): void {
    if (this.#stopped !== undefined) entry.waiter?.reject(this.#stopped.error);
    else if (this.#entries.push(entry) === 1) this.#slice();
  }

  /** Resolves when the entries so far are applied. */
  applied(): Promise<void> {
    return this.read(() => undefined);
  }

  /** Calls `read` after the entries so far, and before any later one. */
  read<T>(read: () => T): Promise<T> {
    const index = this.#entries.at(-1)?.index ?? this.#appliedIndex;
    return new Promise((resolve, reject) => {
      const waiter = { resolve: () => resolve(Promise.try(read)), reject };
      this.push({ index, apply: () => undefined, waiter });
    });
  }

  /** Applies nothing more, and rejects all waiters. A paused command stays hidden. */
  stop(error: unknown): void {
    this.#stopped ??= { error };
    for (const { waiter } of this.#entries.splice(0).slice(this.#at)) waiter?.reject(error);
    this.#at = 0;
  }

  #slice(): void {
    try {
      this.#budget.run(this.#step);
    } catch (error) {
      this.stop(error);
      throw error;
    }
    // Releases the applied entries in linear time, also if the queue never runs empty.
    if (this.#at < this.backlog) return;
    this.#entries = this.#entries.slice(this.#at);
    this.#at = 0;
  }

  readonly #step = (): boolean => {
    this.#advance();
    return this.backlog > 0;
  };

  #advance(): void {
    const entry = this.#entries[this.#at];
    assert(entry !== undefined, "an entry is due");
    const outcome = this.#paused === undefined ? entry.apply() : this.#paused.resume();
    this.#paused = outcome instanceof PausedCommand ? outcome : undefined;
    if (this.#paused !== undefined) return;
    this.#at += 1;
    this.#appliedIndex = entry.index;
    entry.waiter?.resolve(outcome);
  }
}
