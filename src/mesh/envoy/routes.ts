/** Builds Envoy routes from a discovery chain's router and splitters. */
import type { HTTPHeaderModifiers } from "../../wire/structs/config/common.ts";
import type { LoadBalancer, ServiceRoute } from "../../wire/structs/config/chain.ts";
import type { CompiledDiscoveryChain, DiscoveryGraphNode } from "../../wire/structs/discovery-chain.ts";
import { hashPolicyProblem, type HashPolicy } from "../envoy-rules/clusters.ts";
import { conditionProblems, headerChangeProblem, type HeaderChanges } from "../envoy-rules/http.ts";
import { clusterOfTarget } from "./names.ts";
import { durationOfNs, type Message } from "./proto.ts";
import { headerMatches, pathMatchFields, stringMatch } from "./request-match.ts";

/** Builds a named route configuration for RDS. */
export function routeTable(name: string, virtualHosts: readonly Message[]): Message {
  return { name, virtualHosts };
}

/** Builds a virtual host for `domains`. */
export function chainHost(chain: CompiledDiscoveryChain, name: string, domains: readonly string[]): Message {
  return { name, domains, routes: routesOf(chain) };
}

/** Fields of a route without a reachable target. Omitting the route would hand its requests to a broader one. */
export const unavailable: Message = { directResponse: { status: 503 } };

function routesOf(chain: CompiledDiscoveryChain): readonly Message[] {
  return chainRoutes(chain).map(({ Match: match, Destination: to, action }) => ({
    match: routeMatch(match?.HTTP ?? null),
    ...(action === undefined ? unavailable : { route: { ...action, ...routeActionFields(to) } }),
    ...headerModifierFields(to),
  }));
}

export interface ChainRoute extends ServiceRoute {
  /** Route action fields that select the clusters; `undefined` if no target is reachable. */
  readonly action: Message | undefined;
}

/** Returns the routes in order. A chain without a router has one route for all requests. */
export function chainRoutes(chain: CompiledDiscoveryChain): readonly ChainRoute[] {
  const start = nodeOf(chain, chain.StartNode);
  const plain = { Match: null, Destination: null };
  if (start?.Type !== "router") {
    const action = actionOf(chain, start);
    const timeout = start?.Resolver?.RequestTimeout ?? 0;
    if (action === undefined) return [];
    return [{ ...plain, action: { ...action, ...(timeout > 0 ? { timeout: durationOfNs(timeout) } : {}) } }];
  }
  return (start.Routes ?? []).flatMap(({ Definition: definition, NextNode: next }) => {
    const action = actionOf(chain, nodeOf(chain, next));
    // Consul stores conditions that would make Envoy reject all routes.
    const [problem] = conditionProblems(definition?.Match?.HTTP);
    return problem !== undefined ? [] : [{ ...(definition ?? plain), action }];
  });
}

function nodeOf(chain: CompiledDiscoveryChain, name: string): DiscoveryGraphNode | undefined {
  return chain.Nodes?.[name] ?? undefined;
}

/** Returns `undefined` if all targets are unreachable. */
function actionOf(chain: CompiledDiscoveryChain, node: DiscoveryGraphNode | undefined): Message | undefined {
  if (node === undefined) return undefined;
  const to = node.Type === "splitter" ? weightedClusterFields(chain, node) : clusterMember(chain, node);
  return to === undefined ? undefined : { ...to, ...hashPolicyFields(node.LoadBalancer) };
}

function clusterName(
  chain: CompiledDiscoveryChain,
  node: DiscoveryGraphNode | undefined,
): string | undefined {
  return clusterOfTarget(chain, chain.Targets?.[node?.Resolver?.Target ?? ""]);
}

function clusterMember(chain: CompiledDiscoveryChain, node: DiscoveryGraphNode): Message | undefined {
  const cluster = clusterName(chain, node);
  return cluster === undefined ? undefined : { cluster };
}

/** Divides all traffic among the reachable splits in proportion to their weights. */
function weightedClusterFields(
  chain: CompiledDiscoveryChain,
  { Splits: splits }: DiscoveryGraphNode,
): Message | undefined {
  const reachable = (splits ?? []).flatMap(({ Definition: definition, NextNode: next, Weight: percent }) => {
    const name = clusterName(chain, nodeOf(chain, next));
    // Counts in units of the smallest share, 0.01 %. An entry written by Consul may have a negative weight.
    const units = Math.max(0, Math.round(percent * 100));
    return name === undefined ? [] : [{ name, units, definition }];
  });
  const total = reachable.reduce((sum, { units }) => sum + units, 0);
  if (total === 0) return undefined;

  const shares = reachable.map(({ units }) => Math.floor((units * 10_000) / total));
  const remainder = 10_000 - shares.reduce((sum, share) => sum + share, 0);
  const largest = shares.indexOf(Math.max(...shares));
  const weights = shares.map((share, index) => (index === largest ? share + remainder : share));

  // Envoy's weights are integers with a default total of 100.
  const divisor = weights.every((weight) => weight % 100 === 0) ? 100 : 1;
  const clusters = reachable.map(({ name, definition }, index) => ({
    name,
    weight: (weights[index] ?? 0) / divisor,
    ...headerModifierFields(definition),
  }));
  return { weightedClusters: { clusters, ...(divisor === 100 ? {} : { totalWeight: 10_000 }) } };
}

