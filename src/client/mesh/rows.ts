/** Mesh response types: intentions, discovery chains, topology and gateways. */
import * as wireIntentions from "../../wire/structs/config/intentions.ts";
import * as wireIntention from "../../wire/structs/intention.ts";
import * as wireChain from "../../wire/structs/config/chain.ts";
import * as wireDiscoveryChain from "../../wire/structs/discovery-chain.ts";
import * as wireOperatorState from "../../wire/structs/operator-state.ts";
import * as wireServiceSummary from "../../wire/structs/service-summary.ts";
import * as wireDefaults from "../../wire/structs/config/defaults.ts";
import { listOf, mapOf, maybe, objectOf, text, type Read } from "../json/reader.ts";
import { pickOf, readerOf } from "../json/derive.ts";
import { toServiceSummary } from "../catalog/rows.ts";

/** HTTP match of a permission; matches everything if empty. */
export type RequestMatch = IntentionPermission["HTTP"];

const toPermission = pickOf(wireIntentions.IntentionPermission, {
  Action: true,
  HTTP: { PathExact: true, PathPrefix: true, PathRegex: true, Header: true, Methods: true },
});
/** An L7 permission. The first one that matches a request decides. */
export type IntentionPermission = Read<typeof toPermission>;

export const toIntention = pickOf(wireIntention.Intention, {
  SourceName: true,
  /** Peer of the source; "" for the local cluster. */
  SourcePeer: true,
  DestinationName: true,
  Description: true,
  /** `allow` or `deny`; "" where `Permissions` decide. */
  Action: true,
  Permissions: listOf(toPermission),
  /** The matching intention with the highest precedence decides. */
  Precedence: true,
  /** That of the config entry, unless the intention has an ID. */
  Meta: true,
  CreateIndex: true,
  ModifyIndex: true,
});
/** An intention. */
export type IntentionRow = Read<typeof toIntention>;

const toRouteMatch = readerOf(wireChain.ServiceRouteHTTPMatch, {
  // Reads the superset that intentions have, so that one function renders both.
  Header: listOf(readerOf(wireIntentions.IntentionHeaderMatch)),
});
export type RouteMatch = Read<typeof toRouteMatch>;

export const toChainNode = pickOf(wireDiscoveryChain.DiscoveryGraphNode, {
  /** `router`, `splitter` or `resolver`. */
  Type: true,
  Name: true,
  Routes: {
    Definition: {
      Match: { HTTP: toRouteMatch },
      Destination: { PrefixRewrite: true, RequestTimeout: text, NumRetries: true },
    },
    NextNode: true,
  },
  Splits: { Weight: true, NextNode: true },
  Resolver: { ConnectTimeout: text, Default: true, Target: true, Failover: { Targets: true } },
});
export type ChainNode = Read<typeof toChainNode>;

export const toChainTarget = pickOf(wireDiscoveryChain.DiscoveryTarget, {
  ID: true,
  Service: true,
  ServiceSubset: true,
  Datacenter: true,
  Peer: true,
  External: true,
  Subset: true,
});
/** A discovery chain target: a set of instances. */
export type ChainTarget = Read<typeof toChainTarget>;

export const toChain = pickOf(wireDiscoveryChain.CompiledDiscoveryChain, {
  ServiceName: true,
  Datacenter: true,
  Default: true,
  Protocol: true,
  /** Key of `Nodes`. */
  StartNode: true,
  Nodes: mapOf(toChainNode),
  Targets: mapOf(toChainTarget),
});
/** A compiled discovery chain. */
export type Chain = Read<typeof toChain>;

export const toLinkedService = pickOf(wireOperatorState.GatewayService, {
  Service: { Name: true },
  GatewayKind: true,
  Port: true,
  Protocol: true,
  Hosts: true,
  CAFile: true,
  CertFile: true,
  KeyFile: true,
  SNI: true,
  FromWildcard: true,
});
export type LinkedService = Read<typeof toLinkedService>;

export const toNeighbour = objectOf({
  ...toServiceSummary.members,
  ...pickOf(wireServiceSummary.ServiceTopologySummary, {
    /** Origin of the relation: `proxy-registration`, `specific-intention`, `wildcard-intention`, `default-allow` … */
    Source: true,
    Intention: true,
  }).members,
});
/** An actual or permitted upstream or downstream. */
export type Neighbour = Read<typeof toNeighbour>;

export const toTopology = readerOf(wireServiceSummary.ServiceTopologyHttpResponse, {
  Upstreams: listOf(toNeighbour),
  Downstreams: listOf(toNeighbour),
});
/** The neighbours of a service in the mesh. */
export type Topology = Read<typeof toTopology>;

/** Fields common to all config entries. */
export const toEntryHead = pickOf(wireDefaults.ServiceDefaults, {
  Kind: true,
  Name: true,
  ModifyIndex: true,
  Meta: maybe(mapOf(text)),
});
export type EntryHead = Read<typeof toEntryHead>;
