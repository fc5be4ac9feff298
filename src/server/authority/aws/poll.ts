/** Repeats a request while AWS Private CA reports unfinished work. Source: the errors in its API reference. */
import { backoffMs } from "../../../lib/async/backoff.ts";
import { retry } from "../../../lib/async/retry.ts";
import type { Clock } from "../../../lib/clock.ts";
import { messageOf } from "../../../lib/errors.ts";
import { CaError } from "../ca-store.ts";
import { AwsError } from "./client.ts";

const backoff = { firstMs: 100, maxMs: 5_000 };
/** No request begins after this time. */
const timeoutMs = 120_000;
const inProgressCodes: readonly string[] = ["RequestInProgressException", "ConcurrentModificationException"];

export interface PollDeps {
  readonly clock: Clock;
  /** Ends the retries. The first attempt is always made. */
  readonly signal: AbortSignal;
}

class PendingError extends CaError {}

/**
 * Calls `send` until it returns a value, also through throttling and work in progress. Rejects with a `CaError` that
 * names `subject` after the timeout or an abort.
 */
export async function poll<Value>(
  { clock, signal }: PollDeps,
  subject: string,
  send: () => Promise<Value | undefined>,
): Promise<Value> {
  const endMs = clock.monotonicMs() + timeoutMs;
  const retryMs = (count: number): number => backoffMs(backoff, count);
  const attempt = async (): Promise<Value> => {
    const value = await send();
    if (value === undefined) throw new PendingError("AWS Private CA has not finished");
    return value;
  };

  try {
    return await retry({ clock, signal, endMs, isRetryable: isPending, retryMs }, attempt);
  } catch (cause) {
    if (!isPending(cause)) throw cause;
    throw new CaError(`gave up waiting for ${subject}: ${messageOf(cause)}`, { cause });
  }
}

function isPending(error: unknown): boolean {
  if (error instanceof AwsError) return error.isThrottling || inProgressCodes.includes(error.kind);
  return error instanceof PendingError;
}
