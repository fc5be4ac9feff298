/** Retries of HTTP requests that a service throttled or could not serve, with jittered exponential backoff. */
import { backoffMs, equalJitter, type BackoffPolicy } from "./async/backoff.ts";
import type { BaseClock } from "./clock.ts";
import { retry } from "./async/retry.ts";
import { parseRetryAfterMs } from "./retry-after.ts";
import type { Rng } from "./rng.ts";

/** Time and randomness for backoff. */
export interface Sleeper {
  readonly clock: BaseClock;
  readonly rng: Pick<Rng, "below">;
  /** Ends the retries. */
  readonly signal?: AbortSignal;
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

const transient = new Error("transient reply");

/**
 * Sends until the reply is not transient, and returns the last reply. Adds `Retry-After` to the backoff,
 * and gives up immediately if `Retry-After` exceeds `maxMs`. A rejection of `send` is not retried.
 */
export function withRetries<Reply extends HttpReply>(
  send: () => Promise<Reply>,
  policy: RetryPolicy,
  { clock, rng, signal }: Sleeper,
): Promise<Reply> {
  const jitter = equalJitter((limit) => rng.below(limit));
  let reply: Reply;
  let demandedMs = 0;
  const isRetryable = (error: unknown): boolean => error === transient;
  const retryMs = (count: number): number => demandedMs + backoffMs(policy, count, jitter);
  return retry({ clock, signal, retries: policy.retriesMax, isRetryable, retryMs }, async () => {
    reply = await send();
    demandedMs = parseRetryAfterMs(reply.headers["retry-after"] ?? "", clock.wallMs());
    if (policy.isTransient(reply) && demandedMs <= policy.maxMs) throw transient;
    return reply;
  }).catch((error: unknown) => {
    if (error !== transient) throw error;
    return reply;
  });
}
