/**
 * One cache entry and its fetch loop.
 *
 * All waiters share one fetch. A background-refreshed entry is refetched immediately with a blocking query. After
 * repeated failures it backs off exponentially, until a request cuts the delay short. Without a value or a watcher,
 * it retries only on request. If both a value and an error are set, the error is newer. Source: Consul 1.16's
 * agent/cache.
 */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { addedJitter, backoffMs } from "../../lib/async/backoff.ts";
import { runBlockingQueries } from "../../lib/async/blocking-queries.ts";
import { pauseOrChange } from "../../lib/async/pause.ts";
import { TokenBucket, type BucketOptions } from "../../lib/async/token-bucket.ts";
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { PermissionDeniedError, type Rpc } from "../../wire/rpc/method.ts";
import type { CacheableRequest, CacheType } from "../../wire/rpc/cache-types.ts";
import { estimateBytes } from "../../lib/retention/reply-size.ts";
import type { Revision } from "./token-revisions.ts";
import { asFollowUp } from "../../wire/rpc/namespaces.ts";

/** Wait time of the refresh query. */
const queryTimeMs = 600_000;
/** A query that outlasts the transport's keepalive must have reached its server. */
const connectedAfterMs = 31_000;
/** Failures before backoff starts. */
const failuresBeforeBackoff = 3;
const backoff = { firstMs: 1_000, maxMs: 60_000 };
const waitAfterRestoreMs = 1000;
/** A restarted server knows no other datacenter at first, so DNS believes that one is gone only after this time. */
const datacenterGoneMs = 900_000;

export interface EntryDeps {
  readonly rpc: Rpc;
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
  rate(): BucketOptions;
  /** Called after a fetch has changed the `bytes` of an entry by `deltaBytes`, and before its waiters wake. */
  resized(deltaBytes: number): void;
  /** Called after each fetch, before its waiters wake. */
  settled?(): void;
}

export class CacheEntry<Q extends CacheableRequest, R> {
  readonly #deps: EntryDeps;
  readonly #type: CacheType<Q, R>;
  readonly #request: Q;
  readonly #limit: TokenBucket;
  readonly #ended = new AbortController();
  #value: R | undefined;
  #valueId = Symbol("value");
  /** The value is deleted or the token may have lost access, so only watchers get it until a fetch succeeds. */
  #isWithheld = false;
  #revision: Revision;
  /** Cancels the fetch in flight. */
  #fetching: AbortController | undefined;
  #bytes = 0;
  #index = 0;
  #epoch = 0;
  #restoredAtMs = Number.NEGATIVE_INFINITY;
  #error: unknown;
  #fetchedAtMs = 0;
  #failedAtMs = 0;
  #lostContactAtMs: number | undefined;
  /** Callbacks waiting for the current fetch. */
  #waiting: (() => void)[] = [];
  readonly #followers = new Set<() => void>();
  /** True while fetching or backing off. */
  #isRunning = false;
  #endPause: (() => void) | undefined;

  constructor(deps: EntryDeps, type: CacheType<Q, R>, request: Q) {
    this.#deps = deps;
    this.#type = type;
    this.#request = request;
    this.#limit = new TokenBucket(deps.rate());
  }

  /** The value, unless it is withheld. */
  get value(): R | undefined {
    return this.#isWithheld ? undefined : this.#value;
  }

  /** Identifies the last value without keeping it in memory. */
  get valueId(): symbol {
    return this.#valueId;
  }

  /** The last value even if withheld, so that a running proxy keeps its configuration. */
  get lastValue(): R | undefined {
    return this.#value;
  }

  /** Withholds and refetches the value if the token's permissions have changed since it was fetched. */
  recordRevision(revision: Revision): void {
    if (revision === undefined || revision === this.#revision) return;
    this.#revision = revision;
    this.#withhold();
    this.#fetching?.abort();
  }

  /** Resets the index so that the next fetch does not block. */
  #withhold(): void {
    this.#isWithheld = true;
    this.#index = 0;
    if (this.isLookup) this.#value = undefined;
  }

  /** True for a DNS lookup, which has neither watchers nor blocking readers. */
  get isLookup(): boolean {
    return this.#type.isMissing !== undefined;
  }

  /** True for a DNS lookup whose name is not known to exist. It fetches only on request. */
  get isMissing(): boolean {
    return this.isLookup && this.#index === 0;
  }

  /** Estimated size of the last value. */
  get bytes(): number {
    return this.#bytes;
  }

  get isAwaited(): boolean {
    return this.#waiting.length > 0;
  }