export function routeMatch(http: NonNullable<ServiceRoute["Match"]>["HTTP"]): Message {
  if (http === null) return { prefix: "/" };
  const headers = headerMatches(http.Header, http.Methods);
  const queryParameters = (http.QueryParam ?? []).flatMap((param) => {
    const text = stringMatch({ Exact: param.Exact, Regex: param.Regex });
    if (text === undefined && !param.Present) return [];
    return [{ name: param.Name, ...(text === undefined ? { presentMatch: true } : { stringMatch: text }) }];
  });
  return {
    ...pathMatchFields(http),
    ...(headers.length === 0 ? {} : { headers }),
    ...(queryParameters.length === 0 ? {} : { queryParameters }),
  };
}

/** Builds the route action's prefix rewrite, timeouts and retry policy. */
export function routeActionFields(to: ServiceRoute["Destination"]): Message {
  if (to === null) return {};
  const { PrefixRewrite: prefixRewrite, RequestTimeout: timeout, IdleTimeout: idleTimeout } = to;
  return {
    ...(prefixRewrite === "" ? {} : { prefixRewrite }),
    ...(timeout > 0 ? { timeout: durationOfNs(timeout) } : {}),
    ...(idleTimeout > 0 ? { idleTimeout: durationOfNs(idleTimeout) } : {}),
    ...retryPolicyFields(to),
  };
}

function retryPolicyFields(to: NonNullable<ServiceRoute["Destination"]>): Message {
  const { NumRetries: numRetries, RetryOnStatusCodes: codes } = to;
  const hasCodes = codes !== null && codes.length > 0;
  const reasons = new Set(to.RetryOn);
  if (to.RetryOnConnectFailure) reasons.add("connect-failure");
  if (hasCodes) reasons.add("retriable-status-codes");
  if (numRetries === 0 && reasons.size === 0) return {};
  return {
    retryPolicy: {
      retryOn: [...reasons].join(","),
      ...(numRetries === 0 ? {} : { numRetries }),
      ...(hasCodes ? { retriableStatusCodes: codes } : {}),
    },
  };
}

/** Builds the header modifiers of a route, virtual host or weighted cluster. Omits those that Envoy refuses. */
export function headerModifierFields(changes: HeaderChanges | null): Message {
  const request = changes?.RequestHeaders ?? null;
  const response = changes?.ResponseHeaders ?? null;
  return {
    ...(request === null
      ? {}
      : { requestHeadersToAdd: added(request), requestHeadersToRemove: removed(request) }),
    ...(response === null
      ? {}
      : { responseHeadersToAdd: added(response), responseHeadersToRemove: removed(response) }),
  };
}

function removed({ Remove }: HTTPHeaderModifiers): readonly string[] {
  return (Remove ?? []).filter((name) => headerChangeProblem(name) === undefined);
}

function added({ Add, Set }: HTTPHeaderModifiers): readonly Message[] {
  const each = (headers: typeof Add, how: Message): readonly Message[] =>
    Object.entries(headers ?? {})
      .filter(([key, value]) => headerChangeProblem(key, value) === undefined)
      .map(([key, value]) => ({ header: { key, value }, ...how }));
  // Newer Envoys use `append_action`, which the versions supported by Consul 1.16 lack.
  return [...each(Add, {}), ...each(Set, { append: false })];
}

/** Builds the route's hash policy for hash-based load balancers. */
export function hashPolicyFields(balancer: LoadBalancer | null): Message {
  const isByHash = balancer?.Policy === "ring_hash" || balancer?.Policy === "maglev";
  if (!isByHash) return {};
  const usable = (balancer.HashPolicies ?? []).filter((policy) => hashPolicyProblem(policy) === undefined);
  const hashPolicy = usable.map((policy) => ({
    ...hashSource(policy),
    ...(policy.Terminal ? { terminal: true } : {}),
  }));
  return hashPolicy.length === 0 ? {} : { hashPolicy };
}

function hashSource(policy: HashPolicy): Message {
  if (policy.SourceIP) return { connectionProperties: { sourceIp: true } };
  const { FieldValue: name, CookieConfig: cookie } = policy;
  if (policy.Field === "header") return { header: { headerName: name } };
  if (policy.Field === "query_parameter") return { queryParameter: { name } };
  // A TTL of zero makes Envoy generate a session cookie.
  const isMade = cookie !== null && (cookie.Session || cookie.TTL !== 0);
  const ttl = isMade ? { ttl: durationOfNs(cookie.Session ? 0 : cookie.TTL) } : {};
  return {
    cookie: { name, ...ttl, ...(cookie === null || cookie.Path === "" ? {} : { path: cookie.Path }) },
  };
}
