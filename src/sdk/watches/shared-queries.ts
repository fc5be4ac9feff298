/** Sends one query for all the watches of a client that await a change of the same result. */
import type { ReadOptions } from "../../client/http/http-client.ts";
import { RequestTimeout, requestWaitMsMax } from "../../client/http/request-timeout.ts";
import type { Clock } from "../../lib/clock.ts";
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
  /** The request was a blocking query. */
  readonly hasBlocked: boolean;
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

export class SharedQueries {
  readonly #clock: Clock;
  readonly #streams: SharedStreams;
  readonly #flights = new Map<string, Flight<unknown>>();
  /** The waiting queries that have a topic. */
  #streamableCount = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#streams = new SharedStreams(clock);
  }

  /**
   * Passes the result that follows `last` to the waiter, and returns a function that cancels the wait. A first read is
   * never shared, because a request in flight may predate a write of the caller.
   */
  next<T>(query: Query<T>, last: Result<T> | undefined, waiter: Waiter<T>): () => void {
    const key = `${last?.index} ${query.key}`;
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
    if (topic === undefined) return this.#read(query, signal, last.index);
    // For a single query, a stream would save no connection and cost a round trip.
    using subscription = this.#streamableCount > 0 ? this.#streams.subscribe(topic) : undefined;
    this.#streamableCount += 1;
    try {
      await subscription?.changedSince(last.version, signal);
      signal.throwIfAborted();
      return await this.#read(query, signal, subscription === undefined ? last.index : undefined);
    } finally {
      this.#streamableCount -= 1;
    }
  }

  async #read<T>(query: Query<T>, signal: AbortSignal, index?: string): Promise<Result<T>> {
    const { version } = this.#streams;
    using deadline = new RequestTimeout(this.#clock, signal, timeoutMs);
    const blocking = index === undefined ? {} : { index };
    const snapshot = await query.read({ ...blocking, waitMs: requestWaitMsMax, signal: deadline.signal });
    return { ...snapshot, version, hasBlocked: index !== undefined };
  }
}
