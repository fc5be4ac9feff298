/** Federation state endpoints: the mesh gateways of other datacenters. */
import {
  federationStateGateways,
  federationStateGet,
  federationStateList,
} from "../rpc/federation-state-methods.ts";
import { list, map } from "../schema/collections.ts";
import { CheckServiceNode } from "../structs/catalog.ts";
import { FederationState, FederationStateHttpResponse } from "../structs/federation-state.ts";
import { keylessArea } from "./operation.ts";
import { reads } from "./parameters.ts";
import { parsedRpc, rpc } from "./rpc-operation.ts";

export const federationStatesApi = keylessArea(
  "Federation states",
  "The mesh gateway information that Consul servers exchange for WAN federation through mesh gateways.",
  {
    "/v1/internal/federation-states": {
      GET: rpc(federationStateList, {
        summary: "Lists the federation states of all datacenters.",
        query: reads,
        response: list(FederationState),
        reply: "States",
      }),
    },
    "/v1/internal/federation-states/mesh-gateways": {
      GET: rpc(federationStateGateways, {
        summary: "Lists the mesh gateways of each datacenter that the token may read.",
        permissions: [],
        query: reads,
        response: map(list(CheckServiceNode)),
        reply: "DatacenterNodes",
      }),
    },
    "/v1/internal/federation-state/{datacenter}": {
      GET: parsedRpc(federationStateGet, {
        summary: "Reads the federation state of a datacenter.",
        query: reads,
        response: FederationStateHttpResponse,
        mayBeAbsent: true,
        reply: (reply) =>
          reply.State === null ? null : FederationStateHttpResponse.make({ ...reply, ConsistencyLevel: "" }),
      }),
    },
  },
);
