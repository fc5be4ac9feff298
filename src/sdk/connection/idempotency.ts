import type { HttpRequest } from "../../client/http/transport.ts";
import { escapeQuery } from "../../client/http/url.ts";

const unrepeatableVerb = /"verb"\s*:\s*"(?:add|sequence|cas|delete-cas|unlock|check-[a-z-]+)"/iu;
const keyTarget = /^\/v1\/kv\//u;
const unrepeatableTarget = /^\/v1\/(?:queue\/ack\/|kv\/[^?]*\?(?:.*&)?(?:add|sequence|cas)=)/u;

/**
 * Returns the target with an idempotency key if the caller gave one for a write of keys, or if a proxy's repetition
 * would write again or fail on the effect of the first delivery. Unlike a header, the parameter needs no CORS setting.
 */
export function withIdempotencyKey({ method, target, body }: HttpRequest, given: string | undefined): string {
  if ((method !== "PUT" && method !== "DELETE") || /\?(?:.*&)?idempotency-key=/u.test(target)) return target;
  const needsKey = /^\/v1\/txn(?:\?|$)/u.test(target)
    ? given !== undefined ||
      (body instanceof Uint8Array && unrepeatableVerb.test(new TextDecoder().decode(body)))
    : (method === "PUT" && unrepeatableTarget.test(target)) ||
      (given !== undefined && keyTarget.test(target));
  if (!needsKey) return target;
  // Browsers offer `randomUUID` only to HTTPS pages.
  const key = given ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
  return `${target}${target.includes("?") ? "&" : "?"}idempotency-key=${escapeQuery(key)}`;
}
