/** RPCs that dump the catalog. */
import { DCSpecificRequest, NodeSpecificRequest } from "../structs/common.ts";
import {
  CatalogSummary,
  IndexedNodeDump,
  IndexedNodesWithGateways,
  ServiceDumpRequest,
} from "../structs/dump.ts";
import { read } from "./method.ts";
import { nodeRead, serviceRead, instanceRead } from "../acl/row-checks.ts";
import { listIn } from "./patches/reply-list.ts";
import { instanceKey, nodeKey } from "./patches/row-keys.ts";

export const internalNodeInfo = read("Internal.NodeInfo", {
  request: NodeSpecificRequest,
  reply: IndexedNodeDump,
  access: { checks: [...nodeRead, ...serviceRead] },
  tenancy: "namespace",
});
export const internalNodeDump = read("Internal.NodeDump", {
  request: DCSpecificRequest,
  reply: IndexedNodeDump,
  list: listIn(IndexedNodeDump, "Dump", nodeKey),
  access: { checks: [...nodeRead, ...serviceRead] },
  tenancy: "namespace",
});
export const internalCatalogOverview = read("Internal.CatalogOverview", {
  request: DCSpecificRequest,
  reply: CatalogSummary,
  access: { requires: "operator:read" },
  tenancy: "namespace",
});
export const internalServiceDump = read("Internal.ServiceDump", {
  request: ServiceDumpRequest,
  reply: IndexedNodesWithGateways,
  list: listIn(IndexedNodesWithGateways, "Nodes", instanceKey),
  access: { checks: instanceRead },
  tenancy: "namespace",
});
