/** Polling for values that the cache cannot watch. */
import { backoffMs } from "../../lib/async/backoff.ts";
import { runBlockingQueries } from "../../lib/async/blocking-queries.ts";
import type { Clock } from "../../lib/clock.ts";
import type { CacheSubscription } from "../cache/cache.ts";

const backoff = { firstMs: 500, maxMs: 10_000 };

/**
 * Calls `poll` with the last value in a loop until disposed, backing off after errors. It should block until there is
 * a new value.
 */
export function polled<R>(
  clock: Clock,
  poll: (last: R | undefined, signal: AbortSignal) => Promise<R>,
  changed: () => void,
): CacheSubscription<R> {
  const ending = new AbortController();
  const { signal } = ending;
  let reply: R | undefined;
  let error: unknown;

  void runBlockingQueries({
    clock,
    signal,
    query: async () => {
      const next = await poll(reply, signal);
      if (signal.aborted) return;
      const isNew = next !== reply;
      [reply, error] = [next, undefined];
      if (isNew) changed();
    },
    failed: (reason, retry) => {
      error = reason;
      changed();
      return backoffMs(backoff, retry);
    },
  });

  return {
    get reply() {
      return reply;
    },
    get error() {
      return error;
    },
    [Symbol.dispose]: () => ending.abort(),
  };
}
