/** Polls for the results that AWS Private CA produces asynchronously. */
import { backoffMs } from "../../../lib/async/backoff.ts";
import { pause } from "../../../lib/async/pause.ts";
import { retry } from "../../../lib/async/retry.ts";
import type { Clock } from "../../../lib/clock.ts";
import { CaError } from "../ca-store.ts";
import { AwsError } from "./client.ts";

const backoff = { firstMs: 100, maxMs: 5_000 };
/** No request begins after this time. */
const timeoutMs = 120_000;

export interface PollDeps {
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

class PendingError extends CaError {}

/**
 * Calls `read` until it returns a value, also through throttling. Rejects with a `CaError` that names `subject` after
 * the timeout or an abort.
 */
export async function poll<Value>(
  { clock, signal }: PollDeps,
  subject: string,
  read: () => Promise<Value | undefined>,
): Promise<Value> {
  const endMs = clock.monotonicMs() + timeoutMs;
  const retryMs = (count: number): number => backoffMs(backoff, count + 1);
  const attempt = async (): Promise<Value> => {
    const value = signal.aborted ? undefined : await read();
    if (value === undefined) throw new PendingError(`${subject} is not ready`);
    return value;
  };

  // The work has only just begun, so an immediate request would be wasted.
  await pause(clock, backoff.firstMs, signal);
  try {
    return await retry({ clock, signal, endMs, isRetryable: isPending, retryMs }, attempt);
  } catch (error) {
    throw isPending(error) ? new CaError(`gave up waiting for ${subject}`, { cause: error }) : error;
  }
}

function isPending(error: unknown): boolean {
  if (error instanceof AwsError) return error.isThrottling || error.kind === "RequestInProgressException";
  return error instanceof PendingError;
}
