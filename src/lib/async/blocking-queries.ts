/** The client side of blocking queries: repeats a query, rests between results, and backs off after failures. */
import type { BaseClock } from "../clock.ts";
import { pause } from "./pause.ts";

export interface QueryLoop<Result> {
  readonly clock: BaseClock;
  /** Aborting ends the loop. The outcome of the query in flight is dropped. */
  readonly signal: AbortSignal;
  /** Sends one query, which blocks on `last`. There is none at first, and none after a failure. */
  query(last: Result | undefined): Promise<Result>;
  /** Returns the delay before a retry; `retry` counts from 0 since the last success. Throwing ends the loop. */
  failed(error: unknown, retry: number): number;
  /** Returns the delay after a result, which bounds the query rate. `undefined` sets no timer. */
  restMs?(result: Result): number | undefined;
  /** Replaces the timer of a delay. Must resolve when `signal` aborts. Resolving with "reset" resets `retry`. */
  wait?(delayMs: number, hasFailed: boolean): Promise<"reset" | void>;
}

export type QueryOutcome<Result> =
  | { readonly kind: "result"; readonly result: Result }
  | { readonly kind: "failure"; readonly error: unknown; readonly retryMs: number };

/** Yields the outcome of each query. The delay before the next one begins when the consumer has handled it. */
export async function* blockingQueries<Result>(
  loop: QueryLoop<Result>,
): AsyncGenerator<QueryOutcome<Result>> {
  const { clock, signal } = loop;
  let last: Result | undefined;
  let retry = 0;

  while (!signal.aborted) {
    let outcome: QueryOutcome<Result>;
    try {
      last = await loop.query(last);
      if (signal.aborted) return;
      retry = 0;
      outcome = { kind: "result", result: last };
    } catch (error) {
      if (signal.aborted) return;
      last = undefined;
      outcome = { kind: "failure", error, retryMs: loop.failed(error, retry) };
      retry += 1;
    }
    yield outcome;

    const delayMs = outcome.kind === "failure" ? outcome.retryMs : loop.restMs?.(outcome.result);
    if (delayMs === undefined) continue;
    if (loop.wait === undefined) await pause(clock, delayMs, signal);
    else if ((await loop.wait(delayMs, outcome.kind === "failure")) === "reset") retry = 0;
  }
}

/** Runs a loop whose `query` and `failed` handle the outcomes. Rejects only if `failed` throws. */
export async function runBlockingQueries<Result>(loop: QueryLoop<Result>): Promise<void> {
  for await (const outcome of blockingQueries(loop)) void outcome;
}

/**
 * Returns the index that the next query blocks on. One that went backwards belongs to a restored snapshot, and gives 0:
 * that query must not block. Source: Consul's documentation, "Blocking queries".
 */
export function nextIndex<Index extends number | bigint>(sent: Index, received: Index): Index | 0 {
  return received < sent ? 0 : received;
}
