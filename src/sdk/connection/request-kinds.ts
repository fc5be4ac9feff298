/** Classifies requests and failures for failover. */
import type { HttpRequest } from "../../client/http/transport.ts";
import { systemErrorOf } from "../failures.ts";

/** Reports whether a second delivery has the same effect and the same response as the first. */
export function isRepeatable({ method, repeat }: HttpRequest): boolean {
  return repeat === undefined ? method === "GET" : repeat === "safe";
}

/** Reports whether a failure happened before the agent could have received anything. */
export function isUnsent(error: unknown): boolean {
  const code = systemErrorOf(error);
  return code === "ECONNREFUSED" || code === "ENOTFOUND";
}
