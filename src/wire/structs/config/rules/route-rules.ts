/**
 * Normalizes and validates `service-router` and `service-splitter`. Source: Consul's config_entry_discoverychain.go.
 */
import { quoteGo } from "../../../../lib/go/quote.ts";
import type { ServiceRoute, ServiceRouter, ServiceSplitter } from "../chain.ts";
import type { HTTPHeaderModifiers } from "../common.ts";
import { headerMatchTypes, methodProblems, namedProblems, pathProblems, upperCase } from "./http-rules.ts";
import { asMultiError, metaProblems, type Problems } from "./problems.ts";

export function normalizeRouter(entry: ServiceRouter): ServiceRouter {
  const normal = (route: ServiceRoute): ServiceRoute => {
    const http = route.Match?.HTTP ?? null;
    return http === null
      ? route
      : { ...route, Match: { HTTP: { ...http, Methods: upperCase(http.Methods) } } };
  };
  return { ...entry, Routes: entry.Routes && entry.Routes.map(normal) };
}

export function* routerProblems(entry: ServiceRouter): Problems {
  if (entry.Name === "") yield "Name is required";
  yield* asMultiError(metaProblems(entry.Meta));
  for (const [at, route] of (entry.Routes ?? []).entries()) yield* routeProblems(route, `Route[${at}]`);
}

const retryReasons: ReadonlySet<string> = new Set([
  "5xx",
  "gateway-error",
  "reset",
  "connect-failure",
  "envoy-ratelimited",
  "retriable-4xx",
  "refused-stream",
  "cancelled",
  "deadline-exceeded",
  "internal",
  "resource-exhausted",
  "unavailable",
]);

function* routeProblems(
  { Match: match, Destination: destination }: ServiceRoute,
  location: string,
): Problems {
  const http = match?.HTTP ?? null;
  if (http !== null) {
    yield* pathProblems(http, location, " ");
    yield* namedProblems(http.Header, `${location} Header`, headerMatchTypes);
    yield* namedProblems(http.QueryParam, `${location} QueryParam`, "Present, Exact, or Regex");
    yield* methodProblems(http.Methods, `${location} `);
  }
  if (destination === null) return;
  const hasPrefix = http !== null && http.PathExact + http.PathPrefix !== "";
  if (destination.PrefixRewrite !== "" && !hasPrefix) {
    yield `${location} cannot make use of PrefixRewrite without configuring either PathExact or PathPrefix`;
  }
  yield* retryConditionProblems(destination.RetryOn, location);
}

export function* retryConditionProblems(conditions: readonly string[] | null, location: string): Problems {
  const odd = (conditions ?? []).find((reason) => !retryReasons.has(reason));
  if (odd !== undefined) yield `${location} contains an invalid retry condition: ${quoteGo(odd)}`;
}

/** Weights count in hundredths of a percent. */
const hundredths = (weight: number): number => Math.round(weight * 100);
const totalWeight = 100 * 100;

export function normalizeSplitter(entry: ServiceSplitter): ServiceSplitter {
  const Splits =
    entry.Splits &&
    entry.Splits.map((one) => ({
      ...one,
      Weight: hundredths(one.Weight) / 100,
      RequestHeaders: withMaps(one.RequestHeaders),
      ResponseHeaders: withMaps(one.ResponseHeaders),
    }));
  return { ...entry, Splits };
}

/** Replaces nil maps with empty ones. Consul 1.16 panics on a nil map when it merges nested splitters. */
function withMaps(headers: HTTPHeaderModifiers | null): HTTPHeaderModifiers | null {
  return headers && { ...headers, Add: headers.Add ?? {}, Set: headers.Set ?? {} };
}

export function* splitterProblems(entry: ServiceSplitter): Problems {
  const splits = entry.Splits ?? [];
  if (entry.Name === "") yield "Name is required";
  if (splits.length === 0) yield "no splits configured";
  yield* asMultiError(metaProblems(entry.Meta));
  const seen = new Set<string>();
  // Splits with header modifiers may share a destination.
  const plain = splits.filter((one) => one.RequestHeaders === null && one.ResponseHeaders === null);
  for (const { Service, ServiceSubset, Namespace, Partition } of plain) {
    const location = `service=${quoteGo(Service || entry.Name)}, subset=${quoteGo(ServiceSubset)}`;
    const target = `${location}, namespace=${quoteGo(Namespace)}, partition=${quoteGo(Partition)}`;
    if (seen.has(target)) yield `split destination occurs more than once: ${target}`;
    seen.add(target);
  }
  for (const [at, { Weight }] of splits.entries()) {
    if (Weight < 0) yield `Splits[${at}] has the negative weight ${Weight}`;
  }
  const sum = splits.reduce((total, { Weight }) => total + hundredths(Weight), 0);
  if (sum !== totalWeight) yield `the sum of all split weights must be 100, not ${(sum / 100).toFixed(6)}`;
}