  /** True during a fetch that follows a failed one. */
  get isRetrying(): boolean {
    return this.#fetching !== undefined && this.#error !== undefined;
  }

  get index(): number {
    return this.#index;
  }

  /** Counts changes without an index increase, as after a snapshot restore. */
  get epoch(): number {
    return this.#epoch;
  }

  /**
   * The longest wait of a reader. After a restore its index may be from the old state, so it is answered after as long
   * as the restore is ago: the waits double until they no longer matter.
   */
  get waitMaxMs(): number {
    return Math.max(waitAfterRestoreMs, this.#deps.clock.monotonicMs() - this.#restoredAtMs);
  }

  /** If set, it is newer than the value. */
  get error(): unknown {
    return this.#error;
  }

  /** Time since contact was lost for a background-refreshed entry, else since the last fetch. */
  get ageMs(): number {
    const sinceMs = this.#type.isRefreshed && !this.isMissing ? this.#lostContactAtMs : this.#fetchedAtMs;
    return sinceMs === undefined ? 0 : this.#deps.clock.monotonicMs() - sinceMs;
  }

  /**
   * Starts a fetch if needed. Resolves to true when it ends, and to false on a timeout or an abort. Without a value,
   * there is no timeout.
   */
  async fetched(timeoutMs: number, signal: AbortSignal | undefined): Promise<boolean> {
    const delayMs = this.value !== undefined && Number.isFinite(timeoutMs) ? timeoutMs : undefined;
    let hasEnded = false;
    const watch = (done: () => void): Disposable => {
      const wake = (): void => {
        hasEnded = true;
        done();
      };
      this.#waiting.push(wake);
      this.fetchNow();
      return { [Symbol.dispose]: () => void (this.#waiting = this.#waiting.filter((one) => one !== wake)) };
    };
    await pauseOrChange(watch, { clock: this.#deps.clock, delayMs, signal });
    return hasEnded;
  }

  /** Calls `fn` after each fetch until disposed, starting one if needed. */
  follow(fn: () => void): Disposable {
    const wasIdle = this.#isIdle;
    this.#followers.add(fn);
    if (wasIdle || !this.#isRunning) this.fetchNow();
    return { [Symbol.dispose]: () => void this.#followers.delete(fn) };
  }

  get isFollowed(): boolean {
    return this.#followers.size > 0;
  }

  /** True if a background retry would serve nobody, as after the token has ended. A request would fetch anyway. */
  get #isIdle(): boolean {
    return this.#error !== undefined && this.value === undefined && !this.isFollowed;
  }

  /** Fetches now, cutting any backoff short. */
  fetchNow(): void {
    if (this.#endPause !== undefined) this.#endPause();
    else if (!this.#isRunning) void this.#run();
  }

  /** Limits the backoff of a DNS watch that is in use, since its readers cannot see that an answer is old. */
  shortenBackoff(nowMs: number): void {
    if (this.#endPause === undefined || !this.isLookup || this.isMissing) return;
    if (nowMs - this.#failedAtMs >= backoff.firstMs) this.#endPause();
  }

  /** Cancels fetching and wakes the waiters, which then retry. */
  end(): void {
    this.#ended.abort();
    this.#fetching?.abort();
    this.#endPause?.();
    this.#wake();
  }

  /** Fetches once, or until the entry ends for a background-refreshed type. */
  async #run(): Promise<void> {
    this.#isRunning = true;
    const query = async (): Promise<void> => {
      while ((await this.#fetch()) === "superseded");
    };
    if (this.#type.isRefreshed) {
      return runBlockingQueries({
        clock: this.#deps.clock,
        signal: this.#ended.signal,
        query,
        failed: (_, retry) => this.#backoffMs(retry + 1),
        restMs: () => 0,
        // Waiters wake as the pause begins, so that their next request can end it.
        wait: (delayMs) => {
          this.#wake();
          return this.#pause(this.isMissing || this.#isIdle ? undefined : delayMs);
        },
      });
    }
    // The waiters read a failure from `error`.
    await query().catch(() => undefined);
    this.#isRunning = false;
    this.#wake();
  }

  /** Returns `superseded` if the token's permissions changed during the fetch, which voids its result. */
  async #fetch(): Promise<"done" | "superseded"> {
    const { rpc, clock, metrics } = this.#deps;
    const { method, name, isRefreshed } = this.#type;

    this.#limit.configure(this.#deps.rate());
    // The polls of a missing name replace one blocking query, which would cost nothing until the name appears.
    const isPoll = this.isMissing && this.#error === undefined;
    const waitMs = isPoll ? 0 : this.#limit.reserve(clock.monotonicMs());
    if (waitMs > 0) await this.#pause(waitMs, { mayEnd: false });
    if (this.#ended.signal.aborted) return "done";

    const { signal } = (this.#fetching = new AbortController());
    const timer =
      isRefreshed && this.#index > 0
        ? clock.after(connectedAfterMs, () => (this.#lostContactAtMs = undefined))
        : undefined;
    try {
      // No caller has asked for a background refresh.
      const isFollowUp = isRefreshed && this.#index > 0 && Boolean(method.namespace);
      const reply = await rpc.call(asFollowUp(method, isFollowUp), this.#buildRequest(), signal);
      signal.throwIfAborted();

      this.#store(this.#type.toCached(reply));
      this.#isWithheld = false;
      this.#error = undefined;
      this.#fetchedAtMs = clock.monotonicMs();
      this.#lostContactAtMs = undefined;
      metrics.count("cache.fetch_success");
      metrics.count(`cache.${name}.fetch_success`);
    } catch (error) {
      if (signal.aborted) return this.#ended.signal.aborted ? "done" : "superseded";

      if (this.isVoidedBy(error)) this.#withhold();
      this.#error = error;
      this.#failedAtMs = clock.monotonicMs();
      this.#lostContactAtMs ??= this.#failedAtMs;
      metrics.count("cache.fetch_error");
      metrics.count(`cache.${name}.fetch_error`);
      throw error;
    } finally {
      timer?.[Symbol.dispose]();
      this.#fetching = undefined;
    }

    return "done";
  }

  /** Reports whether an error says that the subject is deleted or forbidden, as opposed to an outage. */
  isVoidedBy(error: unknown): boolean {
    const { goneCode } = this.#type;
    if (error instanceof PermissionDeniedError || (goneCode !== undefined && hasCode(error, goneCode))) {
      return true;
    }
    if (!this.isLookup) return false;
    if (hasCode(error, codes.noPathToDatacenter)) return this.ageMs > datacenterGoneMs;
    return hasCode(error, codes.missingNamespace);
  }

  #store(value: R): void {
    // An index of 0 would make every following query return immediately.
    const index = Math.max(1, this.#type.indexOf(value));
    const isRestored =
      !this.isLookup &&
      (index === this.#index ? contentOf(value) !== contentOf(this.#value) : index < this.#index);
    if (isRestored) {
      this.#epoch += 1;
      this.#restoredAtMs = this.#deps.clock.monotonicMs();
    }
    this.#value = value;
    this.#valueId = Symbol("value");
    this.#index = this.#type.isMissing?.(value) === true ? 0 : index;
    const before = this.#bytes;
    this.#bytes = this.isMissing ? 0 : estimateBytes(value);
    this.#deps.resized(this.#bytes - before);
  }

  /** Allows stale reads, since cached data may be stale anyway. */
  #buildRequest(): Q {
    const blocks = this.#type.isRefreshed && this.#index > 0;
    return {
      ...this.#request,
      AllowStale: true,
      MinQueryIndex: blocks ? this.#index : 0,
      MaxQueryTime: blocks ? queryTimeMs * millisecondNs : 0,
    };
  }

  #backoffMs(failureCount: number): number {
    const beyond = failureCount - failuresBeforeBackoff;
    return beyond <= 0 ? 0 : backoffMs(backoff, beyond, addedJitter(this.#deps.random));
  }

  /** `fetchNow` cuts the delay short unless `mayEnd` is false. `undefined` sets no timer. */
  #pause(delayMs: number | undefined, { mayEnd = true }: { readonly mayEnd?: boolean } = {}): Promise<void> {
    if (delayMs !== undefined && delayMs <= 0) return Promise.resolve();
    const watch = (done: () => void): Disposable => {
      if (mayEnd) this.#endPause = done;
      return { [Symbol.dispose]: () => (this.#endPause = undefined) };
    };
    return pauseOrChange(watch, { clock: this.#deps.clock, delayMs, signal: this.#ended.signal });
  }

  #wake(): void {
    this.#deps.settled?.();
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const done of waiting) done();
    for (const fn of this.#followers) fn();
  }
}

/** Serializes a response without the fields that differ between servers. */
function contentOf(value: unknown): string {
  return JSON.stringify(value, (key, member: unknown) => {
    if (key === "LastContact" || key === "KnownLeader") return undefined;
    return typeof member === "bigint" ? String(member) : member;
  });
}
