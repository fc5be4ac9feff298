/** DNS clusters for instances with host names, which are inlined instead of sent through EDS. */
import { parseIp } from "../../../lib/ip.ts";
import { isPort } from "../../../wire/definitions/port-rules.ts";
import type { CheckServiceNode } from "../../../wire/structs/catalog.ts";
import { addressFrom, healthOf, type Instances } from "../endpoints.ts";
import { socketAddress, type Message } from "../proto.ts";
import type { Warn } from "../settings.ts";

interface Viewer {
  readonly datacenter: string;
  readonly warn: Warn;
}

/** Returns the instances whose address, as seen from `datacenter`, is a host name with a valid port. */
export function hostnameInstances(
  nodes: readonly CheckServiceNode[],
  datacenter: string,
): readonly CheckServiceNode[] {
  return nodes.filter((node) => {
    const { address, port } = addressFrom(node, datacenter);
    return parseIp(address) === undefined && isPort(port);
  });
}

/** Uses a single host name per cluster: that of the first healthy instance, or else of the last. */
export function hostnameClusterFields(
  name: string,
  { nodes, onlyPassing }: Instances,
  { datacenter, warn, type }: Viewer & { readonly type: "LOGICAL_DNS" | "STRICT_DNS" },
): Message {
  const isUp = (node: CheckServiceNode): boolean => healthOf(node, onlyPassing).health === "HEALTHY";
  const chosen = nodes.find(isUp) ?? nodes.at(-1);
  const names = new Set(nodes.map((node) => addressFrom(node, datacenter).address));
  if (chosen === undefined) return {};
  const { address, port } = addressFrom(chosen, datacenter);
  if (names.size > 1) {
    warn(`${name} has instances at several hostnames; only ${JSON.stringify(address)} receives requests`);
  }
  const { health, weight } = healthOf(chosen, onlyPassing);
  return dnsClusterFields(name, type, [
    {
      endpoint: { address: socketAddress(address, port) },
      healthStatus: health,
      loadBalancingWeight: weight,
    },
  ]);
}

export function dnsClusterFields(
  clusterName: string,
  type: string,
  lbEndpoints: readonly Message[],
): Message {
  return {
    type,
    // Keeps to IPv4 where a name has it, as Consul does: firewalls may admit only that source address.
    dnsLookupFamily: "V4_PREFERRED",
    loadAssignment: { clusterName, endpoints: [{ lbEndpoints }] },
  };
}

/**
 * Builds the discovery fields of a cluster that must work with either IP version. A logical cluster tries the addresses
 * in turn (RFC 8305). A strict one would balance over the unreachable ones too, so it prefers IPv4.
 */
export function anyFamilyFields(type: "LOGICAL_DNS" | "STRICT_DNS"): Message {
  return { type, dnsLookupFamily: type === "LOGICAL_DNS" ? "ALL" : "V4_PREFERRED" };
}
