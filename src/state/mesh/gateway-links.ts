/**
 * Terminating gateways in Connect lookups. They are returned along with a service's own proxies, so that it can migrate
 * into the mesh instance by instance. Source: Consul's serviceGatewayNodes.
 */
import { type LocalName, qualify } from "../../domain/qualified-name.ts";
import { hasInstances } from "../catalog/tables.ts";
import { gatewayLinksTopic, gatewaysTo, linkKey, configLinks } from "./virtual-ips.ts";
import type { Scope } from "../store/scope.ts";

/** Returns the lower-case qualified names of a service's terminating gateways. Imported services have none. */
export function gatewaysFor(scope: Scope, service: LocalName): readonly string[] {
  if (scope.peerName !== "") return [];
  const links = scope.coveredBy(gatewayLinksTopic);
  if (configLinks.scanIndex(links, "gatewaysByService").size === 0) return [];
  const name = qualify(scope.namespace, service);
  // A wildcard gateway serves the services that have a non-mesh instance or a Destination.
  const hasDestination =
    (configLinks.get(links, linkKey("service-defaults", name))?.services.length ?? 0) > 0;
  const isOutside =
    hasInstances(scope, service, ({ row }) => row.Kind === "" && !row.Connect.Native) || hasDestination;
  return gatewaysTo(links, { name, isOutside });
}
