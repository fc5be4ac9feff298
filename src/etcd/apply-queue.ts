/**
 * Applies the entries of the log in order. An entry is applied at once, unless a long command has paused before it.
 *
 * The log's position may therefore be ahead of the state, as Raft's commit index is.
 */
import { assert } from "../lib/assert.ts";
import type { Clock } from "../lib/clock.ts";
import { PausedCommand } from "../ports/consensus.ts";

/** As in the Raft engine. */
const sliceMs = 8;

export interface ApplyQueueDeps {
  readonly clock: Clock;
  /** Runs a callback after pending I/O. */
  defer(run: () => void): void;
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
  readonly #deps: ApplyQueueDeps;
  #entries: QueuedEntry[] = [];
  /** Position in `#entries`. */
  #at = 0;
  #paused: PausedCommand | undefined;
  #appliedIndex = 0;
  #stopped: { readonly error: unknown } | undefined;

  constructor(deps: ApplyQueueDeps) {
    this.#deps = deps;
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
    const { clock, defer, failed } = this.#deps;
    const endMs = clock.monotonicMs() + sliceMs;
    try {
      do this.#advance();
      while (this.#at < this.#entries.length && clock.monotonicMs() < endMs);
    } catch (error) {
      this.stop(error);
      throw error;
    }
    if (this.#at >= this.#entries.length) {
      this.#entries = [];
      this.#at = 0;
      return;
    }
    defer(() => {
      try {
        if (this.#stopped === undefined) this.#slice();
      } catch (error) {
        failed(error);
      }
    });
  }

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
