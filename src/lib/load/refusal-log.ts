import type { BaseClock } from "../clock.ts";
import type { LogFields } from "../log.ts";

const intervalMs = 10_000;

/** Logs at most one refused connection per interval, with the number suppressed. Keeps no state per client. */
export class RefusalLog {
  readonly #clock: BaseClock;
  readonly #write: (fields: LogFields) => void;
  #loggedMs = Number.NEGATIVE_INFINITY;
  #suppressedCount = 0;

  constructor(clock: BaseClock, write: (fields: LogFields) => void) {
    this.#clock = clock;
    this.#write = write;
  }

  record(from: string): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#loggedMs < intervalMs) {
      this.#suppressedCount += 1;
      return;
    }

    this.#write({ from, ...(this.#suppressedCount > 0 && { suppressed: this.#suppressedCount }) });
    this.#loggedMs = nowMs;
    this.#suppressedCount = 0;
  }
}
