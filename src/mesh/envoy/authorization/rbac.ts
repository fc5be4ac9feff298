/**
 * Translates intentions to Envoy RBAC rules.
 *
 * The first matching intention decides, but RBAC policies are unordered: they are all ALLOW (default deny) or all DENY
 * (default allow). So earlier matches are subtracted from later ones, and rules that only repeat the default are
 * dropped.
 */
import { isWildcardName, patternsOf } from "../../../domain/qualified-name.ts";
import type { IntentionPermission } from "../../../wire/structs/config/intentions.ts";
import type { JWTProvider } from "../../../wire/structs/config/jwt-provider.ts";
import type { PeeringTrustBundle } from "../../../wire/peering/structs.ts";
import { sourceName } from "../../intentions/of-entry.ts";
import type { InboundIntention } from "../../proxy-state.ts";
import { l4Principals, l7Principals, type PrincipalsOf } from "./principals.ts";
import { jwtMatcher } from "./jwt.ts";
import { permissions, principals } from "../logic.ts";
import { extension, typed, type Message } from "../proto.ts";
import { headerMatches, stringMatch } from "../request-match.ts";

export interface AccessRules {
  readonly intentions: readonly InboundIntention[];
  readonly isAllowedByDefault: boolean;
  readonly trustDomain: string;
  /** Peers whose services may be allowed. */
  readonly peers: readonly PeeringTrustBundle[];
}

/** Builds the L4 RBAC filter. An intention with L7 permissions denies the connection. */
export function connectionRbac(rules: AccessRules): Message {
  const { isAllowedByDefault } = rules;
  const l4Callers = sourcesOf(rules, l4Principals).flatMap(({ who, intention }) =>
    (intention.Action === "allow") === isAllowedByDefault ? [] : [who],
  );
  return extension("envoy.filters.network.rbac", "envoy.extensions.filters.network.rbac.v3.RBAC", {
    statPrefix: "connect_authz",
    rules: { action: actionOf(rules), policies: l4Policy(l4Callers) },
  });
}

const requestType = "envoy.extensions.filters.http.rbac.v3.RBAC";
const requestFilter = "envoy.filters.http.rbac";

/** Builds the L7 RBAC filter. */
export function requestRbac(rules: AccessRules, providers: readonly JWTProvider[]): Message {
  return extension(requestFilter, requestType, { rules: requestRules(rules, providers) });
}

/**
 * RBAC filter that defers to the per-route rules of `routeRbac`, so that intention changes apply to the next request.
 * Rules in the listener would not reach open connections, which drain for minutes.
 */
export const requestRbacByRoute: Message = extension(requestFilter, requestType, {
  rules: { action: "ALLOW" },
});

/** Builds the `typedPerFilterConfig` of a virtual host. */
export function routeRbac(rules: AccessRules, providers: readonly JWTProvider[]): Message {
  return {
    [requestFilter]: typed(`${requestType}PerRoute`, { rbac: { rules: requestRules(rules, providers) } }),
  };
}

function requestRules(rules: AccessRules, providers: readonly JWTProvider[]): Message {
  const { isAllowedByDefault } = rules;
  const l4Callers: Message[] = [];
  const l7Policies: Record<string, Message> = {};

  for (const { who, intention } of sourcesOf(rules, l7Principals)) {
    const token = jwtMatcher(intention.JWT, providers, principals);
    const withToken = token === undefined ? who : principals.every([who, token]);
    const mayAllow = intention.Action === "allow" || isLayer7(intention);

    // Under default allow, a caller without the required JWT needs a rule that denies it.
    if (isAllowedByDefault && mayAllow && token !== undefined) {
      l4Callers.push(principals.every([who, principals.not(token)]));
    }

    // A DENY policy applies with or without the JWT. An ALLOW policy requires it.
    const caller = isAllowedByDefault ? who : withToken;
    if (!isLayer7(intention)) {
      if (mayAllow !== isAllowedByDefault) l4Callers.push(caller);
      continue;
    }

    const exceptions = permissionsOf(intention.Permissions, isAllowedByDefault, providers);
    if (exceptions.length > 0) {
      const name = `consul-intentions-layer7-${Object.keys(l7Policies).length}`;
      l7Policies[name] = { permissions: exceptions, principals: [caller] };
    }
  }

  return { action: actionOf(rules), policies: { ...l4Policy(l4Callers), ...l7Policies } };
}

