/** Classifies requests and failures for failover. */
import type { RoutePrefix } from "../../client/http/route.ts";
import type { HttpRequest } from "../../client/http/transport.ts";
import { systemErrorOf } from "../failures.ts";

/** Routes that read or change the state of the agent itself. */
export function isNodeBound(target: string): boolean {
  return target.startsWith("/v1/agent/" satisfies RoutePrefix);
}

/** Reports whether a second delivery has the same effect and the same response as the first. */
export function isRepeatable({ method, target }: HttpRequest): boolean {
  return (
    method === "GET" ||
    /^\/v1\/(?:session\/(?:renew|destroy)|queue\/claim)\//u.test(target) ||
    /^\/v1\/(?:kv\/.*[?&]queue|barrier\/.*[?&]round)=/u.test(target)
  );
}

/** Reports whether an older agent would ignore a parameter of the request, and write the key instead. */
export function needsCoordination({ method, target }: HttpRequest): boolean {
  return method === "PUT" && /^\/v1\/kv\/.*[?&](?:add|sequence|renew|queue|shared|limit)=/u.test(target);
}

/** For a push or a release with a delay, returns a read whose route is missing in the agents that ignore delays. */
export function delayProbeOf({ method, target }: HttpRequest): string | undefined {
  const [, key, query = ""] = /^\/v1\/(?:kv|queue\/release)\/([^?]*)\?((?:.*&)?delay=.*)/u.exec(target) ?? [];
  if (method !== "PUT" || key === undefined) return undefined;
  const scope = query.split("&").filter((pair) => /^(?:dc|ns|partition)=/u.test(pair));
  return `${"/v1/queue/status/" satisfies RoutePrefix}${key}?${scope.join("&")}`;
}

/** Reports whether a failure happened before the agent could have received anything. */
export function isUnsent(error: unknown): boolean {
  const code = systemErrorOf(error);
  return code === "ECONNREFUSED" || code === "ENOTFOUND";
}

/** Routes that keep a session, a lease, a TTL check or a key alive. */
export function isRenewal(target: string): boolean {
  return /^\/v1\/(?:(?:session|lease)\/renew\/|agent\/check\/(?:update|pass|warn|fail)\/|kv\/.*[?&]renew=)/u.test(
    target,
  );
}
