/** Selects among the tagged addresses of nodes and services, for DNS and HTTP. Source: Consul's address translation. */
import { isIpv4, parseIp } from "../../lib/ip.ts";
import type { NodeService } from "../definitions/service.ts";
import type { CheckServiceNode, Node } from "../structs/catalog.ts";
import type { ServiceNode } from "../definitions/service-node.ts";

export type AddressFamily = "ipv4" | "ipv6" | "any";

export interface AddressView {
  /** Prefer WAN addresses. */
  readonly wan: boolean;
  readonly family: AddressFamily;
}

type NodeAddresses = Pick<Node, "Address" | "TaggedAddresses">;
type ServiceAddresses = Pick<NodeService, "Address" | "Port" | "TaggedAddresses">;
type TagLookup = (tag: string) => string | undefined;

/** Reports whether an agent shows the WAN addresses of a datacenter's rows. */
export function usesWan(
  agent: { readonly datacenter: string; readonly translateWanAddrs?: boolean },
  datacenter: string,
): boolean {
  return agent.translateWanAddrs === true && agent.datacenter !== datacenter;
}

export function chooseNodeAddress(node: NodeAddresses, view: AddressView): string {
  return chooseAddress(node.Address, (tag) => node.TaggedAddresses?.[tag], view);
}

/** Returns "" if the service uses its node's address. */
export function chooseServiceAddress(service: ServiceAddresses, view: AddressView): string {
  return chooseAddress(service.Address, (tag) => service.TaggedAddresses?.[tag]?.Address, view);
}

export function wanPort({ Port, TaggedAddresses }: ServiceAddresses): number {
  return TaggedAddresses?.["wan"]?.Port || Port;
}

/** Tagged addresses of the family take precedence, and IPv6 over IPv4. */
function chooseAddress(address: string, tagged: TagLookup, { wan, family }: AddressView): string {
  const explicit = wan ? explicitWanAddress(address, tagged, family) : "";
  if (explicit !== "") return explicit;
  const pick = (lan: string, wide: string): string => (wan ? tagged(wide) : undefined) ?? tagged(lan) ?? "";
  const v6 = family === "ipv4" ? "" : pick("lan_ipv6", "wan_ipv6");
  const v4 = family === "ipv6" ? "" : pick("lan_ipv4", "wan_ipv4");
  return v6 || v4 || (wan ? (tagged("wan") ?? address) : address);
}

/** Skips tags that equal the address, since agents fill `wan_ipv4` or `wan_ipv6` with it by default. */
function explicitWanAddress(address: string, tagged: TagLookup, family: AddressFamily): string {
  const explicit = (tag: string): string => (tagged(tag) === address ? "" : (tagged(tag) ?? ""));
  if (family === "any") return explicit("wan_ipv6") || explicit("wan_ipv4") || explicit("wan");
  return explicit(`wan_${family}`) || (servesFamily(explicit("wan"), family) ? explicit("wan") : "");
}

/** A host name serves both families. */
function servesFamily(address: string, family: "ipv4" | "ipv6"): boolean {
  const ip = parseIp(address);
  return ip === undefined || isIpv4(ip) === (family === "ipv4");
}

const fromWan: AddressView = { wan: true, family: "any" };

/** Returns a copy, like the other translations, since readers share the rows of a reply. */
export function translateNode(node: Node): Node {
  return { ...node, Address: chooseNodeAddress(node, fromWan) };
}

export function translateService(service: NodeService): NodeService {
  return { ...service, Address: chooseServiceAddress(service, fromWan), Port: wanPort(service) };
}

export function translateInstance(instance: CheckServiceNode): CheckServiceNode {
  const { Node: node, Service: service } = instance;
  return { ...instance, Node: node && translateNode(node), Service: service && translateService(service) };
}

export function translateServiceNode(row: ServiceNode): ServiceNode {
  const service = {
    Address: row.ServiceAddress,
    Port: row.ServicePort,
    TaggedAddresses: row.ServiceTaggedAddresses,
  };
  return {
    ...row,
    Address: chooseNodeAddress(row, fromWan),
    ServiceAddress: chooseServiceAddress(service, fromWan),
    ServicePort: wanPort(service),
  };
}
