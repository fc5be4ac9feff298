/**
 * A token bucket rate limiter: tokens refill at a steady rate, up to the burst size.
 *
 * Source: golang.org/x/time/rate, which Consul uses for RPC limits.
 */

export interface BucketOptions {
  /** Tokens per second; `undefined`: no limit. */
  readonly rate: number | undefined;
  /** Bucket capacity and initial number of tokens. */
  readonly burst: number;
}

export class TokenBucket {
  #options: BucketOptions;
  #tokens: number;
  #atMs: number | undefined;

  constructor(options: BucketOptions) {
    this.#options = options;
    this.#tokens = options.burst;
  }

  /** Changes the limits. Existing tokens are kept, up to the new burst. A bucket that had no limit starts full. */
  configure(options: BucketOptions): void {
    this.#tokens = this.#options.rate === undefined ? options.burst : Math.min(this.#tokens, options.burst);
    this.#options = options;
  }

  /** Takes a token and returns false if none is left. `nowMs` is monotonic. */
  take(nowMs: number): boolean {
    if (this.#options.rate === undefined) return true;
    this.#refill(nowMs, this.#options.rate);
    if (this.#tokens < 1) return false;
    this.#tokens -= 1;
    return true;
  }

  /** Takes a token even if none is left, and returns the milliseconds to wait for it. */
  reserve(nowMs: number): number {
    const { rate } = this.#options;
    if (rate === undefined) return 0;
    this.#refill(nowMs, rate);
    this.#tokens -= 1;
    return this.#tokens >= 0 ? 0 : (-this.#tokens / rate) * 1000;
  }

  #refill(nowMs: number, rate: number): void {
    const gathered = ((nowMs - (this.#atMs ?? nowMs)) / 1000) * rate;
    this.#atMs = nowMs;
    this.#tokens = Math.min(this.#options.burst, this.#tokens + Math.max(0, gathered));
  }
}
