/**
 * Finds the settings that restrict access and that Consul 1.16 lacks. An agent that drops one configures its proxies to
 * admit requests that the entry excludes, or to serve in plaintext.
 */
import type { APIGateway } from "./api-gateway.ts";
import type { ConfigEntry } from "./entry.ts";
import type { GatewayRoute } from "./gateway-routes.ts";
import { GatewayTLSConfig } from "./gateways.ts";
import type { IntentionJWTRequirement, IntentionPermission } from "./intentions.ts";

/** Returns the name of the first such setting in the entry, if any. */
export function restrictionOf(entry: ConfigEntry): string | undefined {
  if (entry.Kind === "service-intentions") {
    return restrictionOfPermissions((entry.Sources ?? []).flatMap((source) => source?.Permissions ?? []));
  }
  if (entry.Kind === "api-gateway") return first(ofGateway(entry));
  return entry.Kind === "http-route" || entry.Kind === "tcp-route" ? first(ofRoute(entry)) : undefined;
}

export function restrictionOfPermissions(permissions: readonly IntentionPermission[]): string | undefined {
  const headers = permissions.flatMap(({ HTTP }) => HTTP?.Header ?? []);
  return first({
    Contains: headers.some(({ Contains }) => Contains !== ""),
    IgnoreCase: headers.some(({ IgnoreCase }) => IgnoreCase),
  });
}

/** Tells for each setting whether it is in use. */
type Uses = Readonly<Record<string, boolean>>;

const first = (uses: Uses): string | undefined => Object.keys(uses).find((name) => uses[name]);

const needsToken = (jwt: IntentionJWTRequirement | null | undefined): boolean =>
  (jwt?.Providers ?? []).length > 0;

function ofGateway({ TLS, Listeners }: APIGateway): Uses {
  const listeners = Listeners ?? [];
  return {
    JWT: listeners.some(({ Default, Override }) => needsToken(Default?.JWT) || needsToken(Override?.JWT)),
    TLS: !GatewayTLSConfig.isEmpty(TLS),
    "TLS.SDS": listeners.some((one) => (one.TLS.SDS?.CertResource ?? "") !== ""),
    "file-system-certificate": listeners
      .flatMap((one) => one.TLS.Certificates ?? [])
      .some(({ Kind }) => Kind === "file-system-certificate"),
  };
}

function ofRoute(route: GatewayRoute): Uses {
  const rules = route.Kind === "http-route" ? (route.Rules ?? []) : [];
  const services = rules.flatMap(({ Services }) => Services ?? []);
  const targets = route.Kind === "tcp-route" ? (route.Services ?? []) : services;
  const matches = rules.flatMap(({ Matches }) => Matches ?? []);
  return {
    JWT: [...rules, ...services].some(({ Filters }) => needsToken(Filters.JWT)),
    Invert: matches.flatMap(({ Headers }) => Headers ?? []).some(({ Invert }) => Invert),
    "TLS.SDS": targets.some(({ TLS }) => (TLS?.SDS?.CertResource ?? "") !== ""),
  };
}
