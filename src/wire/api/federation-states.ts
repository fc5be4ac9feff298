/** Federation state endpoints: the mesh gateways of other datacenters. */
import { list, map } from "../schema/collections.ts";
import { CheckServiceNode } from "../structs/catalog.ts";
import { FederationState, FederationStateHttpResponse } from "../structs/federation-state.ts";
import { area } from "./operation.ts";
import { reads } from "./parameters.ts";

export const federationStatesApi = area(
  "Federation states",
  "The mesh gateway information that Consul servers exchange for WAN federation through mesh gateways.",
  {
    "/v1/internal/federation-states": {
      GET: {
        summary: "Lists the federation states of all datacenters.",
        permissions: ["operator:read"],
        query: reads,
        response: list(FederationState),
      },
    },
    "/v1/internal/federation-states/mesh-gateways": {
      GET: {
        summary: "Lists the mesh gateways of each datacenter that the token may read.",
        permissions: [],
        query: reads,
        response: map(list(CheckServiceNode)),
      },
    },
    "/v1/internal/federation-state/{datacenter}": {
      GET: {
        summary: "Reads the federation state of a datacenter.",
        permissions: ["operator:read"],
        query: reads,
        response: FederationStateHttpResponse,
        mayBeAbsent: true,
      },
    },
  },
);
