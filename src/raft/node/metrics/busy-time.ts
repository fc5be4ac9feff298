import type { BaseClock } from "../../../lib/clock.ts";

/** Sums the time in which at least one piece of work is in progress. */
export class BusyTime {
  readonly #clock: BaseClock;
  #runningCount = 0;
  #sinceMs = 0;
  #busyMs = 0;

  constructor(clock: BaseClock) {
    this.#clock = clock;
  }

  begin(): void {
    this.#runningCount += 1;
    if (this.#runningCount === 1) this.#sinceMs = this.#clock.monotonicMs();
  }

  end(): void {
    this.#runningCount -= 1;
    if (this.#runningCount === 0) this.#busyMs += this.#clock.monotonicMs() - this.#sinceMs;
  }

  /** Returns the time since the last call, including that of unfinished work. */
  takeMs(nowMs: number): number {
    const busyMs = this.#busyMs + (this.#runningCount > 0 ? nowMs - this.#sinceMs : 0);
    this.#busyMs = 0;
    this.#sinceMs = nowMs;
    return busyMs;
  }
}
