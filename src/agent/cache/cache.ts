/**
 * The agent cache of server responses, for callers that accept stale data.
 *
 * Entries are keyed by type, datacenter, peer, token and request. They are evicted after ten idle minutes, or in LRU
 * order when the cache is full. An entry is not served once its token is deleted or its permissions change. Source:
 * Consul 1.16's agent/cache.
 */
import type { Access } from "../../acl/access.ts";
import type { BucketOptions } from "../../lib/async/token-bucket.ts";
import type { QueryTimesConfig } from "../../config/config.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { Reservation } from "../../lib/retention/budget.ts";
import { Retention } from "../../lib/retention/retention.ts";
import { CacheEntry, type EntryDeps } from "./entry.ts";
import type { CacheableRequest, CacheType } from "../../wire/rpc/cache-types.ts";
import type { Confirmation, Dependency } from "../../wire/rpc/dependency.ts";
import { TokenRevisions, type Revision } from "./token-revisions.ts";

/**
 * Idle TTL. Consul keeps most entries for three days, but each holds a response and a blocking query, which accumulate
 * when names churn. A late caller pays one miss.
 */
const idleMs = 600_000;
/** Idle TTL of a DNS name: one that was in use when an outage began lasts for ten minutes of it. */
const lookupIdleMs = 2 * idleMs;
/** Interval of the eviction sweep. */
const sweepMs = 60_000;
const entriesMax = 10_000;
const missingMax = 1_000;
/** Share of the budget for the entries that are not watched. */
const budgetShare = 3 / 4;

/** As in Consul: a burst of two and no rate limit. */
export const defaultCacheRate: BucketOptions = { burst: 2, rate: undefined };

export type QueryTimes = Pick<QueryTimesConfig, "defaultMs" | "maxMs">;

export interface CacheDeps extends Omit<EntryDeps, "rate" | "resized" | "settled"> {
  readonly rate: BucketOptions;
  /** Without them, only a request limits its wait. */
  readonly queryTimes?: QueryTimes;
  /** Absent if ACLs are disabled. */
  readonly access?: Access | undefined;
  /** The agent's budget. Defaults to a separate one. */
  readonly retention?: Retention | undefined;
}

/** A response with its cache metadata. */
export interface CachedReply<R> {
  readonly reply: R;
  readonly isHit: boolean;
  /** Upper bound on staleness. */
  readonly ageMs: number;
}

/** A subscription that keeps an entry refreshed until disposed. */
export interface CacheSubscription<R> extends Disposable {
  /** The last successful response, or `undefined` before the first. */
  readonly reply: R | undefined;
  /** Error of the last fetch, if it failed. */
  readonly error: unknown;
  /** Time without contact to the servers, if the error can outlast an outage. */
  readonly ageMs?: number | undefined;
  /** ACLs have removed a part of the response. */
  readonly isFiltered?: boolean | undefined;
}

type AnyEntry = CacheEntry<CacheableRequest, unknown>;
interface CacheSlot {
  readonly entry: AnyEntry;
  /** Time of the last request, or -Infinity for an entry that was only watched. */
  requestedAtMs: number;
}

export class AgentCache {
  readonly retention: Retention;
  readonly #reservation: Reservation;
  readonly #deps: EntryDeps;
  readonly #revisions: TokenRevisions | undefined;
  readonly #queryTimes: QueryTimes;
  #rate: BucketOptions;
  readonly #entries = new Map<string, CacheSlot>();
  /** Watched entries, which are never evicted. */
  readonly #followed = new Map<string, CacheSlot>();
  /** DNS lookups that have found nothing so far, in LRU order. They displace only each other. */
  readonly #missing = new Map<string, CacheSlot>();
  #sweeping: Disposable | undefined;
  /** Upper bound on the bytes of `#entries`: their last sum, plus all growth since. */
  #bytesBound = 0;
  #isClosed = false;

