/**
 * Finds the settings of a config entry that Consul accepts and Envoy cannot serve. Writes are rejected for them.
 * Entries that are already stored, replicated or in `config_entries.bootstrap` still load.
 */
import { isPort } from "../../wire/definitions/port-rules.ts";
import { exposeProblems } from "../../wire/definitions/service-rules.ts";
import type { ServiceRoute } from "../../wire/structs/config/chain.ts";
import type { UpstreamConfig } from "../../wire/structs/config/defaults.ts";
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";
import type {
  HTTPMatch,
  HTTPRoute,
  HTTPRouteRule,
  RouteTarget,
} from "../../wire/structs/config/gateway-routes.ts";
import { first, type Problems } from "../../wire/structs/config/rules/problems.ts";
import { balancerProblems, outlierProblems } from "./clusters.ts";
import {
  conditionProblems,
  headerChangeProblems,
  textProblem,
  type Conditions,
  type HeaderChanges,
} from "./http.ts";
import { jwtProviderProblems } from "./jwt-provider.ts";

/** Returns the first such setting of a valid entry, with its place. */
export function envoyProblem(entry: ConfigEntry): string | undefined {
  const [problem] = [...first(listenerProblems(entry)), ...first(clusterProblems(entry))];
  return problem;
}

/** Returns the reason why a stored route cannot be served. A cluster's setting is none, since proxies omit it. */
export function listenerProblem(entry: ConfigEntry): string | undefined {
  const [problem] = listenerProblems(entry);
  return problem;
}

function* clusterProblems(entry: ConfigEntry): Problems {
  if (entry.Kind === "service-resolver") yield* first(balancerProblems(entry.LoadBalancer), "LoadBalancer, ");
  if (entry.Kind === "service-defaults" && entry.UpstreamConfig !== null) {
    const { Defaults, Overrides } = entry.UpstreamConfig;
    if (Defaults !== null) yield* first(upstreamProblems(Defaults), "UpstreamConfig.Defaults, ");
    yield* inEach("UpstreamConfig.Overrides", Overrides, upstreamProblems);
  }
  if (entry.Kind === "ingress-gateway" || entry.Kind === "api-gateway") {
    yield* first(outlierProblems(entry.Defaults), "Defaults, ");
  }
  if (entry.Kind === "ingress-gateway") {
    yield* inEach("Listeners", entry.Listeners, ({ Services }) =>
      inEach("Services", Services, outlierProblems),
    );
  }
  if (entry.Kind === "http-route") yield* inEach("Rule", entry.Rules, targetProblems);
  if (entry.Kind === "tcp-route") yield* targetProblems(entry);
}

function* upstreamProblems(upstream: UpstreamConfig): Problems {
  yield* outlierProblems(upstream);
  yield* outlierProblems(upstream.Limits);
}

function targetProblems({ Services }: { readonly Services: readonly RouteTarget[] | null }): Problems {
  return inEach("Service", Services, ({ Limits }) => outlierProblems(Limits));
}

function listenerProblems(entry: ConfigEntry): Problems {
  if (entry.Kind === "service-defaults" || entry.Kind === "proxy-defaults") {
    const ports = inEach("Expose.Paths", entry.Expose.Paths, ({ LocalPathPort: port }) =>
      isPort(port) ? [] : [`invalid LocalPathPort: ${port}`],
    );
    return [...exposeProblems(entry), ...ports];
  }
  if (entry.Kind === "jwt-provider") return jwtProviderProblems(entry);
  if (entry.Kind === "http-route") return httpRouteProblems(entry);
  if (entry.Kind === "service-router") return inEach("Route", entry.Routes, routeProblems);
  if (entry.Kind === "service-splitter") return inEach("Splits", entry.Splits, changeProblems);
  if (entry.Kind === "ingress-gateway") {
    return inEach("Listeners", entry.Listeners, ({ Services }) =>
      inEach("Services", Services, changeProblems),
    );
  }
  if (entry.Kind !== "service-intentions") return [];
  return inEach("Sources", entry.Sources, (source) =>
    inEach("Permissions", source.Permissions, ({ HTTP }) => conditionProblems(HTTP)),
  );
}

function* inEach<T>(name: string, list: readonly T[] | null, problemsIn: (item: T) => Problems): Problems {
  for (const [at, item] of (list ?? []).entries()) yield* first(problemsIn(item), `${name}[${at}], `);
}

function* changeProblems({ RequestHeaders, ResponseHeaders }: HeaderChanges): Problems {
  yield* headerChangeProblems([RequestHeaders]);
  yield* headerChangeProblems([ResponseHeaders]);
}

function* rewriteProblems(path: string): Problems {
  const problem = textProblem(path);
  if (problem !== undefined) yield `the rewritten path ${problem}`;
}

function* routeProblems({ Match, Destination }: ServiceRoute): Problems {
  yield* conditionProblems(Match?.HTTP);
  if (Destination === null) return;
  yield* changeProblems(Destination);
  yield* rewriteProblems(Destination.PrefixRewrite);
}

function* httpRouteProblems({ Hostnames, Rules }: HTTPRoute): Problems {
  if ((Hostnames ?? []).some((host) => textProblem(host) !== undefined)) {
    yield "a hostname has a control character";
  }
  yield* inEach("Rule", Rules, ruleProblems);
}

function* ruleProblems(rule: HTTPRouteRule): Problems {
  yield* inEach("Match", rule.Matches, (match) => conditionProblems(conditionsOf(match)));
  yield* filterProblems([rule]);
  yield* inEach("Service", rule.Services, (target) => filterProblems([rule, target]));
}

function* filterProblems(all: readonly Pick<HTTPRouteRule, "Filters" | "ResponseFilters">[]): Problems {
  yield* headerChangeProblems(all.flatMap(({ Filters }) => Filters.Headers ?? []));
  yield* headerChangeProblems(all.flatMap(({ ResponseFilters }) => ResponseFilters.Headers ?? []));
  for (const { Filters } of all) yield* rewriteProblems(Filters.URLRewrite?.Path ?? "");
}

function conditionsOf({ Path, Headers, Query }: HTTPMatch): Conditions {
  const patternOf = ({ Match, Value }: HTTPMatch["Path"]): string => (Match === "regex" ? Value : "");
  const named = (list: HTTPMatch["Query"]): Conditions["Header"] =>
    list && list.map((one) => ({ Name: one.Name, Regex: patternOf(one) }));
  return { PathRegex: patternOf(Path), Header: named(Headers), QueryParam: named(Query) };
}
