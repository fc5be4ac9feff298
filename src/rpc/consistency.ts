/** Fills in a read's consistency level, which servers leave to the caller. */

interface Reply {
  readonly ConsistencyLevel?: string;
}
interface ReadRequest {
  readonly RequireConsistent?: boolean;
  readonly AllowStale?: boolean;
}

/** Sets an empty `ConsistencyLevel` in the response to the requested mode. */
export function withConsistency<R>(reply: R, request: unknown): R {
  if (typeof reply !== "object" || (reply as Reply | null)?.ConsistencyLevel !== "") return reply;
  return { ...reply, ConsistencyLevel: levelOf(request as ReadRequest) };
}

function levelOf({ RequireConsistent, AllowStale }: ReadRequest): string {
  if (RequireConsistent === true) return "consistent";
  return AllowStale === true ? "stale" : "leader";
}
