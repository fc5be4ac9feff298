/** Exponential backoff: a delay that doubles with each retry up to a limit, with optional jitter. */

export interface BackoffPolicy {
  readonly firstMs: number;
  /** Limit of the delay before jitter. `Infinity` where the number of retries is bounded instead. */
  readonly maxMs: number;
}

/** Returns a uniform integer below `limit`, as `Rng.below` does. */
type Random = (limit: number) => number;

/** Randomizes a delay, so that callers that failed together do not retry together. */
export type Jitter = (delayMs: number) => number;

/** Lengthens the delay by up to its own length. */
export function addedJitter(random: Random): Jitter {
  return (delayMs) => delayMs + random(delayMs);
}

/** Picks from the upper half of the delay. */
export function equalJitter(random: Random): Jitter {
  return (delayMs) => Math.floor(delayMs / 2) + random(Math.floor(delayMs / 2));
}

/** Picks from 1 ms up to the delay. */
export function fullJitter(random: Random): Jitter {
  return (delayMs) => 1 + random(Math.max(1, Math.floor(delayMs)));
}

/** Returns the delay before a retry; `retry` counts from 0. */
export function backoffMs({ firstMs, maxMs }: BackoffPolicy, retry: number, jitter?: Jitter): number {
  const delayMs = Math.min(maxMs, firstMs * 2 ** retry);
  return jitter === undefined ? delayMs : jitter(delayMs);
}

/** Counts consecutive failures for `backoffMs`. */
export class Backoff {
  readonly #policy: BackoffPolicy;
  readonly #jitter: Jitter | undefined;
  #failureCount = 0;

  constructor(policy: BackoffPolicy, jitter?: Jitter) {
    this.#policy = policy;
    this.#jitter = jitter;
  }

  /** Counts a failure, and returns the delay before the retry. */
  nextMs(): number {
    this.#failureCount += 1;
    return backoffMs(this.#policy, this.#failureCount - 1, this.#jitter);
  }

  reset(): void {
    this.#failureCount = 0;
  }
}
