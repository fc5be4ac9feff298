/**
 * Time slices for a task that normally runs synchronously, such as applying the log.
 *
 * The time adds up across calls. Several short calls in one turn of the event loop therefore hold it no longer than one
 * long call does.
 */
import type { BaseClock } from "../clock.ts";

export interface SliceBudgetDeps {
  readonly clock: BaseClock;
  /** Runs a callback after pending I/O. */
  readonly defer: (run: () => void) => void;
  readonly sliceMs: number;
}

export class SliceBudget {
  readonly #deps: SliceBudgetDeps;
  readonly #renewed: () => void;
  #spentMs = 0;
  #isExhausted = false;

  /** `renewed` is called when a new slice begins after an exhausted one. */
  constructor(deps: SliceBudgetDeps, renewed: () => void) {
    this.#deps = deps;
    this.#renewed = renewed;
  }

  /** Repeats `step` until it returns false or the slice ends. Does nothing between two slices. */
  run(step: () => boolean): void {
    if (this.#isExhausted) return;
    const { clock, defer, sliceMs } = this.#deps;
    const startMs = clock.monotonicMs() - this.#spentMs;
    for (let hasMore = true; hasMore && !this.#isExhausted;) {
      hasMore = step();
      this.#spentMs = clock.monotonicMs() - startMs;
      this.#isExhausted = this.#spentMs >= sliceMs;
    }
    if (!this.#isExhausted) return;
    defer(() => {
      this.#spentMs = 0;
      this.#isExhausted = false;
      this.#renewed();
    });
  }
}
