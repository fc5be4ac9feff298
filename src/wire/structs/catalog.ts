/** Nodes, checks, registrations, and catalog and health responses. Source: protocol reference, RPC 9. */
import { ServiceNode } from "../definitions/service-node.ts";
import type { Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bareName, bool, int, str, uint } from "../schema/scalars.ts";
import { field, rare, struct, type StructCodec, type StructValue } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { peerName, queryMeta, queryOptions, QuerySource, raftIndex } from "./common.ts";
import { HealthFloor } from "./health-floor.ts";
import { HealthCheckDefinition } from "../definitions/check.ts";
import { newer } from "../definitions/presence.ts";
import { Locality, NodeService, Weights, RegisteredService } from "../definitions/service.ts";

export const Node = struct("Node", {
  ID: field(str, { proto: 1 }),
  Node: field(str, { proto: 2 }),
  Address: field(str, { proto: 3 }),
  Datacenter: field(str, { proto: 4 }),
  /** Peer that the node is imported from; "" for a local node. */
  PeerName: field(str, { ...newer, proto: 9 }),
  TaggedAddresses: field(map(str), { proto: 5 }),
  Meta: field(map(str), { proto: 6 }),
  Locality: field(ptr(Locality), { ...newer, selectable: false, proto: 11 }),
  ...raftIndex,
});
export type Node = Infer<typeof Node>;

const healthCheckFields = {
  Node: field(str, { proto: 1 }),
  CheckID: field(str, { proto: 2 }),
  Name: field(str, { proto: 3 }),
  Status: field(str, { proto: 4 }),
  Notes: field(str, { proto: 5 }),
  Output: field(str, { proto: 6 }),
  ServiceID: field(str, { proto: 7 }),
  ServiceName: field(bareName, { proto: 8 }),
  ServiceTags: field(list(str), { proto: 9 }),
  Type: field(str, { proto: 12 }),
  Interval: field(str, { omitEmptyWire: true, proto: 15 }),
  Timeout: field(str, { omitEmptyWire: true, proto: 16 }),
  ExposedPort: field(int, { omitEmptyWire: true, proto: 14 }),
  PeerName: field(str, { ...newer, proto: 17 }),
  Definition: field(HealthCheckDefinition, { selectable: false, proto: 10 }),
  ...raftIndex,
} as const;
/** Time of the last status change, in Unix milliseconds by the leader's clock; 0 if unknown. */
const lastTransition = { omitEmptyJson: true, omitEmptyWire: true, selectable: false } as const;

/**
 * A health check. Status: passing, warning or critical (maintenance is critical). `LastTransition` is a Proconsul
 * extension, which Consul ignores and JSON includes only on request.
 */
export const HealthCheck = namespacedStruct("HealthCheck", {
  ...healthCheckFields,
  LastTransition: field(instantMs, { ...lastTransition, json: null }),
});
export type HealthCheck = Infer<typeof HealthCheck>;

/** A check with the time of its last transition in JSON. */
export const TimedHealthCheck = namespacedStruct("HealthCheck", {
  ...healthCheckFields,
  LastTransition: field(instantMs, lastTransition),
});

export const registrationMembers = {
  Datacenter: str,
  ID: str,
  Node: str,
  Address: str,
  TaggedAddresses: map(str),
  NodeMeta: map(str),
  Service: ptr(RegisteredService),
  Check: ptr(HealthCheck),
  Checks: list(ptr(HealthCheck)),
  Locality: field(ptr(Locality), newer),
  SkipNodeUpdate: bool,
  ...peerName,
  Token: field(str, { json: null }),
  CreateIndex: field(uint, { json: null }),
  ModifyIndex: field(uint, { json: null }),
} as const;

/** Argument of Catalog.Register, body of log command 0, and a snapshot record. */
export const RegisterRequest = struct("RegisterRequest", registrationMembers);
export type RegisterRequest = Infer<typeof RegisterRequest>;

/** Argument of Catalog.Deregister and body of log command 1. */
export const deregistrationMembers = {
  Datacenter: str,
  Node: str,
  ServiceID: str,
  CheckID: str,
  ...peerName,
  Token: field(str, { json: null }),
} as const;
export const DeregisterRequest = struct("DeregisterRequest", {
  ...deregistrationMembers,
  /** Set by an agent that removes the row by itself. The leader moves it into the stamp; older ones ignore it. */
  Cause: rare(str),
}) as StructCodec<StructValue<typeof deregistrationMembers> & { readonly Cause?: string | undefined }>;
export type DeregisterRequest = Infer<typeof DeregisterRequest>;

