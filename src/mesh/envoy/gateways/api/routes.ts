/** Builds the route configuration of an API gateway listener from its rules and the chains of their targets. */
import type { APIGatewayListener } from "../../../../wire/structs/config/api-gateway.ts";
import { ServiceRouteDestination, ServiceRouteHTTPMatch } from "../../../../wire/structs/config/chain.ts";
import type { HTTPHeaderModifiers } from "../../../../wire/structs/config/common.ts";
import type {
  HTTPRoute,
  HTTPRouteRule,
  HTTPService,
} from "../../../../wire/structs/config/gateway-routes.ts";
import { requiredProviders } from "../../../api-gateway/jwt-policy.ts";
import { rulesByHost, type MatchedRule } from "../../../api-gateway/rules.ts";
import { mergeHeaders } from "../../../chain/headers.ts";
import { conditionProblems } from "../../../envoy-rules/http.ts";
import type { Message } from "../../proto.ts";
import {
  headerModifierFields,
  routeActionFields,
  routeMatch,
  routeTable,
  type ChainRoute,
} from "../../routes.ts";
import { domainsAt } from "../domains.ts";
import { conditionsOf, joinMatches } from "./conditions.ts";
import type { JwtGuard } from "./jwt-guard.ts";
import { RateBuckets } from "./rate-buckets.ts";

export interface RouteTableInputs {
  readonly listener: APIGatewayListener;
  /** Returns the routes of a service's chain; none while it is unknown or unreachable. */
  readonly routesOf: (service: string) => readonly ChainRoute[];
  readonly guard: JwtGuard;
}

export function listenerTable(name: string, routes: readonly HTTPRoute[], parts: RouteTableInputs): Message {
  const { listener } = parts;
  const buckets = new RateBuckets(listener.RateLimits);
  const byHost = rulesByHost(listener, routes);
  const hosts = [...byHost].map(([host, rules]) => ({
    name: host,
    // Another route may name this host with the port.
    domains: domainsAt([host], listener.Port).filter((domain) => domain === host || !byHost.has(domain)),
    routes: rules.flatMap((rule) => ruleRoutes(rule, buckets, parts)),
  }));
  return { ...routeTable(name, hosts), ...buckets.tableFields() };
}

/** The Gateway API's response for a rule without a valid backend. */
const directResponse = { status: 500 };

const million = 1_000_000;

const weightOf = ({ Weight }: HTTPService): number => Math.max(1, Weight);

/**
 * Gives each target its own routes, because weighted clusters cannot differ in timeouts, retries, JWTs or routers.
 * Envoy draws one random number per request for all runtime fractions, so cumulative shares divide the traffic.
 */
function ruleRoutes(matched: MatchedRule, buckets: RateBuckets, parts: RouteTableInputs): readonly Message[] {
  const { id, rule } = matched;
  const conditions = conditionsOf(matched.match);
  const targets = (rule.Services ?? [])
    .map((target, at) => ({ target, at, routes: parts.routesOf(target.Name) }))
    .filter(({ routes }) => routes.some(({ action }) => action !== undefined));
  if (targets.length === 0) {
    const [problem] = conditionProblems(conditions);
    return problem === undefined ? [{ match: routeMatch(conditions), directResponse }] : [];
  }

  const total = targets.reduce((sum, { target }) => sum + weightOf(target), 0);
  let covered = 0;
  return targets.flatMap(({ target, at, routes }, index) => {
    covered += weightOf(target);
    const defaultValue = { numerator: Math.round((covered / total) * million), denominator: "MILLION" };
    const share = index === targets.length - 1 ? {} : { runtimeFraction: { defaultValue } };

    const [targetFilters, shared] = [target.Filters, rule.Filters];
    const jwt = parts.guard.routeFields(requiredProviders(parts.listener, [targetFilters.JWT, shared.JWT]));
    const limits = buckets.actionFields({
      [id]: shared.RateLimits,
      [`${id}/${at}`]: targetFilters.RateLimits,
    });
    const gateway = { conditions, rewrite: targetFilters.URLRewrite?.Path ?? shared.URLRewrite?.Path ?? "" };

    return routes.flatMap(({ Match, Destination, action }): readonly Message[] => {
      const inner = Destination ?? ServiceRouteDestination.zero;
      const router = { conditions: Match?.HTTP ?? ServiceRouteHTTPMatch.zero, rewrite: inner.PrefixRewrite };
      const joint = joinMatches(gateway, router);
      if (joint === undefined) return [];
      if (action === undefined) return [{ match: { ...joint.match, ...share }, directResponse }];
      const to = destinationOf(rule, target, inner);
      const route = { ...action, ...joint.rewrite, ...routeActionFields(to), ...limits };
      return [{ match: { ...joint.match, ...share }, route, ...headerModifierFields(to), ...jwt }];
    });
  });
}

/** Timeouts and retries come from the target, else the rule, else the router. Header changes add up. */
function destinationOf(
  rule: HTTPRouteRule,
  target: HTTPService,
  inner: ServiceRouteDestination,
): ServiceRouteDestination {
  const [targetFilters, shared] = [target.Filters, rule.Filters];
  const timeout = (name: "RequestTimeout" | "IdleTimeout"): number =>
    targetFilters.TimeoutFilter?.[name] || shared.TimeoutFilter?.[name] || inner[name];

  return {
    ...inner,
    ...(targetFilters.RetryFilter ?? shared.RetryFilter),
    PrefixRewrite: "",
    RequestTimeout: timeout("RequestTimeout"),
    IdleTimeout: timeout("IdleTimeout"),
    RequestHeaders: mergeAll([
      ...(shared.Headers ?? []),
      ...(targetFilters.Headers ?? []),
      inner.RequestHeaders,
    ]),
    ResponseHeaders: mergeAll([
      inner.ResponseHeaders,
      ...(rule.ResponseFilters.Headers ?? []),
      ...(target.ResponseFilters.Headers ?? []),
    ]),
  };
}

/** Merges halves, since a running total would be copied for each filter. */
function mergeAll(changes: readonly (HTTPHeaderModifiers | null)[]): HTTPHeaderModifiers | null {
  if (changes.length <= 1) return changes[0] ?? null;
  const half = changes.length >> 1;
  return mergeHeaders(mergeAll(changes.slice(0, half)), mergeAll(changes.slice(half)));
}
