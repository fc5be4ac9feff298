import { parameterOf, type ClassifiedRequest } from "../../client/http/request-traits.ts";
import { withParameter } from "../../client/http/url.ts";

/** Cannot match within a key or a value, whose quotes JSON escapes. */
const unrepeatableVerb = /[{,]\s*"verb"\s*:\s*"(?:add|sequence|cas|delete-cas|unlock|check-[a-z-]+)"/iu;

/**
 * Adds the caller's idempotency key if the route accepts one, or a random key if it declares a `defaultKey`. Unlike a
 * header, the parameter needs no CORS setting.
 */
export function withIdempotencyKey(request: ClassifiedRequest, given: string | undefined): ClassifiedRequest {
  const { route, traits, target } = request;
  if (!traits.acceptsKey || parameterOf(route, "idempotency-key") !== undefined) return request;
  if (given === undefined && !needsKey(request)) return request;
  // Browsers offer `randomUUID` only to HTTPS pages.
  const key = given ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
  return {
    ...request,
    // Only a caller's own key is a promise to apply the write once.
    traits: given === undefined ? traits : { ...traits, features: [...traits.features, "proconsul"] },
    target: withParameter(target, "idempotency-key", key),
    route: { ...route, query: { ...route.query, "idempotency-key": key } },
  };
}

function needsKey({ traits: { defaultKey }, body }: ClassifiedRequest): boolean {
  if (defaultKey !== "by-verb") return defaultKey === "always";
  return body instanceof Uint8Array && unrepeatableVerb.test(new TextDecoder().decode(body));
}