/** The failure of a stored check. The service's ID and name must match, and are "" for a check of the node. */
export const FailCheckRequest = struct("FailCheckRequest", {
  Datacenter: str,
  Node: str,
  CheckID: str,
  ServiceID: str,
  ServiceName: str,
  Status: str,
  Output: str,
  Token: field(str, { json: null }),
});
export type FailCheckRequest = Infer<typeof FailCheckRequest>;

/** A service instance with its node, and the checks of both. */
export const CheckServiceNode = struct("CheckServiceNode", {
  Node: ptr(Node),
  Service: ptr(NodeService),
  Checks: list(HealthCheck),
});
export type CheckServiceNode = Infer<typeof CheckServiceNode>;

/** An instance whose checks show the times of their last transitions. */
export const TimedCheckServiceNode = struct("CheckServiceNode", {
  Node: ptr(Node),
  Service: ptr(NodeService),
  Checks: list(TimedHealthCheck),
});

export const NodeServices = struct("NodeServices", { Node: ptr(Node), Services: map(NodeService) });
export type NodeServices = Infer<typeof NodeServices>;

export const NodeServiceList = struct("NodeServiceList", { Node: ptr(Node), Services: list(NodeService) });
export type NodeServiceList = Infer<typeof NodeServiceList>;

/** Reads that name a service. */
export const ServiceSpecificRequest = struct("ServiceSpecificRequest", {
  Datacenter: str,
  ...peerName,
  NodeMetaFilters: map(str),
  ServiceName: bareName,
  ServiceKind: str,
  ServiceTag: str,
  ServiceTags: list(str),
  ServiceAddress: str,
  TagFilter: bool,
  Source: QuerySource,
  Connect: bool,
  Ingress: bool,
  /** Merges central config defaults into proxies. */
  MergeCentralConfig: field(bool, { omitEmptyWire: true }),
  ...queryOptions,
});
export type ServiceSpecificRequest = Infer<typeof ServiceSpecificRequest>;

export const ChecksInStateRequest = struct("ChecksInStateRequest", {
  Datacenter: str,
  ...peerName,
  NodeMetaFilters: map(str),
  State: str,
  Source: QuerySource,
  ...queryOptions,
});
export type ChecksInStateRequest = Infer<typeof ChecksInStateRequest>;

export const IndexedNodes = struct("IndexedNodes", { Nodes: list(Node), ...queryMeta });
export type IndexedNodes = Infer<typeof IndexedNodes>;
export const IndexedServices = struct("IndexedServices", { Services: map(list(str)), ...queryMeta });
export type IndexedServices = Infer<typeof IndexedServices>;
export const IndexedServiceNodes = struct("IndexedServiceNodes", {
  ServiceNodes: list(ServiceNode),
  ...queryMeta,
});
export type IndexedServiceNodes = Infer<typeof IndexedServiceNodes>;
export const IndexedNodeServices = struct("IndexedNodeServices", {
  NodeServices: ptr(NodeServices),
  ...queryMeta,
});
export type IndexedNodeServices = Infer<typeof IndexedNodeServices>;
const OwnerWeights = namespacedStruct("OwnerWeights", { ID: str, Weights: ptr(Weights) });
export type OwnerWeights = Infer<typeof OwnerWeights>;
export const IndexedNodeServiceList = struct("IndexedNodeServiceList", {
  NodeServices: NodeServiceList,
  /** The registered weights that overrides have replaced. Consul's and older agents ignore them. */
  OwnerWeights: field(list(OwnerWeights), { omitEmptyWire: true, json: null }),
  ...queryMeta,
});
export type IndexedNodeServiceList = Infer<typeof IndexedNodeServiceList>;
export const IndexedHealthChecks = struct("IndexedHealthChecks", {
  HealthChecks: list(HealthCheck),
  ...queryMeta,
});
export type IndexedHealthChecks = Infer<typeof IndexedHealthChecks>;
/** The minimum healthy share of the listed instances, if their service has one. Consul's agents ignore it. */
export const floored = { HealthFloor: field(ptr(HealthFloor), { omitEmptyWire: true, json: null }) } as const;

export const IndexedCheckServiceNodes = struct("IndexedCheckServiceNodes", {
  Nodes: list(CheckServiceNode),
  ...floored,
  ...queryMeta,
});
export type IndexedCheckServiceNodes = Infer<typeof IndexedCheckServiceNodes>;
