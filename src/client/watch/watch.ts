/**
 * Watches a value with blocking queries.
 *
 *     for await (const event of watch((options) => kvRead(client, "color", options), { clock, signal })) …
 *
 * Index handling follows Consul's documentation: an index that goes backwards resets the watch.
 */
import { must } from "../../lib/assert.ts";
import { blockingQueries, nextIndex } from "../../lib/async/blocking-queries.ts";
import type { BaseClock } from "../../lib/clock.ts";
import type { Reading, ReadOptions } from "../http/http-client.ts";
import { Retry, type WatchRetry, type TransientFailure } from "../http/retry.ts";

export interface WatchOptions {
  readonly clock: BaseClock;
  /** Aborting ends the watch. */
  readonly signal: AbortSignal;
  /** Minimum interval between values; defaults to 0. */
  readonly restMs?: number;
  /** Poll interval for endpoints without blocking queries; defaults to 5 s. */
  readonly pollIntervalMs?: number;
  readonly retry?: WatchRetry;
}

export type WatchEvent<T> =
  | { readonly kind: "value"; readonly reading: Reading<T> }
  /** The value is unchanged. */
  | { readonly kind: "same" }
  | TransientFailure;

export const pollMs = 5_000;

/** Reads immediately, then on every change. Rejects with `read`'s error if it is not retryable. */
export async function* watch<T>(
  read: (options: ReadOptions) => Promise<Reading<T>>,
  { clock, signal, restMs = 0, pollIntervalMs = pollMs, retry = new Retry() }: WatchOptions,
): AsyncGenerator<WatchEvent<T>> {
  let failure: TransientFailure | undefined;
  const outcomes = blockingQueries<{ reading: Reading<T>; isSame: boolean; index: string }>({
    clock,
    signal,
    query: async (last) => {
      const index = last?.index ?? "0";
      const reading = await read({ signal, ...(index === "0" ? {} : { index }) });
      retry.succeeded();
      // A restored snapshot may have other content at the same index.
      const isSame =
        index !== "0" && reading.index === index && textOf(reading.value) === textOf(last?.reading.value);
      return { reading, isSame, index: String(nextIndex(BigInt(index), BigInt(reading.index))) };
    },
    failed: (error) => (failure = retry.recordFailure(error)).retryMs,
    restMs: ({ reading }) => (reading.index === "0" ? pollIntervalMs : restMs),
  });

  for await (const outcome of outcomes) {
    if (outcome.kind === "failure") yield must(failure, "a failure is recorded before it is yielded");
    else yield outcome.result.isSame ? { kind: "same" } : { kind: "value", reading: outcome.result.reading };
  }
}

function textOf(value: unknown): string {
  return JSON.stringify(value, (_, field: unknown) => (typeof field === "bigint" ? String(field) : field));
}
