import type { HttpRequest } from "../../client/http/transport.ts";
import { escapeQuery } from "../../client/http/url.ts";

/**
 * Returns the target with an idempotency key if the request adds or appends, since a proxy may repeat a PUT. Unlike a
 * header, the parameter needs no CORS setting.
 */
export function withIdempotencyKey({ method, target, body }: HttpRequest, given: string | undefined): string {
  if (method !== "PUT" || /\?(?:.*&)?idempotency-key=/u.test(target)) return target;
  const needsKey = /^\/v1\/txn(?:\?|$)/u.test(target)
    ? given !== undefined ||
      (body instanceof Uint8Array && /"verb"\s*:\s*"(?:add|sequence)"/iu.test(new TextDecoder().decode(body)))
    : /^\/v1\/kv\/[^?]*\?(?:.*&)?(?:add|sequence)=/u.test(target);
  if (!needsKey) return target;
  // Browsers offer `randomUUID` only to HTTPS pages.
  const key = given ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
  return `${target}${target.includes("?") ? "&" : "?"}idempotency-key=${escapeQuery(key)}`;
}
