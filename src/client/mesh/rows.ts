/** Mesh response types: intentions, discovery chains, topology and gateways. */
import { flag, listOf, mapOf, maybe, number, objectOf, text, type Read } from "../json/reader.ts";
import { toServiceSummary } from "../catalog/rows.ts";

const texts = listOf(text);

/** One of `Present`, `Exact`, `Prefix`, `Suffix`, `Contains` and `Regex` selects the comparison. */
const headerMatch = {
  Name: text,
  Present: flag,
  Exact: text,
  Prefix: text,
  Suffix: text,
  /** Intentions only, like `IgnoreCase`. */
  Contains: text,
  Regex: text,
  Invert: flag,
  IgnoreCase: flag,
} as const;
const pathMatch = { PathExact: text, PathPrefix: text, PathRegex: text } as const;

const toRequestMatch = objectOf({ ...pathMatch, Header: listOf(objectOf(headerMatch)), Methods: texts });
/** HTTP match of a permission; matches everything if empty. */
export type RequestMatch = Read<typeof toRequestMatch>;

const toPermission = objectOf({ Action: text, HTTP: toRequestMatch });
/** An L7 permission. The first one that matches a request decides. */
export type IntentionPermission = Read<typeof toPermission>;

export const toIntention = objectOf({
  SourceName: text,
  /** Peer of the source; "" for the local cluster. */
  SourcePeer: text,
  DestinationName: text,
  Description: text,
  /** `allow` or `deny`; "" where `Permissions` decide. */
  Action: text,
  Permissions: listOf(toPermission),
  /** The matching intention with the highest precedence decides. */
  Precedence: number,
  CreateIndex: number,
  ModifyIndex: number,
});
/** An intention. */
export type IntentionRow = Read<typeof toIntention>;

const toRouteMatch = objectOf({
  ...pathMatch,
  CaseInsensitive: flag,
  Header: listOf(objectOf(headerMatch)),
  QueryParam: listOf(objectOf({ Name: text, Present: flag, Exact: text, Regex: text })),
  Methods: texts,
});
export type RouteMatch = Read<typeof toRouteMatch>;

export const toChainNode = objectOf({
  /** `router`, `splitter` or `resolver`. */
  Type: text,
  Name: text,
  Routes: listOf(
    objectOf({
      Definition: objectOf({
        Match: objectOf({ HTTP: toRouteMatch }),
        Destination: objectOf({ PrefixRewrite: text, RequestTimeout: text, NumRetries: number }),
      }),
      NextNode: text,
    }),
  ),
  Splits: listOf(objectOf({ Weight: number, NextNode: text })),
  Resolver: objectOf({
    ConnectTimeout: text,
    Default: flag,
    Target: text,
    Failover: objectOf({ Targets: texts }),
  }),
});
export type ChainNode = Read<typeof toChainNode>;

export const toChainTarget = objectOf({
  ID: text,
  Service: text,
  ServiceSubset: text,
  Datacenter: text,
  Peer: text,
  External: flag,
  Subset: objectOf({ Filter: text, OnlyPassing: flag }),
});
/** A discovery chain target: a set of instances. */
export type ChainTarget = Read<typeof toChainTarget>;

export const toChain = objectOf({
  ServiceName: text,
  Datacenter: text,
  Default: flag,
  Protocol: text,
  /** Key of `Nodes`. */
  StartNode: text,
  Nodes: mapOf(toChainNode),
  Targets: mapOf(toChainTarget),
});
/** A compiled discovery chain. */
export type Chain = Read<typeof toChain>;

export const toLinkedService = objectOf({
  Service: objectOf({ Name: text }),
  GatewayKind: text,
  Port: number,
  Protocol: text,
  Hosts: texts,
  CAFile: text,
  CertFile: text,
  KeyFile: text,
  SNI: text,
  FromWildcard: flag,
});
export type LinkedService = Read<typeof toLinkedService>;

export const toNeighbour = objectOf({
  ...toServiceSummary.members,
  /** Origin of the relation: `proxy-registration`, `specific-intention`, `wildcard-intention`, `default-allow` … */
  Source: text,
  Intention: objectOf({
    Allowed: flag,
    HasPermissions: flag,
    ExternalSource: text,
    /** True if an intention names both services exactly. */
    HasExact: flag,
    DefaultAllow: flag,
  }),
});
/** An actual or permitted upstream or downstream. */
export type Neighbour = Read<typeof toNeighbour>;

export const toTopology = objectOf({
  Protocol: text,
  TransparentProxy: flag,
  Upstreams: listOf(toNeighbour),
  Downstreams: listOf(toNeighbour),
  FilteredByACLs: flag,
});
/** The neighbours of a service in the mesh. */
export type Topology = Read<typeof toTopology>;

/** Fields common to all config entries. */
export const toEntryHead = objectOf({
  Kind: text,
  Name: text,
  ModifyIndex: number,
  Meta: maybe(mapOf(text)),
});
export type EntryHead = Read<typeof toEntryHead>;
