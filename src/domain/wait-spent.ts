import { millisecondNs } from "../lib/duration.ts";

/** Shortens a blocking query's wait, so that a retry ends when the client expects it to. */
export function withWaitSpent<Q>(request: Q, spentMs: number): Q {
  const { MaxQueryTime = 0 } = (request ?? {}) as { readonly MaxQueryTime?: number };
  if (MaxQueryTime <= 0) return request;
  return { ...request, MaxQueryTime: Math.max(1, MaxQueryTime - Math.round(spentMs * millisecondNs)) };
}