const actionOf = ({ isAllowedByDefault }: AccessRules): string => (isAllowedByDefault ? "DENY" : "ALLOW");

export function matchesOnPath({ Permissions }: InboundIntention): boolean {
  return (Permissions ?? []).some(({ HTTP: http }) =>
    [http?.PathExact, http?.PathPrefix, http?.PathRegex].some((path) => (path ?? "") !== ""),
  );
}

const isLayer7 = ({ Permissions }: InboundIntention): boolean => (Permissions ?? []).length > 0;

function l4Policy(l4Callers: readonly Message[]): Readonly<Record<string, Message>> {
  if (l4Callers.length === 0) return {};
  return { "consul-intentions-layer4": { permissions: [{ any: true }], principals: l4Callers } };
}

interface Source {
  readonly intention: InboundIntention;
  readonly who: Message;
}

/** Returns disjoint principals, one per source. A wildcard excludes the services listed before it. */
function sourcesOf(
  { intentions, trustDomain, peers }: AccessRules,
  callersOf: PrincipalsOf,
): readonly Source[] {
  const clusters = new Map<
    string,
    { readonly callers: ReturnType<PrincipalsOf>; readonly named: Map<string, Source> }
  >();
  for (const intention of intentions) {
    const [name, peer] = [sourceName(intention), intention.SourcePeer.toLowerCase()];
    const cluster = clusters.get(peer) ?? {
      callers: callersOf({ trustDomain, peers }, peer),
      named: new Map(),
    };
    clusters.set(peer, cluster);

    const { callers, named } = cluster;
    if (callers === undefined || patternsOf(name).some((pattern) => named.has(pattern))) continue;
    const others = isWildcardName(name)
      ? [...named.keys()].filter((other: string) => patternsOf(other).includes(name)).map(callers)
      : [];
    const all = callers(name);
    const who = others.length === 0 ? all : principals.every([all, principals.not(principals.some(others))]);
    named.set(name, { intention, who });
  }

  return [...clusters.values()].flatMap(({ named }) => [...named.values()]);
}

/** Returns the permissions whose outcome differs from the default. */
function permissionsOf(
  all: InboundIntention["Permissions"],
  isAllowedByDefault: boolean,
  providers: readonly JWTProvider[],
): readonly Message[] {
  const exclusions: Message[] = [];
  const retained: Message[] = [];

  for (const permission of all ?? []) {
    const what = requestPermission(permission);
    const first = [what, ...exclusions];
    const isAllowing = permission.Action === "allow";
    const token = isAllowing ? jwtMatcher(permission.JWT, providers, permissions) : undefined;

    const isRetained = isAllowing !== isAllowedByDefault;
    if (isRetained) retained.push(permissions.every(token === undefined ? first : [...first, token]));
    else if (token !== undefined) retained.push(permissions.every([...first, permissions.not(token)]));

    // A permission that is kept in full needs no exclusion from later ones, which have the same action.
    if (!isRetained || token !== undefined) exclusions.push(permissions.not(what));
  }

  return retained;
}

function requestPermission({ HTTP: http }: IntentionPermission): Message {
  if (http === null) return { any: true };
  const path = stringMatch({ Exact: http.PathExact, Prefix: http.PathPrefix, Regex: http.PathRegex });
  const parts = [
    ...(path === undefined ? [] : [{ urlPath: { path } }]),
    ...headerMatches(http.Header, http.Methods).map((header) => ({ header })),
  ];
  return parts.length === 0 ? { any: true } : permissions.every(parts);
}
