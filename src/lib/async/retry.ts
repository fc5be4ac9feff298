import type { BaseClock } from "../clock.ts";
import { pause } from "./pause.ts";

export interface RetryPolicy {
  readonly clock: BaseClock;
  /** Ends the retries, but not the attempt in progress. */
  readonly signal?: AbortSignal | undefined;
  /** Attempts after the first. Unlimited by default. */
  readonly retries?: number | undefined;
  /** Monotonic time from which no retry begins. */
  readonly endMs?: number;
  isRetryable(error: unknown): boolean;
  /** Returns the delay before a retry; `count` starts at 0. */
  retryMs(count: number, error: unknown): number;
  /** Called before each delay. */
  onRetry?(error: unknown): void;
}

/** Runs `attempt` until it succeeds, and at least once. Rejects with the last attempt's error, also after an abort. */
export async function retry<T>(policy: RetryPolicy, attempt: () => Promise<T>): Promise<T> {
  const { clock, signal, retries = Infinity, endMs = Infinity } = policy;
  const isOver = (afterMs: number): boolean =>
    signal?.aborted === true || clock.monotonicMs() + afterMs >= endMs;
  for (let count = 0; ; count += 1) {
    try {
      return await attempt();
    } catch (error) {
      if (count >= retries || !policy.isRetryable(error)) throw error;
      const delayMs = policy.retryMs(count, error);
      if (isOver(delayMs)) throw error;
      policy.onRetry?.(error);
      await pause(clock, delayMs, signal);
      // The process may have been suspended.
      if (isOver(0)) throw error;
    }
  }
}
