/** Classifies requests for failover. */
import type { HttpRequest } from "../../client/http/transport.ts";

/** Reports whether a second delivery has the same effect and the same response as the first. */
export function isRepeatable({ method, repeat }: HttpRequest): boolean {
  return repeat === undefined ? method === "GET" : repeat === "safe";
}
