import type { CacheableRequest, CacheType } from "../../wire/rpc/cache-types.ts";
import { keyOf, type AgentCache } from "../cache/cache.ts";
import type { Source } from "./dependencies.ts";

/** Returns a source that watches a request through the agent cache. */
export function cachedSource<Q extends CacheableRequest, R>(
  cache: Pick<AgentCache, "follow">,
  type: CacheType<Q, R>,
  request: Q,
): Source<R> {
  return {
    key: keyOf(type, request),
    datacenter: request.Datacenter,
    hold: (changed) => cache.follow(type, request, changed),
  };
}
