/** Agent cache types and their cache keys, as in Consul 1.16. */
import type { ErrorCode } from "../../domain/errors/code.ts";
import * as codes from "../../domain/errors/codes.ts";
import { joinName, qualify } from "../../domain/qualified-name.ts";
import { connectCaRoots } from "./connect-ca-methods.ts";
import { intentionMatch } from "./intention-methods.ts";
import { discoveryChainGet } from "./discovery-chain-methods.ts";
import { configEntryGet, configEntryList, resolveServiceConfig } from "./config-entry-methods.ts";
import { internalServiceDump } from "./dump-methods.ts";
import { federationStateGateways } from "./federation-state-methods.ts";
import {
  catalogServiceList,
  internalExportedServices,
  internalIntentionUpstreams,
  internalIntentionUpstreamsDestination,
  internalPeeredUpstreams,
} from "./mesh-methods.ts";
import type { RpcMethod } from "./method.ts";
import {
  catalogDatacenters,
  catalogNodeServices,
  catalogServiceNodes,
  catalogServices,
  healthServiceNodes,
} from "./methods.ts";
import { catalogGatewayServices } from "./operator-methods.ts";
import { peeringList, trustBundleListByService, trustBundleRead } from "../peering/methods.ts";
import { preparedQueryExecute } from "./prepared-query-methods.ts";
import type { ServiceSpecificRequest } from "../structs/catalog.ts";

/** Request options that the cache reads or sets. */
export interface CacheableRequest {
  readonly Datacenter?: string;
  readonly PeerName?: string;
  readonly Token: string;
  readonly MinQueryIndex: number;
  readonly MaxQueryTime: number;
  readonly MaxAge: number;
  readonly MustRevalidate: boolean;
  readonly StaleIfError: number;
  readonly AllowStale: boolean;
}

export interface CacheType<Q extends CacheableRequest, R> {
  /** Name used in metrics. */
  readonly name: string;
  readonly method: RpcMethod<Q, R>;
  /**
   * If true, blocking queries refresh the entry in the background. Otherwise it is refetched when too old for a caller.
   */
  readonly isRefreshed: boolean;
  /** Returns the request fields that affect the response, apart from datacenter, peer and token. */
  keyOf(request: Q): readonly unknown[];
  /** Returns the index of a response, or 0 if it has none. */
  indexOf(reply: R): number;
  /** Prepares a response for caching. Hides the stale consistency level, which callers did not request. */
  toCached(reply: R): R;
  /** Part of the error with which a server reports that the subject is deleted. `stale-if-error` does not cover it. */
  readonly goneCode?: ErrorCode;
  /** Set for DNS lookups. Reports whether a response found nothing. Such an entry holds no watch. */
  isMissing?(reply: R): boolean;
}

/** Includes the `near` source node, which Consul omits from its key. */
function instancesKey(request: ServiceSpecificRequest): readonly unknown[] {
  return [
    request.NodeMetaFilters,
    request.ServiceName.toLowerCase(),
    request.ServiceTag,
    (request.ServiceTags ?? []).toSorted(),
    request.ServiceAddress,
    request.TagFilter,
    request.Connect,
    request.Ingress,
    request.Filter,
    request.Source.Node,
    request.MergeCentralConfig,
  ];
}

function cacheType<Q extends CacheableRequest, R>(declared: CacheType<Q, R>): CacheType<Q, R> {
  return declared;
}

