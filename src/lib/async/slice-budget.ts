/**
 * Time slices for a task that normally runs synchronously, such as applying the log.
 *
 * The time adds up across calls. Several short calls in one turn of the event loop therefore hold it no longer than one
 * long call does. While the task has a backlog, a slice is as long as the other work between two slices, which gives
 * the task half of the time.
 */
import type { BaseClock } from "../clock.ts";
import { Stretch } from "../scheduling/stretch.ts";

export interface SliceBudgetDeps {
  readonly clock: BaseClock;
  /** Runs a callback after pending I/O. */
  readonly defer: (run: () => void) => void;
  readonly sliceMs: number;
}

/** Keeps the heartbeats going, whatever else holds the thread. */
const stretchedMsMax = 50;

export class SliceBudget {
  readonly #deps: SliceBudgetDeps;
  readonly #renewed: () => void;
  #spentMs = 0;
  readonly #stretch = new Stretch();
  #stretchedMs = 0;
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
      this.#isExhausted = this.#spentMs >= Math.max(sliceMs, this.#stretchedMs);
    }
    if (!this.#isExhausted) return;
    const endMs = startMs + this.#spentMs;
    defer(() => {
      this.#stretchedMs = Math.min(this.#stretch.after(clock.monotonicMs() - endMs), stretchedMsMax);
      this.#spentMs = 0;
      this.#isExhausted = false;
      this.#renewed();
    });
  }
}
