/**
 * JWT verification of a gateway listener. The jwt_authn filter answers 401 without a valid token; RBAC then answers
 * 403 unless the verified payload has the required claims. A provider that is missing yields no payload, so its routes
 * fail closed.
 */
import type { IntentionJWTRequirement } from "../../../../wire/structs/config/intentions.ts";
import type { JWTProvider } from "../../../../wire/structs/config/jwt-provider.ts";
import type { RoutedListener } from "../../../api-gateway/hosts.ts";
import { requiredProviders } from "../../../api-gateway/jwt-policy.ts";
import { jwtFilterName, jwtMatcher, providerSettings } from "../../authorization/jwt.ts";
import { principals } from "../../logic.ts";
import { extension, typed, type Message } from "../../proto.ts";
import type { Warn } from "../../settings.ts";

type Providers = NonNullable<IntentionJWTRequirement["Providers"]>;

export interface JwtGuard {
  /** HTTP filters of the listener; none if no route needs a token. */
  readonly filters: readonly Message[];
  /** The providers that `filters` use. */
  readonly providers: readonly JWTProvider[];
  /** Returns the fields of a route that needs a token from one of `required`. */
  routeFields(required: Providers): Message;
}

const jwtPackage = "envoy.extensions.filters.http.jwt_authn.v3";
const rbacFilterName = "envoy.filters.http.rbac";
const rbacType = "envoy.extensions.filters.http.rbac.v3.RBAC";

export function jwtGuardOf(open: RoutedListener, known: readonly JWTProvider[], warn: Warn): JwtGuard {
  const requirements = requirementsOf(open);
  const settings = new Map<string, Message>();
  for (const name of new Set(requirements.flat().map(({ Name }) => Name))) {
    const provider = known.find(({ Name }) => Name === name);
    const built = provider && providerSettings(provider, warn);
    if (built === undefined) warn(`tokens of ${name} are rejected, because its provider is not configured`);
    else settings.set(name, built);
  }

  const usable = (required: Providers): readonly string[] =>
    [...new Set(required.map(({ Name }) => Name))].filter((name) => settings.has(name)).toSorted();
  const groups = requirements.map(usable).filter((names) => names.length > 0);
  const verification = extension(jwtFilterName, `${jwtPackage}.JwtAuthentication`, {
    providers: sortedRecord([...settings]),
    requirementMap: sortedRecord(groups.map((names) => [requirementName(names), anyOf(names)])),
  });

  return {
    filters: [
      ...(groups.length === 0 ? [] : [verification]),
      ...(requirements.length === 0 ? [] : [extension(rbacFilterName, rbacType)]),
    ],
    providers: known.filter(({ Name }) => settings.has(Name)),
    routeFields: (required) => {
      const token = jwtMatcher({ Providers: required }, known, principals);
      return token === undefined ? {} : { typedPerFilterConfig: routeConfigs(token, usable(required)) };
    },
  };
}

function requirementsOf({ listener, routes }: RoutedListener): readonly Providers[] {
  const rules = routes.flatMap((route) => (route.Kind === "http-route" ? (route.Rules ?? []) : []));
  return rules
    .flatMap(({ Filters, Services }) =>
      (Services ?? []).map((target) => requiredProviders(listener, [target.Filters.JWT, Filters.JWT])),
    )
    .filter((required) => required.length > 0);
}

/** Keeps the listener, and thus its connections, unchanged when rules are only reordered. */
const sortedRecord = (pairs: readonly (readonly [string, Message])[]): Message =>
  Object.fromEntries(pairs.toSorted(([a], [b]) => (a < b ? -1 : 1)));

const requirementName = (names: readonly string[]): string => JSON.stringify(names);

function anyOf(names: readonly string[]): Message {
  const requirements = names.map((providerName) => ({ providerName }));
  const [only, second] = requirements;
  return only !== undefined && second === undefined ? only : { requiresAny: { requirements } };
}

function routeConfigs(token: Message, names: readonly string[]): Message {
  const policies = { "consul-gateway-jwt": { permissions: [{ any: true }], principals: [token] } };
  const verification = typed(`${jwtPackage}.PerRouteConfig`, { requirementName: requirementName(names) });
  return {
    ...(names.length === 0 ? {} : { [jwtFilterName]: verification }),
    [rbacFilterName]: typed(`${rbacType}PerRoute`, { rbac: { rules: { action: "ALLOW", policies } } }),
  };
}
