/** Builds the catalog RPC requests for DNS lookups. */
import { ServiceSpecificRequest } from "../wire/structs/catalog.ts";
import { NodeSpecificRequest } from "../wire/structs/common.ts";
import type { DnsSettings } from "./settings.ts";

export interface ServiceLookup {
  /** Absent for the default namespace. */
  readonly namespace?: string | undefined;
  readonly service: string;
  /** "" for any. */
  readonly tag: string;
  readonly variant: "plain" | "connect" | "ingress" | "api-gateway";
  readonly datacenter: string;
  /** Peer that the service is imported from; "" if local. */
  readonly peer: string;
}

export interface NodeLookup {
  readonly node: string;
  readonly datacenter: string;
  /** Peer that the node is imported from; "" if local. */
  readonly peer: string;
}

export function serviceRequest(
  settings: DnsSettings,
  token: string,
  { service, tag, variant, datacenter, peer }: ServiceLookup,
): ServiceSpecificRequest {
  return ServiceSpecificRequest.make({
    Datacenter: datacenter,
    PeerName: peer,
    ServiceName: service,
    ServiceTags: tag === "" ? [] : [tag],
    TagFilter: tag !== "",
    Connect: variant === "connect",
    ServiceKind: variant === "api-gateway" ? variant : "",
    Ingress: variant === "ingress",
    AllowStale: settings.allowStale,
    Token: token,
  });
}

export function nodeRequest(
  settings: DnsSettings,
  token: string,
  { node, datacenter, peer }: NodeLookup,
): NodeSpecificRequest {
  return NodeSpecificRequest.make({
    Datacenter: datacenter,
    PeerName: peer,
    Node: node,
    AllowStale: settings.allowStale,
    Token: token,
  });
}
