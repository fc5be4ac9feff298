/** Service discovery RPCs for mesh proxies. Source: Consul's internal_endpoint.go. */
import { IndexedCheckServiceNodes, ServiceSpecificRequest } from "../structs/catalog.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import { ServiceDumpRequest } from "../structs/dump.ts";
import {
  IndexedExportedServiceList,
  IndexedPeeredServiceList,
  IndexedServiceDump,
  IndexedServiceList,
  IndexedServiceTopology,
} from "../structs/mesh.ts";
import { read } from "./method.ts";
import { nodeRead, qualifiedServiceRead, instanceRead } from "../acl/row-checks.ts";

export const internalIntentionUpstreams = read("Internal.IntentionUpstreams", {
  request: ServiceSpecificRequest,
  reply: IndexedServiceList,
  access: { checks: qualifiedServiceRead },
  tenancy: "namespace",
  carriesRestrictions: true,
});
export const internalIntentionUpstreamsDestination = read("Internal.IntentionUpstreamsDestination", {
  request: ServiceSpecificRequest,
  reply: IndexedServiceList,
  access: { checks: qualifiedServiceRead },
  tenancy: "namespace",
  carriesRestrictions: true,
});
/** Lists the instances of the gateways of one kind that are linked to a service. */
export const internalServiceGateways = read("Internal.ServiceGateways", {
  request: ServiceSpecificRequest,
  reply: IndexedCheckServiceNodes,
  access: { requires: "service:read", on: "ServiceName", checks: instanceRead },
  tenancy: "namespace",
});
/** Lists a gateway's linked services with their instances. */
export const internalGatewayServiceDump = read("Internal.GatewayServiceDump", {
  request: ServiceSpecificRequest,
  reply: IndexedServiceDump,
  access: { requires: "service:read", on: "ServiceName", checks: [...qualifiedServiceRead, ...nodeRead] },
  tenancy: "namespace",
});
/** All services, for mesh gateways. */
export const catalogServiceList = read("Catalog.ServiceList", {
  request: DCSpecificRequest,
  reply: IndexedServiceList,
  access: { checks: qualifiedServiceRead },
  tenancy: "cluster",
  carriesRestrictions: true,
});
export const internalExportedServices = read("Internal.ExportedPeeredServices", {
  request: DCSpecificRequest,
  reply: IndexedExportedServiceList,
  access: { checks: qualifiedServiceRead },
  tenancy: "cluster",
  carriesRestrictions: true,
});
/** Lists the services exported to one peer. */
export const internalExportedToPeer = read("Internal.ExportedServicesForPeer", {
  request: ServiceDumpRequest,
  reply: IndexedServiceList,
  access: { checks: qualifiedServiceRead },
  tenancy: "cluster",
});
/** Lists the mesh services imported from peers. */
export const internalPeeredUpstreams = read("Internal.PeeredUpstreams", {
  request: DCSpecificRequest,
  reply: IndexedPeeredServiceList,
  access: { requires: [{ permission: "service:write", extent: "anywhere" }] },
  tenancy: "cluster",
  carriesRestrictions: true,
});
export const internalServiceTopology = read("Internal.ServiceTopology", {
  request: ServiceSpecificRequest,
  reply: IndexedServiceTopology,
  access: { requires: "service:read", on: "ServiceName", checks: instanceRead },
  tenancy: "namespace",
});
