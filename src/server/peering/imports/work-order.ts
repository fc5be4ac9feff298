import type { SlicedWork } from "../../../lib/async/sliced-work.ts";
import type { Clock } from "../../../lib/clock.ts";

/** Runs sliced work in the order of the calls, so that a short message cannot overtake a long one. */
export class WorkOrder {
  readonly #clock: Clock;
  /** Resolves when all work has ended; `undefined` if it has. */
  #last: Promise<void> | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Starts the work synchronously, unless earlier work is pending. */
  async run<T>(work: SlicedWork<T>): Promise<T> {
    const outcome = this.#last?.then(() => this.#clock.slicer.run(work)) ?? this.#clock.slicer.run(work);
    if (outcome instanceof Promise) {
      const end = (): void => {
        if (this.#last === last) this.#last = undefined;
      };
      const last = outcome.then(end, end);
      this.#last = last;
    }
    return outcome;
  }
}
