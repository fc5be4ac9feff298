/** Summarizes a gateway's linked services for the web UI. */
import { sortSliced } from "../../lib/collections/sort-sliced.ts";
import { forEachSliced, mapSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { byQualifiedName, joinName, splitQualified } from "../../domain/qualified-name.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { GatewayService } from "../structs/operator-state.ts";
import type { ServiceInfo } from "../structs/mesh.ts";
import { LinkedServiceSummary, type ServiceState } from "../structs/service-summary.ts";
import { summarizeServices } from "./services.ts";

/** Returns one summary per service, sorted by name. `hostsOf` returns a service's ingress DNS names. */
export function* linkedServices(
  rows: readonly ServiceInfo[],
  hostsOf: (service: string) => readonly string[],
): SlicedWork<readonly LinkedServiceSummary[]> {
  const addresses = new Map<string, Set<string>>();
  yield* forEachSliced(rows, ({ GatewayService: link }) => {
    if (link === null) return;
    const known = getOrCreate(addresses, joinName(link.Service), () => new Set());
    for (const address of addressesOf(link, hostsOf)) known.add(address);
  });
  const states = new Map<string, ServiceState>();
  yield* forEachSliced(yield* summarizeServices(rows, []), (one) => states.set(joinName(one), one));
  const sorted = sortSliced([...addresses], ([a], [b]) => byQualifiedName(a, b));
  return yield* mapSliced(sorted, ([Name, instances]) => ({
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
