/**
 * Two strategies that keep a source's value in sync until the signal aborts.
 *
 * With a stream, the value is read once after the hub confirms the subscription. Each change is then applied to the
 * value or triggers a refetch. Without a stream, blocking queries are used.
 */
import { batch } from "@preact/signals-core";
import type { Change } from "../../client/watch/follow.ts";
import type { Reading, ReadOptions } from "../../client/http/http-client.ts";
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import { problemOf } from "../../client/http/problem.ts";
import { Retry } from "../../client/http/retry.ts";
import { watch } from "../../client/watch/watch.ts";
import type { BaseClock } from "../../lib/clock.ts";
import { pause } from "../../lib/async/pause.ts";
import { Latch } from "./latch.ts";
import type { AgentApi, Source } from "./live.ts";
import type { ValueStore } from "./value-store.ts";
import type { Subscriptions } from "./subscriptions.ts";

export interface SyncContext<T> {
  readonly source: Source<T>;
  readonly agent: AgentApi;
  readonly clock: BaseClock;
  readonly subscriptions: Subscriptions;
  readonly slots: QuerySlots;
  readonly store: ValueStore<T>;
  /** Allows stale reads because the cluster has no leader. */
  readonly isStale: boolean;
  readonly signal: AbortSignal;
}

/** Counts the blocking queries of this tab. */
export interface QuerySlots {
  used: number;
}

/** Longest wait for the stream to start before the first read. */
const beginMs = 250;
/** Bounds of the delay between refetches, which is otherwise twice the duration of the last read. */
const shortestRestMs = 100;
const longestRestMs = 3_000;
/** Minimum interval between blocking queries. */
const queryIntervalMinMs = 1_000;
const pollMs = 5_000;
/** Wait time of blocking queries. */
const waitMs = 55_000;
/**
 * Read timeout, after which the read is retried: a network change can drop a connection silently. It doubles on each
 * retry, because a long list may need more time.
 */
const responseTimeoutMs = { least: 20_000, most: 160_000 } as const;
/** Retry interval for non-retryable errors, since permissions may be granted later. */
const nonRetryableMs = 60_000;

/** Syncs the value from the change stream. Rejects only on a bug. */
export async function syncByStream<T>(sync: SyncContext<T>): Promise<void> {
  const { source, clock, subscriptions, store, signal } = sync;
  const latch = new Latch(clock);
  const reader = new StreamReader(sync);
  using _ = subscriptions.add({
    topics: source.topics,
    subscribed: () => latch.set(),
    changes: (changes) => {
      if (reader.take(changes)) latch.set();
    },
    reconnected: () => {
      if (reader.giveUp() || store.hasFailed) latch.set();
    },
  });

  await latch.wait(signal, beginMs);
  while (!signal.aborted) {
    const startMs = clock.monotonicMs();
    const retryMs = await reader.read();
    const endMs = clock.monotonicMs();
    if (reader.isBehind) latch.set();
    await latch.wait(signal, retryMs ?? source.refetchMs);

    const restMs = store.hasFailed
      ? 0
      : Math.min(longestRestMs, Math.max(shortestRestMs, 2 * (endMs - startMs)));
    const leftMs = endMs + restMs - clock.monotonicMs();
    if (leftMs > 0) await pause(clock, leftMs, signal);
  }
}

/** Reads a source and applies changes to its value. */
class StreamReader<T> {
  readonly #sync: SyncContext<T>;
  readonly #retry = new Retry();
  /** Changes buffered during a read; `undefined` while no read is in flight. */
  #meanwhile: Change[] | undefined;
  #requestTimeout: RequestTimeout | undefined;
  #responseTimeoutMs: number = responseTimeoutMs.least;
  /** True if the last read succeeded, so changes can be applied to its value. */
  #isCurrent = false;
  /** Raft index of the last read. */
  #index = 0;
  /** True if a change arrived during the read that requires a refetch. */
  isBehind = false;

  constructor(sync: SyncContext<T>) {
    this.#sync = sync;
  }

