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
import { read, write } from "./method.ts";
import { instanceRead } from "../acl/row-checks.ts";

export const federationStateApply = write("FederationState.Apply", {
  writes: { none: "Only leaders send it, and their next update replaces it." },
  request: FederationStateRequest,
  reply: bool,
  access: { requires: "operator:write" },
  tenancy: "cluster",
});
export const federationStateGet = read("FederationState.Get", {
  request: FederationStateQuery,
  reply: FederationStateResponse,
  access: { requires: "operator:read" },
  tenancy: "cluster",
});
export const federationStateList = read("FederationState.List", {
  request: DCSpecificRequest,
  reply: IndexedFederationStates,
  access: { requires: "operator:read" },
  tenancy: "cluster",
});
export const federationStateGateways = read("FederationState.ListMeshGateways", {
  request: DCSpecificRequest,
  reply: DatacenterIndexedCheckServiceNodes,
  access: { checks: instanceRead },
  tenancy: "cluster",
});
