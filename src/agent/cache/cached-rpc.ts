/** An `Rpc` that serves some reads from the agent cache, for listeners that repeat the same queries. */
import { millisecondNs } from "../../lib/duration.ts";
import {
  healthServicesCache,
  nodeServicesCache,
  preparedQueryCache,
  type CacheableRequest,
  type CacheType,
} from "../../wire/rpc/cache-types.ts";
import type { Rpc, RpcMethod } from "../../wire/rpc/method.ts";
import type { RetainedReply } from "../../wire/rpc/dependency.ts";
import { cacheTypeIn } from "../../wire/rpc/namespaces.ts";
import { retainOrCall } from "../../wire/rpc/retained.ts";
import type { AgentCache } from "./cache.ts";

/** Current cache settings. */
export interface CacheUse {
  readonly useCache: boolean;
  /** `undefined` means no limit. */
  readonly cacheMaxAgeMs: number | undefined;
}

type AnyType = CacheType<CacheableRequest, unknown>;

const types: ReadonlyMap<string, AnyType> = new Map(
  [healthServicesCache, nodeServicesCache, preparedQueryCache].map((type) => [
    type.method.name,
    type as unknown as AnyType,
  ]),
);

/** Caches service health, node services and prepared query results, if the request allows stale reads. */
export class CachedRpc implements Rpc {
  readonly #rpc: Rpc;
  readonly #cache: Pick<AgentCache, "get" | "getRecent" | "dependencyOf">;
  readonly #use: () => CacheUse;

  constructor(rpc: Rpc, cache: Pick<AgentCache, "get" | "getRecent" | "dependencyOf">, use: () => CacheUse) {
    this.#rpc = rpc;
    this.#cache = cache;
    this.#use = use;
  }

  async call<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> {
    const type = this.#typeFor(method, request);
    if (type === undefined) return this.#rpc.call(method, request, signal);
    if (!type.isRefreshed)
      return (await this.#cache.getRecent(type, this.#toCacheable(request), signal)) as R;
    const { reply } = await this.#cache.get(type, this.#toCacheable(request), signal);
    return reply as R;
  }

  async retain<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<RetainedReply<R>> {
    const type = this.#typeFor(method, request);
    if (type === undefined) return retainOrCall(this.#rpc, { method, request }, signal);
    if (!type.isRefreshed) return { reply: await this.call(method, request, signal), dependency: undefined };
    const cacheable = this.#toCacheable(request);
    const { reply } = await this.#cache.get(type, cacheable, signal);
    return { reply: reply as R, dependency: this.#cache.dependencyOf(type, cacheable, { reply }) };
  }

  #toCacheable(request: unknown): CacheableRequest {
    const MaxAge = (this.#use().cacheMaxAgeMs ?? 0) * millisecondNs;
    return { ...(request as CacheableRequest), MaxAge };
  }

  #typeFor<Q, R>({ name, namespace }: RpcMethod<Q, R>, request: Q): AnyType | undefined {
    if (!this.#use().useCache) return undefined;
    const type = (request as Partial<CacheableRequest>).AllowStale === true ? types.get(name) : undefined;
    return type && cacheTypeIn(type, namespace);
  }
}