  /** Reads the value. On failure, returns the retry delay in milliseconds. */
  async read(): Promise<number | undefined> {
    const { source, agent, clock, store, isStale, signal } = this.#sync;
    this.#meanwhile = [];
    this.#isCurrent = false;
    using requestTimeout = new RequestTimeout(clock, signal, this.#responseTimeoutMs);
    this.#requestTimeout = requestTimeout;

    try {
      const reading = await source.read(agent, { signal: requestTimeout.signal, stale: isStale });
      if (signal.aborted) return undefined;

      this.#isCurrent = true;
      this.#retry.succeeded();
      this.#responseTimeoutMs = responseTimeoutMs.least;
      this.#index = Number(reading.index);

      const missed = this.#meanwhile;
      this.#meanwhile = undefined;
      batch(() => {
        store.put(reading, { isStale });
        this.isBehind = this.take(missed);
      });
      return undefined;
    } catch (error) {
      if (signal.aborted) return undefined;
      if (requestTimeout.signal.aborted) {
        this.#responseTimeoutMs = Math.min(responseTimeoutMs.most, 2 * this.#responseTimeoutMs);
        return 0;
      }

      this.#meanwhile = undefined;
      const problem = problemOf(error);
      if (problem === undefined) throw error;
      const retryMs = this.#retry.next(problem);
      store.fail(problem, retryMs);
      return retryMs ?? nonRetryableMs;
    }
  }

  /** Aborts the in-flight read, whose response may have been lost in an outage. Returns true if there was one. */
  giveUp(): boolean {
    if (this.#meanwhile === undefined) return false;
    this.#requestTimeout?.end();
    return true;
  }

  /** Applies changes to the value. Returns true if a refetch is needed instead. */
  take(changes: readonly Change[]): boolean {
    const { source, store } = this.#sync;
    if (this.#meanwhile !== undefined) {
      this.#meanwhile.push(...changes);
      return false;
    }
    const fresh = changes.filter((change) => this.#isFresh(change));
    const value = store.value.peek();
    if (!this.#isCurrent || value === undefined) return fresh.length > 0;
    const wanted = fresh.filter((change) => source.concerns?.(change, value) ?? true);
    if (source.apply === undefined || wanted.length === 0) return wanted.length > 0;
    store.change(source.apply(value, wanted));
    return false;
  }

  /** User events are not ordered by Raft index. */
  #isFresh({ kind, index }: Change): boolean {
    return kind === "event" || index > this.#index;
  }
}

/** Syncs the value with blocking queries while the tab has fewer than `slotsMax`, otherwise by polling. */
export async function syncByQueries<T>(sync: SyncContext<T>, slotsMax: number): Promise<void> {
  const { source, clock, store, isStale, signal } = sync;
  const mayWait = slotsMax > 0;
  const pollIntervalMs = source.pollIntervalMs ?? pollMs;
  const read = async (options: ReadOptions): Promise<Reading<T>> =>
    mayWait ? blockingRead(sync, options, slotsMax) : readNow(sync);

  while (!signal.aborted) {
    try {
      for await (const event of watch(read, {
        clock,
        signal,
        restMs: mayWait ? queryIntervalMinMs : pollIntervalMs,
        pollIntervalMs,
      })) {
        if (signal.aborted) return;
        if (event.kind === "value") store.put(event.reading, { isStale });
        else if (event.kind === "same") store.confirm();
        else store.fail(event.problem, event.retryMs);
      }
    } catch (error) {
      if (signal.aborted) return;
      const problem = problemOf(error);
      if (problem === undefined) throw error;
      store.fail(problem, undefined);
      // A new object reaches a secondary datacenter a moment after its creation.
      await pause(clock, problem.kind === "missing" ? pollIntervalMs : nonRetryableMs, signal);
    }
  }
}

async function blockingRead<T>(
  sync: SyncContext<T>,
  options: ReadOptions,
  slotsMax: number,
): Promise<Reading<T>> {
  const { source, agent, clock, slots, isStale, signal } = sync;
  if (options.index === undefined) return readNow(sync);
  if (slots.used >= slotsMax) {
    // The watch has already paused for the minimum interval.
    await pause(clock, Math.max(0, (source.pollIntervalMs ?? pollMs) - queryIntervalMinMs), signal);
    return readNow(sync);
  }
  slots.used += 1;
  try {
    return await source.read(agent, { ...options, waitMs, stale: isStale });
  } finally {
    slots.used -= 1;
  }
}

async function readNow<T>({ source, agent, isStale, signal }: SyncContext<T>): Promise<Reading<T>> {
  return source.read(agent, { signal, stale: isStale });
}
