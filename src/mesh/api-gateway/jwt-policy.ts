/** Resolves which JWT a request to an API gateway needs. Source: Consul's documentation of JWTs at API gateways. */
import type { APIGatewayListener } from "../../wire/structs/config/api-gateway.ts";
import type { GatewayRoute } from "../../wire/structs/config/gateway-routes.ts";
import type { IntentionJWTRequirement } from "../../wire/structs/config/intentions.ts";

type Requirement = IntentionJWTRequirement | null | undefined;
type Provider = NonNullable<IntentionJWTRequirement["Providers"]>[number];

const providersOf = (jwt: Requirement): readonly Provider[] => jwt?.Providers ?? [];

/**
 * Returns the providers of which one must have issued the token; none if no token is needed.
 *
 * The first route requirement with a provider replaces the listener's default. The listener's override then selects the
 * providers and adds its claims. It keeps the claims on other paths, so that it never opens a stricter route of the
 * same provider.
 */
export function requiredProviders(
  { Default, Override }: APIGatewayListener,
  routeRequirements: readonly Requirement[],
): readonly Provider[] {
  const nearest =
    [...routeRequirements, Default?.JWT].map(providersOf).find((providers) => providers.length > 0) ?? [];
  const forced = providersOf(Override?.JWT);
  if (forced.length === 0) return nearest;
  return forced.flatMap((provider) => {
    const claims = provider.VerifyClaims ?? [];
    const paths = new Set(claims.map(({ Path }) => JSON.stringify(Path)));
    const same = nearest.filter(({ Name }) => Name === provider.Name);
    if (same.length === 0) return [provider];
    return same.map(({ Name, VerifyClaims }) => ({
      Name,
      VerifyClaims: [
        ...claims,
        ...(VerifyClaims ?? []).filter(({ Path }) => !paths.has(JSON.stringify(Path))),
      ],
    }));
  });
}

const namesOf = (all: readonly Requirement[]): readonly string[] =>
  all.flatMap(providersOf).map(({ Name }) => Name);

export const providersOfListener = ({ Default, Override }: APIGatewayListener): readonly string[] =>
  namesOf([Default?.JWT, Override?.JWT]);

export function providersOfRoute(route: GatewayRoute): readonly string[] {
  if (route.Kind === "tcp-route") return [];
  const filtered = (route.Rules ?? []).flatMap((rule) => [rule, ...(rule.Services ?? [])]);
  return namesOf(filtered.map(({ Filters }) => Filters.JWT));
}
