/** Longest delay of `setTimeout`, about 25 days. Runtimes and browsers fire at once for a longer one. */
export const timerMsMax: number = 2 ** 31 - 1;

/** The timer functions of a global object. A handle is a number in browsers and in older versions of Deno. */
export interface TimerHost {
  setTimeout(fn: () => void, delayMs: number): unknown;
  clearTimeout(handle: unknown): void;
  readonly Deno?: { refTimer(handle: number): void; unrefTimer(handle: number): void };
}

/** Runs a function once after any delay, including `Infinity`. Disposing cancels. */
export class Timer implements Disposable {
  readonly #host: TimerHost;
  #handle: unknown;
  #isDetached = false;

  constructor(host: TimerHost, delayMs: number, fn: () => void) {
    this.#host = host;
    // `setTimeout` drops a fraction, and would fire before the deadline.
    this.#schedule(Math.max(0, Math.ceil(delayMs)), fn);
  }

  /** A detached timer does not keep the process alive. */
  setDetached(isDetached: boolean): this {
    this.#isDetached = isDetached;

    const method = isDetached ? "unref" : "ref";
    if (typeof this.#handle === "number") this.#host.Deno?.[`${method}Timer`](this.#handle);
    else (this.#handle as { ref?(): void; unref?(): void })[method]?.();
    return this;
  }

  [Symbol.dispose](): void {
    this.#host.clearTimeout(this.#handle);
  }

  #schedule(leftMs: number, fn: () => void): void {
    const next = leftMs > timerMsMax ? () => this.#schedule(leftMs - timerMsMax, fn) : fn;
    this.#handle = this.#host.setTimeout(next, Math.min(leftMs, timerMsMax));
    if (this.#isDetached) this.setDetached(true);
  }
}
