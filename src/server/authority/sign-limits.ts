/**
 * Rate and concurrency limits for leaf signing. After a root rotation, every service requests a certificate at once;
 * rejected agents retry with jitter.
 */
import * as codes from "../../domain/errors/codes.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";
import type { Clock } from "../../lib/clock.ts";
import { CaError } from "./ca-store.ts";

/** Maximum time a request waits for a slot. */
const waitMsMax = 500;

export interface SignRates {
  /** Certificates per second. 0 disables it, and `csrMaxConcurrent` applies instead. */
  readonly csrMaxPerSecond: number;
  /** Concurrent signings; 0 is unlimited. */
  readonly csrMaxConcurrent: number;
}

export class SignLimits {
  readonly #clock: Clock;
  /** Monotonic time of the next free slot. */
  #nextMs = 0;
  readonly #slots = new Semaphore(0);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs `work` within the limits. Rejects with `CaError` if the wait would be too long. */
  async run<T>({ csrMaxPerSecond, csrMaxConcurrent }: SignRates, work: () => Promise<T>): Promise<T> {
    if (csrMaxPerSecond > 0) {
      await this.#waitForRate(1000 / csrMaxPerSecond);
      return work();
    }
    if (csrMaxConcurrent <= 0) return work();
    this.#slots.limit = csrMaxConcurrent;
    return this.#slots.run(work, {
      clock: this.#clock,
      waitMsMax,
      error: () => new CaError(codes.signRate.text),
    });
  }

  #waitForRate(everyMs: number): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    const atMs = Math.max(nowMs, this.#nextMs);
    if (atMs - nowMs > waitMsMax) return Promise.reject(new CaError(codes.signRate.text));
    this.#nextMs = atMs + everyMs;
    if (atMs === nowMs) return Promise.resolve();
    return new Promise((resolve) => void this.#clock.after(atMs - nowMs, resolve));
  }
}
