import { pause } from "../../lib/async/pause.ts";
import type { BaseClock } from "../../lib/clock.ts";

const stepCount = 10;

/**
 * Aborts its signal at a deadline or, once renewed, after a silence of the same length.
 *
 * A silence is counted in steps, each with a timer of its own. While this process is busy with the data of other sites,
 * it reads none of this site's, and however long that takes, it costs only one step.
 */
export class SiteTimeout {
  readonly #clock: BaseClock;
  readonly #timeoutMs: number;
  readonly #controller = new AbortController();
  #timer: Disposable;

  constructor(clock: BaseClock, timeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#timer = clock.after(timeoutMs, () => this.end());
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  renew(): void {
    this.#timer[Symbol.dispose]();
    if (!this.signal.aborted) this.#wait(stepCount);
  }

  /** Pauses without counting the time, and then renews. */
  async suspend(delayMs: number): Promise<void> {
    this.#timer[Symbol.dispose]();
    await pause(this.#clock, delayMs, this.signal);
    this.renew();
  }

  end(): void {
    this.#timer[Symbol.dispose]();
    this.#controller.abort();
  }

  #wait(stepsLeft: number): void {
    if (stepsLeft === 0) this.end();
    else this.#timer = this.#clock.after(this.#timeoutMs / stepCount, () => this.#wait(stepsLeft - 1));
  }
}
