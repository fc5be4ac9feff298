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
import { read, withRestrictions } from "./method.ts";

export const internalIntentionUpstreams = withRestrictions(
  read("Internal.IntentionUpstreams", ServiceSpecificRequest, IndexedServiceList),
);
export const internalIntentionUpstreamsDestination = withRestrictions(
  read("Internal.IntentionUpstreamsDestination", ServiceSpecificRequest, IndexedServiceList),
);
/** Lists the instances of the gateways of one kind that are linked to a service. */
export const internalServiceGateways = read(
  "Internal.ServiceGateways",
  ServiceSpecificRequest,
  IndexedCheckServiceNodes,
);
/** Lists a gateway's linked services with their instances. */
export const internalGatewayServiceDump = read(
  "Internal.GatewayServiceDump",
  ServiceSpecificRequest,
  IndexedServiceDump,
);
/** All services, for mesh gateways. */
export const catalogServiceList = withRestrictions(
  read("Catalog.ServiceList", DCSpecificRequest, IndexedServiceList),
);
export const internalExportedServices = withRestrictions(
  read("Internal.ExportedPeeredServices", DCSpecificRequest, IndexedExportedServiceList),
);
/** Lists the services exported to one peer. */
export const internalExportedToPeer = read(
  "Internal.ExportedServicesForPeer",
  ServiceDumpRequest,
  IndexedServiceList,
);
/** Lists the mesh services imported from peers. */
export const internalPeeredUpstreams = withRestrictions(
  read("Internal.PeeredUpstreams", DCSpecificRequest, IndexedPeeredServiceList),
);
export const internalServiceTopology = read(
  "Internal.ServiceTopology",
  ServiceSpecificRequest,
  IndexedServiceTopology,
);
