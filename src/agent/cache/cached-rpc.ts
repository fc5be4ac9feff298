/** An `Rpc` that serves the reads of DNS from the agent cache. */
import { millisecondNs } from "../../lib/duration.ts";
import type { CacheableRequest } from "../../wire/rpc/cache-types.ts";
import type { Rpc, RpcMethod } from "../../wire/rpc/method.ts";
import type { RetainedReply } from "../../wire/rpc/dependency.ts";
import { cacheTypeIn } from "../../wire/rpc/namespaces.ts";
import { retainOrCall } from "../../wire/rpc/retained.ts";
import { isWatched, recentMs, type AgentCache } from "./cache.ts";
import { lookupTypes, type LookupType } from "./lookup-types.ts";

/** Current cache settings. */
export interface CacheUse {
  readonly useCache: boolean;
  /** `undefined` means no limit. */
  readonly cacheMaxAgeMs: number | undefined;
}

type LookupCache = Pick<AgentCache, "getRecent" | "getFromLeader" | "dependencyOf">;

export class CachedRpc implements Rpc {
  readonly #rpc: Rpc;
  readonly #cache: LookupCache;
  readonly #use: () => CacheUse;

  constructor(rpc: Rpc, cache: LookupCache, use: () => CacheUse) {
    this.#rpc = rpc;
    this.#cache = cache;
    this.#use = use;
  }

  async call<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> {
    const type = this.#typeFor(method);
    if (type === undefined) return this.#rpc.call(method, request, signal);
    return (await this.#get(type, this.#toCacheable(request), signal)) as R;
  }

  async retain<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<RetainedReply<R>> {
    const type = this.#typeFor(method);
    if (type === undefined) return retainOrCall(this.#rpc, { method, request }, signal);
    const cacheable = this.#toCacheable(request);
    const reply = await this.#get(type, cacheable, signal);
    const ageMsMax = isWatched(type, reply) ? Infinity : recentMs;
    return { reply: reply as R, dependency: this.#cache.dependencyOf(type, cacheable, { reply, ageMsMax }) };
  }

  #get(type: LookupType, request: CacheableRequest, signal: AbortSignal | undefined): Promise<unknown> {
    return request.AllowStale
      ? this.#cache.getRecent(type, request, signal)
      : this.#cache.getFromLeader(type, request, signal);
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
