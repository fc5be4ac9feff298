import type { BaseClock } from "../../lib/clock.ts";

/** Longest wait of one request. With the agent's jitter of 1/16, it stays below the 60 s timeout of nginx. */
export const requestWaitMsMax = 50_000;

/** Abort signal for one request. Aborts with the caller's signal or on timeout. */
export class RequestTimeout implements Disposable {
  readonly signal: AbortSignal;
  readonly #clock: BaseClock;
  readonly #controller = new AbortController();
  readonly #caller: AbortSignal | undefined;
  #timer: Disposable | undefined;
  #isReleased = false;

  /** Without a timeout, only the caller's signal or `end` aborts it. */
  constructor(clock: BaseClock, caller: AbortSignal | undefined, atMostMs?: number) {
    this.#clock = clock;
    this.#caller = caller;
    this.signal = this.#controller.signal;
    caller?.addEventListener("abort", this.end);
    if (caller?.aborted === true) this.end();
    else if (atMostMs !== undefined) this.renew(atMostMs);
  }

  /** Restarts the timeout from now. */
  renew(atMostMs: number): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = this.#clock.after(atMostMs, this.end);
  }

  /** Stops the timeout without an abort, which is costly, now or on disposal. No response may be left unread. */
  release(): void {
    this.#isReleased = true;
    this.#timer?.[Symbol.dispose]();
    this.#caller?.removeEventListener("abort", this.end);
  }

  readonly end = (): void => {
    this.release();
    this.#controller.abort();
  };

  [Symbol.dispose](): void {
    if (!this.#isReleased) this.end();
  }
}