  constructor({ rate, access, queryTimes, retention = new Retention(), ...deps }: CacheDeps) {
    this.retention = retention;
    this.#reservation = retention.reserve(budgetShare);
    this.#queryTimes = queryTimes ?? { defaultMs: Infinity, maxMs: Infinity };
    this.#revisions = access && new TokenRevisions(access, deps.clock);
    this.#rate = rate;
    this.#deps = {
      ...deps,
      random: (limit) => deps.random(limit),
      rate: () => this.#rate,
      resized: (deltaBytes) => this.#resized(deltaBytes),
    };
  }

  get size(): number {
    return this.#entries.size + this.#followed.size + this.#missing.size;
  }

  /** Applies a new rate limit, also to existing entries. */
  reload(rate: BucketOptions): void {
    this.#rate = rate;
  }

  /**
   * Returns the cached response if it satisfies `request`, else waits for a fetch. A request with an index blocks for
   * at most its wait time. Rejects with the fetch's error unless stale-if-error applies.
   */
  async get<Q extends CacheableRequest, R>(
    type: CacheType<Q, R>,
    request: Q,
    signal?: AbortSignal,
  ): Promise<CachedReply<R>> {
    const { clock } = this.#deps;
    let deadlineMs = clock.monotonicMs() + this.#waitMs(type, request);
    let epoch: number | undefined;
    let hasFetched = false;

    for (let isFirst = true; ; isFirst = false) {
      const known = this.#revisions?.of(request.Token);
      const revision = known instanceof Promise ? await known : known;
      const entry = this.entryFor(type, request);
      entry.recordRevision(revision);
      epoch ??= entry.epoch;
      if (isFirst && type.isRefreshed) {
        deadlineMs = Math.min(deadlineMs, clock.monotonicMs() + entry.waitMaxMs);
      }

      const isReplaced = entry.epoch > epoch && entry.value !== undefined;
      if (isReplaced || satisfiesRequest(type, entry, { request, isFirst })) {
        if (isFirst) this.#count(type, "hit");
        return { reply: entry.value as R, isHit: isFirst, ageMs: entry.ageMs };
      }

      if (isFirst) this.#count(type, request.MinQueryIndex === 0 ? "miss_new" : "miss_block");
      // An earlier error remains while the retry blocks, and says nothing about this request.
      else if (hasFetched && entry.error !== undefined) return staleOrThrow(entry, request);

      const leftMs = deadlineMs - clock.monotonicMs();
      if (entry.value !== undefined && (leftMs <= 0 || signal?.aborted === true)) {
        return { reply: entry.value, isHit: false, ageMs: 0 };
      }
      signal?.throwIfAborted();
      hasFetched = await entry.fetched(leftMs, signal);
    }
  }

  /**
   * Returns the dependency of a reply from `get`. It is current while the cache would return that reply again, as a hit
   * of at most `ageMsMax`.
   */
  dependencyOf<Q extends CacheableRequest, R>(
    type: CacheType<Q, R>,
    request: Q,
    { reply, ageMsMax = Infinity }: { readonly reply: R; readonly ageMsMax?: number },
  ): Dependency {
    const key = keyOf(type, request);
    const hitMetric = metricOf(type, "hit");
    const source = this.#use(key);
    // The closures must not hold the reply, which would then outlive its eviction.
    const valueId = source?.value === reply ? source?.valueId : undefined;
    const lastContactMs = lastContactMsOf(reply);

    const confirmAt = (revision: Revision): Confirmation => {
      const entry = this.#use(key) as CacheEntry<Q, R> | undefined;
      entry?.recordRevision(revision);
      if (entry === undefined || entry.valueId !== valueId || entry.ageMs > ageMsMax) return undefined;
      if (!satisfiesRequest(type, entry, { request, isFirst: true })) return undefined;
      this.#deps.metrics.count(hitMetric);
      return lastContactMs;
    };
    const confirm = (): Confirmation | Promise<Confirmation> => {
      const revision = this.#revisions?.of(request.Token);
      return revision instanceof Promise ? revision.then(confirmAt) : confirmAt(revision);
    };

    return { confirm, [Symbol.dispose]: () => undefined };
  }

  /**
   * Watches `request` until disposed and calls `changed` after each fetch, even if nothing changed. Only for
   * background-refreshed types.
   */
  follow<Q extends CacheableRequest, R>(
    type: CacheType<Q, R>,
    request: Q,
    changed: () => void,
  ): CacheSubscription<R> {
    const key = keyOf(type, request);
    const slot = this.#followed.get(key) ?? this.#entries.get(key) ?? this.#newSlot(type, request);
    this.#entries.delete(key);
    this.#followed.set(key, slot);

    const entry = slot.entry as unknown as CacheEntry<Q, R>;
    const following = entry.follow(changed);
    return {
      get reply() {
        return entry.lastValue;
      },
      get error() {
        return entry.error;
      },
      get ageMs() {
        return entry.ageMs;
      },
      get isFiltered() {
        return (entry.lastValue as { readonly ResultsFilteredByACLs?: boolean } | undefined)
          ?.ResultsFilteredByACLs;
      },
      [Symbol.dispose]: () => {
        following[Symbol.dispose]();
        if (!entry.isFollowed) this.#unfollow(key, slot);
      },
    };
  }

  /** Retries failed watches immediately, because servers are available again. */
  serverUp(): void {
    for (const { entry } of this.#followed.values()) if (entry.error !== undefined) entry.fetchNow();
  }

  close(): void {
    this.#isClosed = true;
    this.#sweeping?.[Symbol.dispose]();
    for (const slots of [this.#entries, this.#followed, this.#missing]) {
      for (const { entry } of slots.values()) entry.end();
      slots.clear();
    }
    this.#reservation.resize(0);
  }

  /** Only a blocking query ends with the response that it found. Any other request waits for its fetch. */
  #waitMs({ isRefreshed }: { readonly isRefreshed: boolean }, { MaxQueryTime }: CacheableRequest): number {
    const { defaultMs, maxMs } = this.#queryTimes;
    return isRefreshed
      ? Math.min(MaxQueryTime > 0 ? MaxQueryTime / millisecondNs : defaultMs, maxMs)
      : Infinity;
  }

  #newSlot<Q extends CacheableRequest, R>(type: CacheType<Q, R>, request: Q, deps = this.#deps): CacheSlot {
    const entry = new CacheEntry(deps, type, request);
    return { entry: entry as unknown as AnyEntry, requestedAtMs: Number.NEGATIVE_INFINITY };
  }

  /** An entry that was also requested recently stays cached. */
  #unfollow(key: string, slot: CacheSlot): void {
    if (this.#followed.get(key) !== slot) return;
    this.#followed.delete(key);
    if (slot.requestedAtMs > this.#deps.clock.monotonicMs() - idleMs) {
      this.#entries.set(key, slot);
      this.#resized(slot.entry.bytes);
      this.#sweepLater();
    } else slot.entry.end();
  }

  /** Returns an existing entry, and records the request. */
  #use(key: string): AnyEntry | undefined {
    const slot = this.#entries.get(key) ?? this.#followed.get(key) ?? this.#missing.get(key);
    if (slot === undefined) return undefined;
    slot.requestedAtMs = this.#deps.clock.monotonicMs();
    slot.entry.shortenBackoff(slot.requestedAtMs);
    // Reinserts to keep the map in LRU order.
    if (this.#entries.delete(key)) this.#entries.set(key, slot);
    else if (this.#missing.delete(key)) this.#missing.set(key, slot);
    return slot.entry;
  }

  /** Returns the entry of a request, which it creates if absent. */
  entryFor<Q extends CacheableRequest, R>(type: CacheType<Q, R>, request: Q): CacheEntry<Q, R> {
    const key = keyOf(type, request);
    const known = this.#use(key);
    if (known !== undefined) return known as unknown as CacheEntry<Q, R>;
    const deps =
      type.isMissing === undefined ? this.#deps : { ...this.#deps, settled: () => this.#reclassify(key) };
    const slot = this.#newSlot(type, request, deps);
    slot.requestedAtMs = this.#deps.clock.monotonicMs();
    this.#insert(key, slot);
    return slot.entry as unknown as CacheEntry<Q, R>;
  }

  /** Evicts in LRU order to make room. A request would at once fetch a missing name again, so its entry stays. */
  #insert(key: string, slot: CacheSlot): void {
    const { isMissing } = slot.entry;
    const slots = isMissing ? this.#missing : this.#entries;
    for (const [oldKey, { entry }] of slots) {
      if (slots.size < (isMissing ? missingMax : entriesMax)) break;
      if (!isMissing || !entry.isAwaited) this.#remove(oldKey, entry);
    }
    slots.set(key, slot);
    this.#deps.metrics.gauge("cache.entries_count", this.size);
    this.#sweepLater();
  }

  /** Moves a DNS lookup whose name has appeared or vanished. */
  #reclassify(key: string): void {
    const slot = this.#entries.get(key) ?? this.#missing.get(key);
    if (slot === undefined) return;
    const { isMissing, bytes } = slot.entry;
    if (!(isMissing ? this.#entries : this.#missing).delete(key)) return;
    this.#insert(key, slot);
    if (!isMissing) this.#resized(bytes);
  }

  #evictIdle(): void {
    const nowMs = this.#deps.clock.monotonicMs();
    for (const slots of [this.#entries, this.#missing]) {
      for (const [key, { entry, requestedAtMs }] of slots) {
        if (nowMs - requestedAtMs >= (entry.isLookup ? lookupIdleMs : idleMs)) this.#remove(key, entry);
      }
    }
    this.#deps.metrics.gauge("cache.entries_count", this.size);
  }

  /**
   * Evicts in LRU order down to 7/8 of the limit, so that sums are rare. Keeps the entries that a request waits for,
   * since it would fetch them again at once.
   */
  #resized(deltaBytes: number): void {
    this.#bytesBound += Math.max(0, deltaBytes);
    // The sweep corrects the bound, which includes the growth of watched entries.
    this.#sweepLater();
    const { bytesMax } = this.#reservation;
    if (this.#bytesBound <= bytesMax) return this.#reservation.resize(this.#bytesBound);
    this.#bytesBound = this.#sumBytes();
    for (const [key, { entry }] of this.#entries) {
      if (this.#bytesBound <= (bytesMax / 8) * 7) break;
      if (entry.isAwaited) continue;
      this.#bytesBound -= entry.bytes;
      this.#remove(key, entry);
    }
    this.#reservation.resize(this.#bytesBound);
    this.#deps.metrics.gauge("cache.entries_count", this.size);
  }

  #sumBytes(): number {
    let bytes = 0;
    for (const { entry } of this.#entries.values()) bytes += entry.bytes;
    return bytes;
  }

  #remove(key: string, entry: AnyEntry): void {
    this.#entries.delete(key);
    this.#missing.delete(key);
    entry.end();
    this.#deps.metrics.count("cache.evict_expired");
  }

  #sweepLater(): void {
    if (this.#isClosed) return;
    this.#sweeping ??= this.#deps.clock.after(sweepMs, () => {
      this.#sweeping = undefined;
      this.#evictIdle();
      this.#reservation.resize((this.#bytesBound = this.#sumBytes()));
      if (this.#entries.size + this.#missing.size > 0) this.#sweepLater();
    });
  }

  #count(type: { readonly name: string }, outcome: string): void {
    this.#deps.metrics.count(metricOf(type, outcome));
  }
}

