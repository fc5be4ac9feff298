/** Federation states: the mesh gateways of each datacenter. Source: Consul's federation_state.go. */
import type { Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { bool, durationNs, int, str, uint } from "../schema/scalars.ts";
import { sparse, struct } from "../schema/struct.ts";
import { time } from "../schema/time.ts";
import { CheckServiceNode } from "./catalog.ts";
import { queryMeta, queryOptions, raftIndex } from "./common.ts";

export const FederationState = struct("FederationState", {
  Datacenter: str,
  ...sparse({ MeshGateways: list(CheckServiceNode) }),
  UpdatedAt: time,
  /** Modify index in the primary datacenter, where the state is written. */
  PrimaryModifyIndex: uint,
  ...raftIndex,
});
export type FederationState = Infer<typeof FederationState>;

export const FederationStateRequest = struct("FederationStateRequest", {
  Datacenter: str,
  /** `upsert` or `delete`. */
  Op: str,
  State: ptr(FederationState),
  Token: str,
});
export type FederationStateRequest = Infer<typeof FederationStateRequest>;

export const FederationStateQuery = struct("FederationStateQuery", {
  /** Datacenter that handles the request. */
  TargetDatacenter: str,
  /** Datacenter whose state is read. */
  Datacenter: str,
  ...queryOptions,
});

export const FederationStateResponse = struct("FederationStateResponse", {
  State: ptr(FederationState),
  ...queryMeta,
});

/** HTTP response body. Includes the query metadata that other endpoints send as headers. */
export const FederationStateHttpResponse = struct("FederationStateAnswer", {
  State: ptr(FederationState),
  Index: uint,
  LastContact: durationNs,
  KnownLeader: bool,
  ConsistencyLevel: str,
  NotModified: bool,
  Backend: int,
  ResultsFilteredByACLs: bool,
});

export const IndexedFederationStates = struct("IndexedFederationStates", {
  States: list(FederationState),
  ...queryMeta,
});

export const DatacenterIndexedCheckServiceNodes = struct("DatacenterIndexedCheckServiceNodes", {
  DatacenterNodes: map(list(CheckServiceNode)),
  ...queryMeta,
});
