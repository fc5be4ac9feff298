/** Envoy's local rate limit: a token bucket per proxy, which answers 429 when it is empty. */
import type { RateLimits, RequestRate } from "../../wire/structs/config/defaults.ts";
import { extension, typed, type Message } from "./proto.ts";
import { pathMatchFields } from "./request-match.ts";

const filterName = "envoy.filters.http.local_ratelimit";
const filterType = "envoy.extensions.filters.http.local_ratelimit.v3.LocalRateLimit";
const statPrefix = "local_ratelimit";
const always = { defaultValue: { numerator: 100 } };

/** Limits nothing by itself. The buckets are in the routes, so that changing a limit drains no connections. */
export const rateLimitFilter = extension(filterName, filterType, { statPrefix });

const bucketOf = ({ RequestsPerSecond: rate, RequestsMaxBurst: burst }: RequestRate): Message => ({
  maxTokens: burst || rate,
  tokensPerFill: rate,
  fillInterval: "1s",
});

/**
 * Builds the entry in `typedPerFilterConfig` that gives a route or route configuration its own bucket. A request also
 * needs a token from each of the `named` buckets that its route selects with a `generic_key` action.
 */
export function rateLimitConfig(
  rate: RequestRate,
  named: ReadonlyMap<string, RequestRate> = new Map(),
): Message {
  if (rate.RequestsPerSecond === 0) return {};
  const descriptors = [...named].map(([value, limit]) => ({
    entries: [{ key: "generic_key", value }],
    tokenBucket: bucketOf(limit),
  }));
  return {
    [filterName]: typed(filterType, {
      statPrefix,
      tokenBucket: bucketOf(rate),
      ...(descriptors.length === 0 ? {} : { descriptors }),
      filterEnabled: { runtimeKey: "local_rate_limit_enabled", ...always },
      filterEnforced: { runtimeKey: "local_rate_limit_enforced", ...always },
    }),
  };
}

export const hasRouteLimits = (limits: RateLimits | null): boolean =>
  (limits?.InstanceLevel.Routes ?? []).length > 0;

export const hasRateLimits = (limits: RateLimits | null): boolean =>
  hasRouteLimits(limits) || (limits?.InstanceLevel.RequestsPerSecond ?? 0) > 0;

/** Builds the routes of a service's inbound requests: one per limited path, then one for the rest. */
export function inboundRoutes(route: Message, limits: RateLimits | null): readonly Message[] {
  const limited = (match: Message, rate: RequestRate | undefined): Message =>
    rate === undefined || rate.RequestsPerSecond === 0
      ? { match, route }
      : { match, route, typedPerFilterConfig: rateLimitConfig(rate) };
  return [
    ...(limits?.InstanceLevel.Routes ?? []).map((one) => limited(pathMatchFields(one), one)),
    limited({ prefix: "/" }, limits?.InstanceLevel),
  ];
}
