/** Validates the limits on inbound requests. Source: Consul's `service-defaults` reference, and Envoy's bounds. */
import { GoRegexp } from "../../../../lib/go/regexp.ts";
import type { RateLimits, RequestRate } from "../defaults.ts";
import { pathProblems } from "./http-rules.ts";
import type { Problems } from "./problems.ts";

const headersKbMax = 8_192;
const tokensMax = 2 ** 32 - 1;

/** `null` and 0 leave Envoy's default of 60 KiB. */
export function* headerSizeProblems(sizeKb: number | null): Problems {
  if (sizeKb !== null && (sizeKb < 0 || sizeKb > headersKbMax)) {
    yield `MaxRequestHeadersKB must be between 0 and ${headersKbMax}, not ${sizeKb}`;
  }
}

export function* rateLimitProblems(limits: RateLimits | null): Problems {
  if (limits === null) return;
  const where = "RateLimits.InstanceLevel";
  yield* rateProblems(limits.InstanceLevel, where);
  for (const [at, route] of (limits.InstanceLevel.Routes ?? []).entries()) {
    const location = `${where}.Routes[${at}]`;
    if (route.PathExact + route.PathPrefix + route.PathRegex === "") {
      yield `${location} must contain one of PathExact, PathPrefix, or PathRegex`;
    }
    yield* pathProblems(route, location, ".");
    yield* regexProblems(route.PathRegex, `${location}.PathRegex`);
    if (route.RequestsPerSecond === 0) yield `${location}.RequestsPerSecond must be greater than 0`;
    else yield* rateProblems(route, location);
  }
}

export function* rateProblems(rate: RequestRate, location: string): Problems {
  for (const name of ["RequestsPerSecond", "RequestsMaxBurst"] as const) {
    if (rate[name] < 0 || rate[name] > tokensMax) {
      yield `${location}.${name} must be between 0 and ${tokensMax}`;
    }
  }
  if (rate.RequestsPerSecond === 0 && rate.RequestsMaxBurst > 0) {
    yield `${location}.RequestsPerSecond must be greater than 0 if RequestsMaxBurst is set`;
  }
}

/** Envoy would reject the whole route configuration, which also carries the intentions. */
function* regexProblems(pattern: string, location: string): Problems {
  const compiled = GoRegexp.compile(pattern);
  if ("problem" in compiled) yield `${location} is invalid: ${compiled.problem}`;
}
