/** Readers of the registrations that start a proxy, and of the instances that it dials. */
import * as wireAgentService from "../../wire/definitions/agent-service.ts";
import * as wireProxy from "../../wire/definitions/proxy.ts";
import * as wireCatalog from "../../wire/structs/catalog.ts";
import { pickOf } from "../json/derive.ts";
import { anyObject, listOf, maybe, text, type Read } from "../json/reader.ts";

export const toProxyConfig = pickOf(wireProxy.ConnectProxyConfig, {
  DestinationServiceName: true,
  DestinationServiceID: true,
  LocalServiceAddress: true,
  LocalServicePort: true,
  Config: anyObject,
  Upstreams: {
    DestinationType: true,
    DestinationName: true,
    DestinationNamespace: true,
    DestinationPeer: true,
    DestinationPort: true,
    Datacenter: true,
    LocalBindAddress: true,
    LocalBindPort: true,
    Config: anyObject,
  },
  Expose: { Checks: true, Paths: { ListenerPort: true } },
  TransparentProxy: { OutboundListenerPort: true },
});
export type ProxyUpstream = Read<typeof toProxyConfig>["Upstreams"][number];

/** Also reads a service of the catalog, which has no `Datacenter`. */
export const toRegistration = pickOf(wireAgentService.AgentService, {
  Kind: true,
  ID: true,
  Service: true,
  Namespace: true,
  Partition: text,
  Datacenter: true,
  Address: true,
  Port: true,
  Proxy: maybe(toProxyConfig),
});
export type Registration = Read<typeof toRegistration>;

export const toNodeRegistrations = pickOf(wireCatalog.NodeServiceList, {
  Node: { Datacenter: true },
  Services: listOf(toRegistration),
});

export const toMeshInstance = pickOf(wireCatalog.CheckServiceNode, {
  Node: { Address: true, Datacenter: true },
  Service: {
    Kind: true,
    Service: true,
    Namespace: true,
    Address: true,
    Port: true,
    TaggedAddresses: true,
    Proxy: { DestinationServiceName: true },
    Connect: { PeerMeta: { SNI: true, SpiffeID: true } },
  },
});
export type MeshInstance = Read<typeof toMeshInstance>;
