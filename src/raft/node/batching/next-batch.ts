/**
 * Collects a leader's proposals until they are as many as the entries that await the quorum.
 *
 * Each batch costs every server a message and a synced write, so batches should grow with the load. Nagle's algorithm
 * (RFC 896) would wait for all acknowledgements, and double the latency of two writers. Here, two never wait.
 */
import type { BaseClock } from "../../../lib/clock.ts";
import type { Input } from "../../core/effects.ts";

/** Keeps the pipeline filled if the quorum is distant or slow. */
export const holdMsMax = 5;

export class NextBatch {
  readonly #clock: BaseClock;
  readonly #submit: (proposal: Input) => void;
  #held: Input[] = [];
  #timer: Disposable | undefined;

  constructor(clock: BaseClock, submit: (proposal: Input) => void) {
    this.#clock = clock;
    this.#submit = submit;
  }

  add(proposal: Input, uncommittedCount: number): void {
    this.#held.push(proposal);
    if (this.#held.length >= uncommittedCount) this.release();
    else this.#timer ??= this.#clock.after(holdMsMax, () => this.release());
  }

  /** Call it after each step. */
  releaseIfDue(uncommittedCount: number): void {
    if (this.#held.length >= uncommittedCount) this.release();
  }

  /** Submits the held proposals in their order. */
  release(): void {
    if (this.#held.length === 0) return;
    const held = this.#held;
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
    this.#held = [];
    for (const proposal of held) this.#submit(proposal);
  }
}
