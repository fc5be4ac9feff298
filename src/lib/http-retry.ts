/** Retries of HTTP requests that a service throttled or could not serve, with jittered exponential backoff. */
import { backoffMs, equalJitter, type BackoffPolicy } from "./async/backoff.ts";
import type { BaseClock } from "./clock.ts";
import { pause } from "./async/pause.ts";
import type { Rng } from "./rng.ts";

/** Time and randomness for backoff. */
export interface Sleeper {
  /** Resolves with `false` if the wait was cancelled. */
  sleep(delayMs: number): Promise<boolean>;
  readonly rng: Pick<Rng, "below">;
}

/** Returns a sleeper whose waits `signal` cancels. */
export function sleeperOf(clock: BaseClock, rng: Sleeper["rng"], signal: AbortSignal): Sleeper {
  return {
    rng,
    sleep: async (delayMs) => {
      await pause(clock, delayMs, signal);
      return !signal.aborted;
    },
  };
}

export interface HttpReply {
  readonly status: number;
  readonly body: string;
  /** Names are lower case. */
  readonly headers: Readonly<Record<string, string>>;
}

export interface RetryPolicy extends BackoffPolicy {
  readonly retriesMax: number;
  isTransient(reply: HttpReply): boolean;
}

/**
 * Sends until the reply is not transient, and returns the last reply. Adds `Retry-After` (in seconds) to the backoff,
 * and gives up immediately if `Retry-After` exceeds `maxMs`. A rejection of `send` is not retried.
 */
export async function withRetries<Reply extends HttpReply>(
  send: () => Promise<Reply>,
  policy: RetryPolicy,
  sleeper: Sleeper,
): Promise<Reply> {
  const jitter = equalJitter((limit) => sleeper.rng.below(limit));
  for (let retry = 0; ; retry += 1) {
    const reply = await send();
    if (retry === policy.retriesMax || !policy.isTransient(reply)) return reply;
    const retryAfter = reply.headers["retry-after"] ?? "";
    const demandedMs = /^\d+$/u.test(retryAfter) ? Number(retryAfter) * 1_000 : 0;
    if (demandedMs > policy.maxMs) return reply;
    if (!(await sleeper.sleep(demandedMs + backoffMs(policy, retry, jitter)))) return reply;
  }
}
