/** Sends one query for all the watches of a client that await a change of the same result. */
import type { ReadOptions } from "../../client/http/http-client.ts";
import { RequestTimeout, requestWaitMsMax } from "../../client/http/request-timeout.ts";
import { nextIndex } from "../../lib/async/blocking-queries.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { SharedStreams, type StreamTopic } from "./shared-streams.ts";

/** Result of one query. Watches share it, so none may change or expose `value`. */
export interface Snapshot<T> {
  readonly value: T;
  readonly index: string;
  /** Equal for snapshots that count as unchanged. */
  readonly identity: string;
}

export interface Query<T> {
  /** Equal for queries that send the same request. */
  readonly key: string;
  read(options: ReadOptions & { readonly signal: AbortSignal }): Promise<Snapshot<T>>;
  /** Returns the topic that announces every change of the result, if there is one. */
  topic?(): StreamTopic | undefined;
}

export interface Result<T> extends Snapshot<T> {
  /** `SharedStreams.version` before the request. */
  readonly version: number;
  /** False without an index, or if it went backwards. The next read is then a first one. */
  readonly canBlock: boolean;
  /** The earliest time of the next query. */
  readonly notBeforeMs: number | undefined;
  /** Identifies the query that awaits a change of this result. */
  readonly nextKey: string;
}

interface ReadMode {
  readonly index?: string;
  readonly consistent?: true;
}

interface Waiter<T> {
  resolve(result: Result<T>): void;
  reject(error: unknown): void;
}

interface Flight<T> {
  readonly identity: string | undefined;
  readonly waiters: Set<Waiter<T>>;
  readonly controller: AbortController;
}

/** Timeout of one request, after which the agent counts as unreachable. */
const timeoutMs = 90_000;
/** Minimum interval of queries that return the same index. Some routes have an index, but never block. */
const unchangedIntervalMs = 1_000;

export class SharedQueries {
  readonly #clock: BaseClock;
  readonly #streams: SharedStreams;
  readonly #flights = new Map<string, Flight<unknown>>();
  /** The waiting queries that have a topic. */
  #streamableCount = 0;

  constructor(clock: BaseClock) {
    this.#clock = clock;
    this.#streams = new SharedStreams(clock);
  }

  /**
   * Passes the result that follows `last` to the waiter, and returns a function that cancels the wait. A first read is
   * never shared, because a request in flight may predate a write of the caller.
   */
  next<T>(query: Query<T>, last: Result<T> | undefined, waiter: Waiter<T>): () => void {
    const key = last?.nextKey ?? "";
    const found = this.#flights.get(key) as Flight<T> | undefined;
    // A restored snapshot may have other content at the same index.
    const flight =
      found !== undefined && found.identity === last?.identity ? found : this.#start(key, query, last);
    flight.waiters.add(waiter);
    return () => {
      if (!flight.waiters.delete(waiter) || flight.waiters.size > 0) return;
      this.#remove(key, flight);
      flight.controller.abort();
    };
  }

  #start<T>(key: string, query: Query<T>, last: Result<T> | undefined): Flight<T> {
    const flight: Flight<T> = {
      identity: last?.identity,
      waiters: new Set(),
      controller: new AbortController(),
    };
    const { signal } = flight.controller;
    const settle = (notify: (waiter: Waiter<T>) => void): void => {
      this.#remove(key, flight);
      for (const waiter of flight.waiters) notify(waiter);
      flight.waiters.clear();
    };
    if (last !== undefined) this.#flights.set(key, flight);
    void (last === undefined ? this.#read(query, signal) : this.#awaitChange(query, last, signal)).then(
      (result) => settle((waiter) => waiter.resolve(result)),
      (error: unknown) => settle((waiter) => waiter.reject(error)),
    );
    return flight;
  }

  #remove(key: string, flight: Flight<unknown>): void {
    if (this.#flights.get(key) === flight) this.#flights.delete(key);
  }

  async #awaitChange<T>(query: Query<T>, last: Result<T>, signal: AbortSignal): Promise<Result<T>> {
    const topic = query.topic?.();
    if (topic === undefined) return this.#read(query, signal, { index: last.index });
    // For a single query, a stream would save no connection and cost a round trip.
    using subscription = this.#streamableCount > 0 ? this.#streams.subscribe(topic) : undefined;
    this.#streamableCount += 1;
    try {
      if (subscription === undefined) return await this.#read(query, signal, { index: last.index });
      const changedIndex = await subscription.changedSince(last.version, signal);
      signal.throwIfAborted();
      return await this.#readAtLeast(query, signal, Math.max(changedIndex, Number(last.index)));
    } finally {
      this.#streamableCount -= 1;
    }
  }

  /** A deposed leader may respond without the announced change, and the stream does not announce it again. */
  async #readAtLeast<T>(query: Query<T>, signal: AbortSignal, index: number): Promise<Result<T>> {
    const result = index === Infinity ? undefined : await this.#read(query, signal);
    if (result !== undefined && Number(result.index) >= index) return result;
    return this.#read(query, signal, { consistent: true });
  }

  async #read<T>(query: Query<T>, signal: AbortSignal, mode: ReadMode = {}): Promise<Result<T>> {
    const { index } = mode;
    const { version } = this.#streams;
    const startMs = this.#clock.monotonicMs();
    using deadline = new RequestTimeout(this.#clock, signal, timeoutMs);
    const snapshot = await query.read({ ...mode, waitMs: requestWaitMsMax, signal: deadline.signal });
    return {
      ...snapshot,
      version,
      canBlock: nextIndex(BigInt(index ?? 0), BigInt(snapshot.index)) > 0,
      notBeforeMs: snapshot.index === index ? startMs + unchangedIntervalMs : undefined,
      nextKey: `${snapshot.index} ${query.key}`,
    };
  }
}
