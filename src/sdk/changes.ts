/** The loop behind every watch: blocking queries with a timeout, backoff and deduplication. */
import type { ReadOptions } from "../client/http/http-client.ts";
import { RequestTimeout, requestWaitMsMax } from "../client/http/request-timeout.ts";
import type { RetryPolicy } from "../client/http/retry.ts";
import { watch } from "../client/watch/watch.ts";
import { pause } from "../lib/async/pause.ts";
import { consulErrorOf, toConsulError, type Call } from "./failures.ts";
import type { FollowOptions, WatchOptions } from "./options.ts";
import { callerSignal, clock } from "./runtime.ts";

/** Result of one blocking query. */
export interface Snapshot<T> {
  readonly value: T;
  readonly index: string;
  /** Equal for snapshots that count as unchanged. */
  readonly identity: string;
}

/** Timeout of one blocking query, after which the agent counts as unreachable. */
const timeoutMs = 90_000;
/** Minimum interval of queries that return the same index. Some routes have an index, but never block. */
const unchangedIntervalMs = 1_000;

/** Yields the current value, then each changed one. Ends when the signal aborts. */
export async function* watchChanges<T>(
  { call, retry }: { readonly call: Call; readonly retry: RetryPolicy },
  read: (options: ReadOptions & { readonly signal: AbortSignal }) => Promise<Snapshot<T>>,
  options: WatchOptions,
): AsyncGenerator<T, void, void> {
  const signal = callerSignal(options);
  const restMs = options.minIntervalMs ?? options.restMs ?? 0;
  let value: T | undefined;
  let notBeforeMs = 0;
  const query = async (blocking: ReadOptions) => {
    const earlyMs = notBeforeMs - clock.monotonicMs();
    if (earlyMs > 0) await pause(clock, earlyMs, signal);
    const startMs = clock.monotonicMs();
    using deadline = new RequestTimeout(clock, signal, timeoutMs);
    const snapshot = await read({ ...blocking, waitMs: requestWaitMsMax, signal: deadline.signal });
    if (snapshot.index === blocking.index) notBeforeMs = startMs + unchangedIntervalMs;
    ({ value } = snapshot);
    return { value: snapshot.identity, index: snapshot.index };
  };
  let last: string | undefined;
  try {
    for await (const event of watch(query, { clock, signal, restMs, retry })) {
      if (event.kind === "failure") errorListenerOf(options)?.(consulErrorOf(event.error, call));
      // Blocking queries also return on unrelated changes, or immediately if the route cannot block.
      if (event.kind !== "value" || event.reading.value === last) continue;
      last = event.reading.value;
      yield value as T;
    }
  } catch (error) {
    throw toConsulError(error, call);
  }
}

export function errorListenerOf(options: FollowOptions): FollowOptions["onError"] {
  return options.onError ?? options.onTrouble;
}
