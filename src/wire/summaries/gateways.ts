/** Summarizes a gateway's linked services for the web UI. */
import { byQualifiedName, joinName, splitQualified } from "../../domain/qualified-name.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { GatewayService } from "../structs/operator-state.ts";
import type { ServiceInfo } from "../structs/mesh.ts";
import { LinkedServiceSummary } from "../structs/service-summary.ts";
import { serviceStates } from "./services.ts";

/** Returns one summary per service, sorted by name. `hostsOf` returns a service's ingress DNS names. */
export function linkedServices(
  rows: readonly ServiceInfo[],
  hostsOf: (service: string) => readonly string[],
): readonly LinkedServiceSummary[] {
  const addresses = new Map<string, Set<string>>();
  for (const { GatewayService: link } of rows) {
    if (link === null) continue;
    const known = getOrCreate(addresses, joinName(link.Service), () => new Set());
    for (const address of addressesOf(link, hostsOf)) known.add(address);
  }
  const states = new Map(serviceStates(rows).map((one) => [joinName(one), one]));
  return [...addresses]
    .toSorted(([a], [b]) => byQualifiedName(a, b))
    .map(([Name, instances]) => ({
      ...(states.get(Name) ?? LinkedServiceSummary.make(splitQualified(Name))),
      GatewayConfig: { AssociatedServiceCount: 0, Addresses: instances.size === 0 ? null : [...instances] },
    }));
}

/** Lists the gateway's addresses for the service. Terminating gateways have no ports, and so none. */
function addressesOf(
  { Port, Hosts, Service }: GatewayService,
  hostsOf: (service: string) => readonly string[],
): readonly string[] {
  if (Port === 0) return [];
  const hosts = (Hosts ?? []).length > 0 ? (Hosts ?? []) : hostsOf(joinName(Service));
  return hosts.map((host) => `${host.replace(/\.+$/u, "")}:${Port}`);
}
