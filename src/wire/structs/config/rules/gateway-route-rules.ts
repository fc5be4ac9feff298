/** Normalizes and validates API gateway routes. Source: Consul's config_entry_routes.go. */
import { quoteGo } from "../../../../lib/go/quote.ts";
import type { HTTPMatch, HTTPRoute, HTTPRouteRule, RouteTarget, TCPRoute } from "../gateway-routes.ts";
import type { ResourceReference } from "../status.ts";
import { isHostName } from "./defaults-rules.ts";
import {
  enterpriseText,
  gatewayRateProblems,
  jwtProblems,
  targetLimitProblems,
} from "./gateway-policy-rules.ts";
import { httpMethods } from "./http-rules.ts";
import { asMultiError, first, metaProblems, type Problems } from "./problems.ts";
import { retryConditionProblems } from "./route-rules.ts";

function normalParents(parents: readonly ResourceReference[] | null): readonly ResourceReference[] | null {
  return parents && parents.map((one) => ({ ...one, Kind: one.Kind || "api-gateway" }));
}

const normalMatch = (match: HTTPMatch): HTTPMatch => ({
  ...match,
  Method: match.Method.toUpperCase(),
  Path: match.Path.Match === "" ? { Match: "prefix", Value: "/" } : match.Path,
});

export function normalizeHttpRoute(entry: HTTPRoute): HTTPRoute {
  const normal = (rule: HTTPRouteRule): HTTPRouteRule => ({
    ...rule,
    Matches: rule.Matches && rule.Matches.map(normalMatch),
    Services: rule.Services && rule.Services.map((one) => ({ ...one, Weight: Math.max(1, one.Weight) })),
  });
  return { ...entry, Parents: normalParents(entry.Parents), Rules: entry.Rules && entry.Rules.map(normal) };
}

export function normalizeTcpRoute(entry: TCPRoute): TCPRoute {
  return { ...entry, Parents: normalParents(entry.Parents) };
}

function* parentProblems(parents: readonly ResourceReference[] | null): Problems {
  const seen = new Set<string>();
  for (const { Kind: kind, Name, SectionName } of parents ?? []) {
    if (kind !== "api-gateway") yield `unsupported parent kind: ${quoteGo(kind)}, must be 'api-gateway'`;
    const key = JSON.stringify([Name, SectionName]);
    if (seen.has(key)) yield "route parents must be unique";
    seen.add(key);
  }
}

export function* tcpRouteProblems(entry: TCPRoute): Problems {
  if ((entry.Services ?? []).length > 1) yield "tcp-route currently only supports one service";
  yield* parentProblems(entry.Parents);
  yield* asMultiError(metaProblems(entry.Meta));
  for (const [at, target] of (entry.Services ?? []).entries()) {
    yield* first(targetProblems(target), `Service[${at}], `);
  }
}

export function* httpRouteProblems(entry: HTTPRoute): Problems {
  for (const host of entry.Hostnames ?? []) {
    if (host.includes("*")) yield `host ${quoteGo(host)} must not be a wildcard`;
    if (!isHostName(host)) yield `host ${quoteGo(host)} must be a valid DNS hostname`;
  }
  yield* parentProblems(entry.Parents);
  yield* asMultiError(metaProblems(entry.Meta));
  for (const [at, { Matches }] of (entry.Rules ?? []).entries()) {
    for (const [matchIndex, match] of (Matches ?? []).entries()) {
      yield* first(matchProblems(match), `Rule[${at}], Match[${matchIndex}], `);
    }
  }
  for (const [at, rule] of (entry.Rules ?? []).entries()) yield* first(ruleProblems(rule), `Rule[${at}], `);
  yield* certificateProblems(entry);
}

function* ruleProblems(rule: HTTPRouteRule): Problems {
  yield* filterProblems(rule);
  for (const [at, target] of (rule.Services ?? []).entries()) {
    yield* first(filterProblems(target), `Service[${at}], `);
    yield* first(targetProblems(target), `Service[${at}], `);
  }
}

