/**
 * Keeps the timeout of a shortened blocking query from ending its caller's longer wait.
 *
 * Each hop derives its timeout from the request's wait, so it gives up on a frozen server within seconds.
 */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { retry } from "../../lib/async/retry.ts";
import type { Clock } from "../../lib/clock.ts";

const retryMs = 100;

interface CallerWait {
  readonly clock: Clock;
  /** Monotonic time at which the caller's own wait ends. */
  readonly endMs: number;
}

/** Matches the timeout of an RPC, on this hop or a later one. */
export function isRpcTimeout(error: unknown): boolean {
  return hasCode(error, codes.deadlineReached);
}

/** Repeats `send` after each timeout while the caller waits. Otherwise rejects as `send` does. */
export function sendShortened<R>({ clock, endMs }: CallerWait, send: () => Promise<R>): Promise<R> {
  return retry({ clock, endMs, isRetryable: isRpcTimeout, retryMs: () => retryMs }, send);
}
