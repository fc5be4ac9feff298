/** Discovery chain targets: IDs, SNIs and redirects. */
import { type QualifiedName, localName, qualify, spelledNamespace } from "../../domain/qualified-name.ts";
import type { DiscoveryTarget } from "../../wire/structs/discovery-chain.ts";

/** The fields that identify a target. */
export type TargetKey = Pick<
  DiscoveryTarget,
  "Service" | "ServiceSubset" | "Namespace" | "Partition" | "Datacenter" | "Peer"
>;

/** Name of the default namespace, and of the only partition. */
export const defaultTenancy = "default";

/** Returns the qualified name of a target's service. */
export function serviceOfTarget({
  Namespace,
  Service,
}: Pick<TargetKey, "Namespace" | "Service">): QualifiedName {
  return qualify(Namespace, Service);
}

/** `service` is a qualified name. */
export function targetKeyOf(service: QualifiedName, datacenter: string): TargetKey {
  return {
    Service: localName(service),
    ServiceSubset: "",
    Namespace: spelledNamespace(service),
    Partition: defaultTenancy,
    Datacenter: datacenter,
    Peer: "",
  };
}

export function peerTargetKeyOf(service: QualifiedName, peer: string): TargetKey {
  return { ...targetKeyOf(service, ""), Peer: peer };
}

export type Redirect = Partial<Omit<TargetKey, "Service">> & { readonly Service?: QualifiedName };

/** Applies a redirect or failover target of a qualified entry. Only another service name resets the subset. */
export function applyRedirect(from: TargetKey, to: Redirect, datacenter: string): TargetKey {
  const { Service = "", ServiceSubset = "", Partition = "", Datacenter = "", Peer = "" } = to;
  const isOther = Service !== "" && localName(Service) !== from.Service;
  const targetKey: TargetKey = {
    Service: localName(Service) || from.Service,
    ServiceSubset: ServiceSubset || (isOther ? "" : from.ServiceSubset),
    Namespace: Service === "" && Peer === "" ? from.Namespace : spelledNamespace(Service),
    Partition: Partition || from.Partition || defaultTenancy,
    Datacenter: Datacenter || from.Datacenter || datacenter,
    Peer,
  };
  // A peer target has no datacenter.
  return Peer === "" ? targetKey : { ...targetKey, Datacenter: "", Partition: defaultTenancy };
}

/** Returns the datacenter whose mesh gateways lead to a target; `undefined` if it is dialed directly. */
export function gatewayDatacenter(
  { Datacenter, Peer, MeshGateway: { Mode } }: Pick<DiscoveryTarget, "Datacenter" | "Peer" | "MeshGateway">,
  here: string,
): string | undefined {
  if (Peer === "" && (Datacenter === here || Datacenter === "")) return undefined;
  if (Mode === "local") return here;
  // A peer already exports its gateways as the service's endpoints.
  return Mode === "remote" && Peer === "" ? Datacenter : undefined;
}

/** Returns a target's ID within a chain. */
export function idOf({ Service, ServiceSubset, Namespace, Partition, Datacenter, Peer }: TargetKey): string {
  const name = `${Service}.${Namespace}.${Partition}`;
  if (Peer !== "") return `${name}.external.${Peer}`;
  return `${ServiceSubset === "" ? "" : `${ServiceSubset}.`}${name}.${Datacenter}`;
}

/** Returns a target's SNI, which gateways route on. */
export function sniOf(targetKey: Omit<TargetKey, "Peer">, trustDomain: string): string {
  const { Service, ServiceSubset, Namespace, Partition, Datacenter } = targetKey;
  const name = `${ServiceSubset === "" ? "" : `${ServiceSubset}.`}${Service}.${Namespace}`;
  if (Partition === defaultTenancy) return `${name}.${Datacenter}.internal.${trustDomain}`;
  return `${name}.${Partition}.${Datacenter}.internal-v1.${trustDomain}`;
}