function* filterProblems({
  Filters,
  ResponseFilters,
}: Pick<HTTPRouteRule, "Filters" | "ResponseFilters">): Problems {
  if (Filters.ExtAuthz !== null) yield enterpriseText("Filters.ExtAuthz");
  if ((Filters.ExtProc ?? []).length > 0) yield enterpriseText("Filters.ExtProc");
  yield* retryConditionProblems(Filters.RetryFilter?.RetryOn ?? null, "Filters.RetryFilter");
  for (const name of ["RequestTimeout", "IdleTimeout"] as const) {
    if ((Filters.TimeoutFilter?.[name] ?? 0) < 0) yield `Filters.TimeoutFilter.${name} cannot be negative`;
  }
  yield* jwtProblems(Filters.JWT, "Filters.JWT");
  yield* gatewayRateProblems(Filters.RateLimits, "Filters.RateLimits");

  // Envoy would reject the routes of the whole listener.
  for (const { Add, Set: set, Remove } of ResponseFilters.Headers ?? []) {
    for (const name of [...Object.keys({ ...Add, ...set }), ...(Remove ?? [])]) {
      if (!headerName.test(name) || name.toLowerCase() === "host") {
        yield `ResponseFilters cannot change the header ${quoteGo(name)}`;
      }
    }
    for (const [name, value] of [...Object.entries(Add ?? {}), ...Object.entries(set ?? {})]) {
      if (/[\r\n\0]/u.test(value)) {
        yield `ResponseFilters has a control character in the header ${quoteGo(name)}`;
      }
    }
  }
}

/** A token of RFC 9110. */
const headerName = /^[\w!#$%&'*+.^`|~-]+$/u;

function* targetProblems({ Limits, TLS }: RouteTarget): Problems {
  yield* targetLimitProblems(Limits, "Limits");
  if (TLS?.SDS?.CertResource === "") yield "TLS.SDS.CertResource is required";
}

/** SNI selects the certificate before a rule is known, so all targets of a route must agree on it. */
function* certificateProblems({ Rules, Hostnames }: HTTPRoute): Problems {
  const all = (Rules ?? []).flatMap(({ Services }) => Services ?? []).flatMap(({ TLS }) => TLS?.SDS ?? []);
  if (all.length > 0 && (Hostnames ?? []).length === 0) {
    yield "a route whose service sets TLS.SDS must have Hostnames";
  }
  const clusters = new Set(all.flatMap(({ ClusterName }) => ClusterName || []));
  if (clusters.size > 1 || new Set(all.map(({ CertResource }) => CertResource)).size > 1) {
    yield "the services of a route must not set different TLS.SDS certificates";
  }
}

const headerMatchTypes = ["exact", "prefix", "regex", "suffix", "present"];
const queryMatchTypes = ["exact", "regex", "present"];

function* matchProblems({ Method: method, Query, Headers, Path: path }: HTTPMatch): Problems {
  if (method !== "" && !httpMethods.has(method)) yield `Method contains an invalid method ${quoteGo(method)}`;

  for (const [at, { Name, Match }] of (Query ?? []).entries()) {
    if (Name === "") yield `Query[${at}], missing required Name field`;
    if (!queryMatchTypes.includes(Match)) {
      yield `Query[${at}], match type should be one of present, exact, or regex`;
    }
  }

  for (const [at, { Name, Match, Value, Invert }] of (Headers ?? []).entries()) {
    if (Name === "") yield `Headers[${at}], missing required Name field`;
    // Proxies get no condition for an empty value, so the rule would match the requests that it is to exclude.
    if (Invert && Value === "" && Match !== "present") {
      yield `Headers[${at}], an inverted match requires a Value`;
    }
    if (!headerMatchTypes.includes(Match)) {
      yield `Headers[${at}], match type should be one of present, exact, prefix, suffix, or regex`;
    }
  }

  if (!["exact", "prefix", "regex"].includes(path.Match)) {
    yield "Path, match type should be one of exact, prefix, or regex";
  }
  if (path.Match !== "regex" && !path.Value.startsWith("/")) {
    yield `Path, ${path.Match} type match doesn't start with '/': ${quoteGo(path.Value)}`;
  }
}
