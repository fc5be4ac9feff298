/** Federation state RPCs. */
import { bool } from "../schema/scalars.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import {
  DatacenterIndexedCheckServiceNodes,
  FederationStateQuery,
  FederationStateRequest,
  FederationStateResponse,
  IndexedFederationStates,
} from "../structs/federation-state.ts";
import { read, requiring, write } from "./method.ts";

export const federationStateApply = write("FederationState.Apply", FederationStateRequest, bool);
export const federationStateGet = requiring(
  "operator:read",
  read("FederationState.Get", FederationStateQuery, FederationStateResponse),
);
export const federationStateList = requiring(
  "operator:read",
  read("FederationState.List", DCSpecificRequest, IndexedFederationStates),
);
export const federationStateGateways = read(
  "FederationState.ListMeshGateways",
  DCSpecificRequest,
  DatacenterIndexedCheckServiceNodes,
);