export function lastContactMsOf(reply: unknown): number {
  return ((reply as { readonly LastContact?: number } | null)?.LastContact ?? 0) / millisecondNs;
}

function metricOf({ name }: { readonly name: string }, outcome: string): string {
  return `cache.${name}.${outcome}`;
}

/** Builds the cache key from type, datacenter, peer, token and request. */
export function keyOf<Q extends CacheableRequest, R>(type: CacheType<Q, R>, request: Q): string {
  const { Datacenter = "", PeerName = "", Token } = request;
  return JSON.stringify([
    type.name,
    type.isMissing !== undefined,
    type.method.namespace ?? "",
    Datacenter,
    PeerName.toLowerCase(),
    Token,
    ...type.keyOf(request),
  ]);
}

/** Reports whether the entry satisfies the request. `must-revalidate` applies only to the first check. */
function satisfiesRequest<Q extends CacheableRequest, R>(
  { isRefreshed }: CacheType<Q, R>,
  entry: CacheEntry<Q, R>,
  { request, isFirst }: { readonly request: Q; readonly isFirst: boolean },
): boolean {
  if (entry.value === undefined) return false;
  if (isRefreshed) return request.MinQueryIndex === 0 || request.MinQueryIndex < entry.index;
  // It was just fetched, so the age limit does not apply.
  if (!isFirst) return entry.error === undefined;
  return !request.MustRevalidate && (request.MaxAge === 0 || entry.ageMs <= request.MaxAge / millisecondNs);
}

/** Implements `stale-if-error`. */
function staleOrThrow<Q extends CacheableRequest, R>(
  entry: CacheEntry<Q, R>,
  { StaleIfError }: CacheableRequest,
): CachedReply<R> {
  const { value, ageMs, error } = entry;
  if (value !== undefined && StaleIfError > 0 && ageMs < StaleIfError / millisecondNs) {
    return { reply: value, isHit: true, ageMs };
  }
  throw error;
}
