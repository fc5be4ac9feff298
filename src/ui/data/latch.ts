import type { BaseClock } from "../../lib/clock.ts";

/** Auto-reset event. Any number of `set` calls wake the waiter once. */
export class Latch {
  readonly #clock: BaseClock;
  #isSet = false;
  #wake: (() => void) | undefined;

  constructor(clock: BaseClock) {
    this.#clock = clock;
  }

  set(): void {
    this.#isSet = true;
    this.#wake?.();
  }

  /** Resolves and resets when the latch is set, after `atMostMs`, or on abort. Supports one waiter at a time. */
  async wait(signal: AbortSignal, atMostMs?: number): Promise<void> {
    if (!this.#isSet && !signal.aborted) {
      await new Promise<void>((resolve) => {
        const end = (): void => {
          timer?.[Symbol.dispose]();
          signal.removeEventListener("abort", end);
          resolve();
        };
        const timer = atMostMs === undefined ? undefined : this.#clock.after(atMostMs, end);
        signal.addEventListener("abort", end);
        this.#wake = end;
      });
      this.#wake = undefined;
    }
    this.#isSet = false;
  }
}