export const healthServicesCache = cacheType({
  name: "health-services",
  method: healthServiceNodes,
  isRefreshed: true,
  keyOf: instancesKey,
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const catalogServiceCache = cacheType({
  name: "catalog-services",
  method: catalogServiceNodes,
  isRefreshed: true,
  keyOf: instancesKey,
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const catalogListCache = cacheType({
  name: "catalog-list-services",
  method: catalogServices,
  isRefreshed: true,
  keyOf: ({ NodeMetaFilters, Filter }) => [NodeMetaFilters, Filter],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

/** Service names only, local or imported from a peer. */
export const serviceListCache = cacheType({
  name: "catalog-services-list",
  method: catalogServiceList,
  isRefreshed: true,
  keyOf: () => [],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const datacentersCache = cacheType({
  name: "catalog-datacenters",
  method: catalogDatacenters,
  isRefreshed: false,
  keyOf: () => [],
  indexOf: () => 0,
  toCached: (reply) => reply,
});

export const nodeServicesCache = cacheType({
  name: "node-services",
  method: catalogNodeServices,
  isRefreshed: true,
  keyOf: ({ Node, Filter }) => [Node, Filter],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const connectCaRootsCache = cacheType({
  name: "connect-ca-root",
  method: connectCaRoots,
  isRefreshed: true,
  keyOf: () => [],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const intentionMatchCache = cacheType({
  name: "intention-match",
  method: intentionMatch,
  isRefreshed: true,
  keyOf: ({ Match }) => [Match],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const preparedQueryCache = cacheType({
  name: "prepared-query",
  method: preparedQueryExecute,
  isRefreshed: false,
  keyOf: ({ QueryIDOrName, Limit, Connect, Source }) => [
    QueryIDOrName,
    Limit,
    Connect,
    Source.Node,
    Source.Node === "_ip" && Source.Ip,
  ],
  goneCode: codes.queryNotFound,
  indexOf: () => 0,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const discoveryChainCache = cacheType({
  name: "compiled-discovery-chain",
  method: discoveryChainGet,
  isRefreshed: true,
  keyOf: (request) => [
    request.Name,
    request.EvaluateInDatacenter,
    request.OverrideMeshGateway.Mode,
    request.OverrideProtocol,
    request.OverrideConnectTimeout,
  ],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const serviceDumpCache = cacheType({
  name: "internal-service-dump",
  method: internalServiceDump,
  isRefreshed: true,
  keyOf: ({ ServiceKind, UseServiceKind, Filter }) => [ServiceKind, UseServiceKind, Filter],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const configEntryCache = cacheType({
  name: "config-entry",
  method: configEntryGet,
  isRefreshed: true,
  keyOf: ({ Kind, Name }) => [Kind, Name],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const configEntriesCache = cacheType({
  name: "config-entries",
  method: configEntryList,
  isRefreshed: true,
  keyOf: ({ Kind, Filter, AllNamespaces }) => [Kind, Filter, AllNamespaces],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const serviceConfigCache = cacheType({
  name: "resolved-service-config",
  method: resolveServiceConfig,
  isRefreshed: true,
  keyOf: ({ Name, MeshGateway, Mode, UpstreamServiceNames }) => [
    Name,
    MeshGateway.Mode,
    Mode,
    (UpstreamServiceNames ?? [])
      .map(({ ServiceName, Peer }) => `${Peer}/${joinName(ServiceName)}`)
      .toSorted(),
  ],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const gatewayServicesCache = cacheType({
  name: "gateway-services",
  method: catalogGatewayServices,
  isRefreshed: true,
  keyOf: ({ ServiceName }) => [ServiceName],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const intentionUpstreamsCache = cacheType({
  name: "intention-upstreams",
  method: internalIntentionUpstreams,
  isRefreshed: true,
  keyOf: ({ ServiceName }) => [ServiceName],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const intentionUpstreamsDestinationCache = cacheType({
  name: "intention-upstreams-destination",
  method: internalIntentionUpstreamsDestination,
  isRefreshed: true,
  keyOf: ({ ServiceName }) => [ServiceName],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const trustBundleCache = cacheType({
  name: "peer-trust-bundle",
  method: trustBundleRead,
  isRefreshed: true,
  keyOf: ({ Name }) => [Name.toLowerCase()],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

/** Trust bundles of all peers that a service is exported to. */
export const trustBundlesCache = cacheType({
  name: "trust-bundles",
  method: trustBundleListByService,
  isRefreshed: true,
  keyOf: ({ ServiceName, Namespace, Kind }) => [qualify(Namespace, ServiceName).toLowerCase(), Kind],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

/** Mesh gateways of all datacenters, from federation states. */
export const federationGatewaysCache = cacheType({
  name: "federation-state-list-mesh-gateways",
  method: federationStateGateways,
  isRefreshed: true,
  keyOf: () => [],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const peeringsCache = cacheType({
  name: "peers",
  method: peeringList,
  isRefreshed: true,
  keyOf: () => [],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

export const exportedServicesCache = cacheType({
  name: "exported-peered-services",
  method: internalExportedServices,
  isRefreshed: true,
  keyOf: () => [],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});

/** Imported services that have a virtual IP. */
export const peeredUpstreamsCache = cacheType({
  name: "peered-upstreams",
  method: internalPeeredUpstreams,
  isRefreshed: true,
  keyOf: () => [],
  indexOf: ({ Index }) => Index,
  toCached: (reply) => ({ ...reply, ConsistencyLevel: "leader" }),
});
