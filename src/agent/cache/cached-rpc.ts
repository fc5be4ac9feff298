/** An `Rpc` that serves the reads of DNS from the agent cache, and decides how old an answer may be. */
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { CacheableRequest } from "../../wire/rpc/cache-types.ts";
import type { Rpc, RpcMethod } from "../../wire/rpc/method.ts";
import type { RetainedReply } from "../../wire/rpc/dependency.ts";
import { cacheTypeIn } from "../../wire/rpc/namespaces.ts";
import { retainOrCall } from "../../wire/rpc/retained.ts";
import { lastContactMsOf, type AgentCache } from "./cache.ts";
import { lookupTypes, type LookupType } from "./lookup-types.ts";

/** Age above which a lookup fetches again. */
const recentMs = 1_000;
/** Time that a lookup waits for that fetch. A DNS client retries after about a second. */
const revalidateMaxMs = 500;
/** The same while the servers fail or are slow. One DNS answer may need several reads. */
const revalidateInOutageMs = 100;

/** Current cache settings. */
export interface CacheUse {
  readonly useCache: boolean;
  /** `undefined` means no limit. */
  readonly cacheMaxAgeMs: number | undefined;
}

interface CachedRpcDeps {
  readonly rpc: Rpc;
  readonly cache: AgentCache;
  readonly clock: Clock;
}

export class CachedRpc implements Rpc {
  readonly #deps: CachedRpcDeps;
  readonly #use: () => CacheUse;
  /** The last wait of `#getRecent` that timed out. */
  #timeout: { readonly datacenter: string | undefined; readonly atMs: number } | undefined;

  constructor(deps: CachedRpcDeps, use: () => CacheUse) {
    this.#deps = deps;
    this.#use = use;
  }

  async call<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> {
    const type = this.#typeFor(method);
    if (type === undefined) return this.#deps.rpc.call(method, request, signal);
    return (await this.#get(type, this.#toCacheable(request), signal)) as R;
  }

  async retain<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<RetainedReply<R>> {
    const type = this.#typeFor(method);
    if (type === undefined) return retainOrCall(this.#deps.rpc, { method, request }, signal);
    const cacheable = this.#toCacheable(request);
    const reply = await this.#get(type, cacheable, signal);
    const ageMsMax = isWatched(type, reply) ? Infinity : recentMs;
    const dependency = this.#deps.cache.dependencyOf(type, cacheable, { reply, ageMsMax });
    return { reply: reply as R, dependency };
  }

  #get(type: LookupType, request: CacheableRequest, signal: AbortSignal | undefined): Promise<unknown> {
    return request.AllowStale
      ? this.#getRecent(type, request, signal)
      : this.#getFromLeader(type, request, signal);
  }

  /** Without a watch, serves a response that is not recent only while the servers fail or are slow. */
  async #getRecent(type: LookupType, request: CacheableRequest, signal?: AbortSignal): Promise<unknown> {
    const { cache, clock } = this.#deps;
    const { reply, ageMs } = await cache.get(type, request, signal);
    if (ageMs <= recentMs || isWatched(type, reply)) return reply;
    const entry = cache.entryFor(type, request);
    const last = this.#timeout;
    const datacenter = request.Datacenter;
    const isSlow =
      last !== undefined && last.datacenter === datacenter && clock.monotonicMs() - last.atMs < recentMs;
    const waitMs = isSlow || entry.error !== undefined ? revalidateInOutageMs : revalidateMaxMs;
    const hasEnded = await entry.fetched(entry.isRetrying ? 0 : waitMs, signal);
    if (!hasEnded && !isSlow) this.#timeout = { datacenter, atMs: clock.monotonicMs() };
    return entry.value ?? (await cache.get(type, request, signal)).reply;
  }

  /** Like `#getRecent`, but replaces a follower's response with the leader's, unless the leader fails or is slow. */
  async #getFromLeader(type: LookupType, request: CacheableRequest, signal?: AbortSignal): Promise<unknown> {
    const { rpc, cache, clock } = this.#deps;
    const cached = await this.#getRecent(type, request, signal);
    if (lastContactMsOf(cached) === 0) return cached;
    const entry = cache.entryFor(type, request);
    const waitMs = entry.error === undefined ? revalidateMaxMs : revalidateInOutageMs;
    const calling = new AbortController();
    const fallback = Promise.withResolvers<unknown>();
    const timer = clock.after(waitMs, () => {
      fallback.resolve(cached);
      calling.abort();
    });
    try {
      return await Promise.race([fallback.promise, rpc.call(type.method, request, calling.signal)]);
    } catch (error) {
      if (entry.isVoidedBy(error)) throw error;
      return cached;
    } finally {
      timer[Symbol.dispose]();
    }
  }

  #toCacheable(request: unknown): CacheableRequest {
    const MaxAge = (this.#use().cacheMaxAgeMs ?? 0) * millisecondNs;
    return { ...(request as CacheableRequest), MaxAge };
  }

  #typeFor<Q, R>({ name, namespace }: RpcMethod<Q, R>): LookupType | undefined {
    if (!this.#use().useCache) return undefined;
    const type = lookupTypes.get(name);
    return type && cacheTypeIn(type, namespace);
  }
}

/** Reports whether a blocking query keeps this response current. */
function isWatched(type: LookupType, reply: unknown): boolean {
  return type.isRefreshed && type.isMissing?.(reply) !== true;
}
