import { millisecondNs } from "../lib/duration.ts";

/** `default_query_time` and `max_query_time`. */
export interface WaitLimits {
  readonly defaultQueryTimeMs: number;
  readonly maxQueryTimeMs: number;
}

export interface BlockingRequest {
  readonly MinQueryIndex?: number;
  readonly MaxQueryTime?: number;
}

/**
 * The `MaxQueryTime` of a query that must not block, since 0 selects the default wait. It is also a signal between
 * agents: a follower passes such a query to the leader, unless it is stale.
 */
export const shortestWaitNs = 1;

/** After a shorter time, the server still applies its own limits, which may differ from this agent's. */
const limitedAfterMs = 2_000;

export function isBlocking(request: unknown): boolean {
  return ((request as BlockingRequest | null)?.MinQueryIndex ?? 0) > 0;
}

/** Returns the wait of a blocking query, without jitter. */
export function queryWaitMs({ MaxQueryTime = 0 }: BlockingRequest, limits: WaitLimits): number {
  const requestedMs = MaxQueryTime <= 0 ? limits.defaultQueryTimeMs : MaxQueryTime / millisecondNs;
  return Math.min(requestedMs, limits.maxQueryTimeMs);
}

/** Shortens a blocking query's wait, so that a retry ends when the client expects it to. */
export function withWaitSpent<Q>(request: Q, spentMs: number, limits: WaitLimits | undefined): Q {
  const { MinQueryIndex = 0, MaxQueryTime = 0 } = (request ?? {}) as BlockingRequest;
  const isLimited = limits !== undefined && MinQueryIndex > 0 && spentMs >= limitedAfterMs;
  const waitNs = isLimited ? queryWaitMs({ MaxQueryTime }, limits) * millisecondNs : MaxQueryTime;
  if (waitNs <= 0) return request;
  return { ...request, MaxQueryTime: Math.max(shortestWaitNs, Math.round(waitNs - spentMs * millisecondNs)) };
}
