/** Prepared query definitions, requests and results. Source: protocol reference, RPC 9. */
import type { Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { bareName, bool, durationNs, int, str, uint } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { CheckServiceNode, floored } from "./catalog.ts";
import { queryMeta, queryOptions, QuerySource, raftIndex } from "./common.ts";
import { HealthFloor } from "./health-floor.ts";
import { tenancy } from "./tenancy.ts";

/** Fields that 1.9 peers do not have: kept off the wire while empty. */
const newer = { omitEmptyWire: true } as const;

/** A failover target: a datacenter, a peer or a namespace. */
export const QueryFailoverTarget = struct("QueryFailoverTarget", { Peer: str, Datacenter: str, ...tenancy });
export type QueryFailoverTarget = Infer<typeof QueryFailoverTarget>;

/** Failover if there are no healthy local instances. `Targets` excludes the other fields. */
export const QueryFailoverOptions = struct("QueryFailoverOptions", {
  /** Number of nearest datacenters to try. */
  NearestN: int,
  /** Tried after those, in this order. */
  Datacenters: list(str),
  Targets: field(list(QueryFailoverTarget), newer),
});

/** Selects the instances of a service. */
export const ServiceQuery = struct("ServiceQuery", {
  Service: bareName,
  /** Enterprise only. */
  SamenessGroup: field(str, newer),
  Failover: QueryFailoverOptions,
  /** If false, instances with warnings count as healthy. */
  OnlyPassing: bool,
  /** Checks ignored when evaluating health. */
  IgnoreCheckIDs: list(str),
  /** Sorts by distance from a node, `_agent` or `_ip`. */
  Near: str,
  /** All must be present; those that begin with `!` must be absent. */
  Tags: list(str),
  NodeMeta: map(str),
  ServiceMeta: map(str),
  /** Selects mesh-capable instances. */
  Connect: bool,
  Peer: field(str, newer),
  ...tenancy,
});
export type ServiceQuery = Infer<typeof ServiceQuery>;

/** Makes a query a template, which matches all names that have its name as a prefix. */
export const QueryTemplateOptions = struct("QueryTemplateOptions", {
  /** `name_prefix_match`, or "" if the query is not a template. */
  Type: str,
  Regexp: str,
  RemoveEmptyTags: bool,
});

/** DNS options. `TTL` is a duration string. */
export const QueryDNSOptions = struct("QueryDNSOptions", { TTL: str });

export const PreparedQuery = struct("PreparedQuery", {
  ID: str,
  Name: str,
  /** The query is deleted with this session; "" for none. */
  Session: str,
  Token: str,
  Template: QueryTemplateOptions,
  Service: ServiceQuery,
  DNS: QueryDNSOptions,
  ...raftIndex,
});
export type PreparedQuery = Infer<typeof PreparedQuery>;

/** Argument of PreparedQuery.Apply and body of log command 7. Op: create, update, delete. */
export const PreparedQueryRequest = struct("PreparedQueryRequest", {
  Datacenter: str,
  Op: str,
  Query: ptr(PreparedQuery),
  Token: str,
});
export type PreparedQueryRequest = Infer<typeof PreparedQueryRequest>;

export const PreparedQuerySpecificRequest = struct("PreparedQuerySpecificRequest", {
  Datacenter: str,
  QueryID: str,
  ...queryOptions,
});
export type PreparedQuerySpecificRequest = Infer<typeof PreparedQuerySpecificRequest>;

export const IndexedPreparedQueries = struct("IndexedPreparedQueries", {
  Queries: list(ptr(PreparedQuery)),
  ...queryMeta,
});
export type IndexedPreparedQueries = Infer<typeof IndexedPreparedQueries>;

/** Argument of PreparedQuery.Execute and PreparedQuery.Explain. */
export const PreparedQueryExecuteRequest = struct("PreparedQueryExecuteRequest", {
  Datacenter: str,
  QueryIDOrName: str,
  /** Maximum number of instances; 0 or less means unlimited. */
  Limit: int,
  Connect: bool,
  /** Caller-specified origin for sorting by distance. */
  Source: QuerySource,
  /** The agent that received the request. */
  Agent: QuerySource,
  ...queryOptions,
});
export type PreparedQueryExecuteRequest = Infer<typeof PreparedQueryExecuteRequest>;

/** Argument of PreparedQuery.ExecuteRemote. Carries the whole query, which the other datacenter does not store. */
export const PreparedQueryExecuteRemoteRequest = struct("PreparedQueryExecuteRemoteRequest", {
  Datacenter: str,
  Query: PreparedQuery,
  Limit: int,
  Connect: bool,
  ...queryOptions,
});
export type PreparedQueryExecuteRemoteRequest = Infer<typeof PreparedQueryExecuteRemoteRequest>;

/** QueryMeta for replies that include it in JSON. The last three fields are always zero. */
const shownMeta = {
  Index: uint,
  LastContact: durationNs,
  KnownLeader: bool,
  ConsistencyLevel: str,
  NotModified: field(bool, { wire: null }),
  Backend: field(int, { wire: null }),
  ResultsFilteredByACLs: field(bool, { wire: null }),
} as const;

export const PreparedQueryExecuteResponse = struct("PreparedQueryExecuteResponse", {
  Service: bareName,
  Namespace: tenancy.Namespace,
  Nodes: list(CheckServiceNode),
  DNS: QueryDNSOptions,
  /** Datacenter of the returned instances. */
  Datacenter: str,
  PeerName: field(str, newer),
  /** Number of failover targets tried. */
  Failovers: int,
  /** A Proconsul extension: there are no instances, but a failover target has not responded. */
  IsIncomplete: field(bool, { omitEmptyWire: true, json: null }),
  ...floored,
  ...shownMeta,
});
export type PreparedQueryExecuteResponse = Infer<typeof PreparedQueryExecuteResponse>;

export const PreparedQueryExplainResponse = struct("PreparedQueryExplainResponse", {
  Query: PreparedQuery,
  /** Present if the service has a minimum healthy share. */
  HealthFloor: field(ptr(HealthFloor), { omitEmptyWire: true, omitEmptyJson: true }),
  ...shownMeta,
});
export type PreparedQueryExplainResponse = Infer<typeof PreparedQueryExplainResponse>;
