/** RPCs that dump the catalog. */
import { DCSpecificRequest, NodeSpecificRequest } from "../structs/common.ts";
import {
  CatalogSummary,
  IndexedNodeDump,
  IndexedNodesWithGateways,
  ServiceDumpRequest,
} from "../structs/dump.ts";
import { read, requiring } from "./method.ts";

export const internalNodeInfo = read("Internal.NodeInfo", NodeSpecificRequest, IndexedNodeDump);
export const internalNodeDump = read("Internal.NodeDump", DCSpecificRequest, IndexedNodeDump);
export const internalCatalogOverview = requiring(
  "operator:read",
  read("Internal.CatalogOverview", DCSpecificRequest, CatalogSummary),
);
export const internalServiceDump = read("Internal.ServiceDump", ServiceDumpRequest, IndexedNodesWithGateways);
