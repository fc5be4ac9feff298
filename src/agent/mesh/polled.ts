/** Polling for values that the cache cannot watch. */
import type { Clock } from "../../lib/clock.ts";
import { pause } from "../../lib/async/pause.ts";
import type { CacheSubscription } from "../cache/cache.ts";

const retryMs = { first: 500, most: 10_000 } as const;

/**
 * Calls `poll` with the last value in a loop until disposed, backing off after errors. `poll` should block until there is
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
  const run = async (): Promise<void> => {
    for (let failures = 0; !signal.aborted;) {
      try {
        const next = await poll(reply, signal);
        if (signal.aborted) return;
        const isNew = next !== reply;
        [reply, error, failures] = [next, undefined, 0];
        if (isNew) changed();
      } catch (reason) {
        if (signal.aborted) return;
        error = reason;
        changed();
        await pause(clock, Math.min(retryMs.most, retryMs.first * 2 ** failures), signal);
        failures += 1;
      }
    }
  };
  void run();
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
