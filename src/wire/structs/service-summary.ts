/** Service summaries for the web UI. Source: Consul's HTTP API. */
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bool, int, str } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";

const emptyJson = { omitEmptyJson: true } as const;

/** Bounds a summary's size where a scheduler gives each instance its own port. */
export const portsMax = 8;

const GatewaySummary = struct("GatewayConfig", {
  AssociatedServiceCount: field(int, emptyJson),
  Addresses: field(list(str), emptyJson),
});

/** A service with its instances and checks counted. */
export const countedFields = {
  Kind: field(str, emptyJson),
  Name: str,
  Datacenter: str,
  Tags: list(str),
  Nodes: list(str),
  ExternalSources: list(str),
  InstanceCount: int,
  ChecksPassing: int,
  ChecksWarning: int,
  ChecksCritical: int,
  GatewayConfig: GatewaySummary,
  TransparentProxy: bool,
  ConnectNative: bool,
  PeerName: field(str, emptyJson),
} as const;

export const LinkedServiceSummary = namespacedStruct("ServiceSummary", countedFields);
export type LinkedServiceSummary = Infer<typeof LinkedServiceSummary>;

const summaryFields = {
  ...countedFields,
  ConnectedWithProxy: bool,
  ConnectedWithGateway: bool,
} as const;

export const ServiceSummary = namespacedStruct("ServiceListingSummary", summaryFields);

/** Upstream that a service's proxies declare. */
const UpstreamSummary = namespacedStruct("UpstreamSummary", {
  Name: str,
  Peer: field(str, emptyJson),
  /** "" for the service's own datacenter. */
  Datacenter: field(str, emptyJson),
});
export type UpstreamSummary = Infer<typeof UpstreamSummary>;

/** `ServiceSummary` with Proconsul extensions. */
export const ServiceState = namespacedStruct("ServiceState", {
  ...summaryFields,
  InstancesWarning: int,
  InstancesCritical: int,
  /** Distinct ports of the instances, named ones included, ascending; at most `portsMax`. */
  Ports: field(list(int), emptyJson),
  /** Distinct roles in the `AI` blocks of the instances. */
  AIRoles: field(list(str), emptyJson),
  /** Declared upstreams of its proxies, without prepared queries. */
  Upstreams: field(list(UpstreamSummary), emptyJson),
  /** Time at which it entered its current worst status; 0 if unknown. */
  LastTransition: field(instantMs, emptyJson),
});
export type ServiceState = Infer<typeof ServiceState>;

/** Intention decision for a pair of services, and its basis. */
export const IntentionDecisionSummary = struct("IntentionDecisionSummary", {
  Allowed: bool,
  /** The intention has L7 permissions. */
  HasPermissions: bool,
  /** External system that manages the intention; "" if none. */
  ExternalSource: str,
  /** The intention names both services. */
  HasExact: bool,
  /** Decision if no intention matches. */
  DefaultAllow: bool,
});
export type IntentionDecisionSummary = Infer<typeof IntentionDecisionSummary>;

export const ServiceTopologySummary = namespacedStruct("ServiceTopologySummary", {
  ...countedFields,
  /** A `TopologySource`. */
  Source: str,
  Intention: IntentionDecisionSummary,
});
export type ServiceTopologySummary = Infer<typeof ServiceTopologySummary>;

/** Service topology as the HTTP API returns it. */
export const ServiceTopologyHttpResponse = struct("ServiceTopology", {
  Protocol: str,
  TransparentProxy: bool,
  Upstreams: list(ServiceTopologySummary),
  Downstreams: list(ServiceTopologySummary),
  FilteredByACLs: bool,
});
