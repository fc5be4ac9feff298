/** Settings of the services that API gateway routes lead to. */
import type { APIGateway, APIGatewayListener } from "../../wire/structs/config/api-gateway.ts";
import { UpstreamLimits, type UpstreamConfig } from "../../wire/structs/config/defaults.ts";
import type { GatewayRoute, RouteTarget } from "../../wire/structs/config/gateway-routes.ts";
import type { GatewayTLSSDSConfig } from "../../wire/structs/config/gateways.ts";

export function targetsOfRoute(route: GatewayRoute): readonly RouteTarget[] {
  if (route.Kind === "tcp-route") return route.Services ?? [];
  return (route.Rules ?? []).flatMap(({ Services }) => Services ?? []);
}

export const servicesOfRoute = (route: GatewayRoute): readonly string[] =>
  targetsOfRoute(route).map(({ Name }) => Name);

/**
 * Merges the limits of all targets that name one service, since they share its clusters. The lowest limit above 0 and
 * the first passive health check apply; `defaults` fill the rest.
 */
export function mergeLimits(
  targets: readonly RouteTarget[],
  defaults: APIGateway["Defaults"],
): Pick<UpstreamConfig, "Limits" | "PassiveHealthCheck"> {
  const targetLimits = targets.flatMap(({ Limits }) => Limits ?? []);
  const lowest = (name: "MaxConnections" | "MaxPendingRequests" | "MaxConcurrentRequests"): number | null => {
    const counts = targetLimits.map((limits) => limits[name] ?? 0).filter((count) => count > 0);
    return counts.length > 0 ? Math.min(...counts) : (defaults?.[name] ?? 0) || null;
  };
  const limits = UpstreamLimits.make({
    MaxConnections: lowest("MaxConnections"),
    MaxPendingRequests: lowest("MaxPendingRequests"),
    MaxConcurrentRequests: lowest("MaxConcurrentRequests"),
  });
  const [check = null] = [...targetLimits, defaults].flatMap((one) => one?.PassiveHealthCheck ?? []);
  return { Limits: UpstreamLimits.isEmpty(limits) ? null : limits, PassiveHealthCheck: check };
}

/**
 * Returns the SDS certificate that a route's targets select, if any. `ClusterName` falls back to the listener's, then
 * to the gateway's, and is "" if none has one.
 */
export function routeCertificate(
  route: GatewayRoute,
  listener: APIGatewayListener,
  { TLS: gatewayTls }: Pick<APIGateway, "TLS">,
): GatewayTLSSDSConfig | undefined {
  const all = targetsOfRoute(route).flatMap(({ TLS }) => TLS?.SDS ?? []);
  const certificate = all.find(({ ClusterName }) => ClusterName !== "") ?? all[0];
  const inherited = listener.TLS.SDS?.ClusterName || (gatewayTls.SDS?.ClusterName ?? "");
  return certificate && { ...certificate, ClusterName: certificate.ClusterName || inherited };
}
