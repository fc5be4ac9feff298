/** Compiled discovery chains. Source: Consul's discovery_chain.go. */
import { EnvoyExtension, MeshGatewayConfig, TransparentProxyConfig } from "../definitions/proxy.ts";
import { Locality } from "../definitions/service.ts";
import type { Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import {
  bareName,
  bool,
  durationNs,
  durationText,
  float32,
  lenientDurationNs,
  str,
} from "../schema/scalars.ts";
import { sparse, struct } from "../schema/struct.ts";
import { LoadBalancer, ServiceResolverSubset, ServiceRoute, ServiceSplit } from "./config/chain.ts";
import { queryMeta, queryOptions } from "./common.ts";
import { FailoverPolicy, PrioritizeByLocality } from "./config/common.ts";

const DiscoveryResolver = struct(
  "DiscoveryResolver",
  sparse({
    ConnectTimeout: durationText,
    Default: bool,
    RequestTimeout: durationNs,
    /** Key of `Targets`. */
    Target: str,
    Failover: ptr(
      struct(
        "DiscoveryFailover",
        sparse({ Targets: list(str), Policy: ptr(FailoverPolicy), Regions: list(str) }),
      ),
    ),
  }),
);
export type DiscoveryResolver = Infer<typeof DiscoveryResolver>;

const DiscoveryRoute = struct("DiscoveryRoute", sparse({ Definition: ptr(ServiceRoute), NextNode: str }));
export type DiscoveryRoute = Infer<typeof DiscoveryRoute>;

const DiscoverySplit = struct(
  "DiscoverySplit",
  sparse({ Definition: ptr(ServiceSplit), Weight: float32, NextNode: str }),
);
export type DiscoverySplit = Infer<typeof DiscoverySplit>;

/** A router, a splitter or a resolver, by `Type`. */
export const DiscoveryGraphNode = struct("DiscoveryGraphNode", {
  Type: str,
  Name: str,
  ...sparse({
    Routes: list(DiscoveryRoute),
    Splits: list(DiscoverySplit),
    Resolver: ptr(DiscoveryResolver),
    LoadBalancer: ptr(LoadBalancer),
  }),
});
export type DiscoveryGraphNode = Infer<typeof DiscoveryGraphNode>;

/** A set of instances that a resolver sends requests to. */
export const DiscoveryTarget = struct(
  "DiscoveryTarget",
  sparse({
    ConnectTimeout: durationText,
    ID: str,
    Service: bareName,
    ServiceSubset: str,
    Namespace: str,
    Partition: str,
    Datacenter: str,
    Peer: str,
    Locality: ptr(Locality),
    MeshGateway: MeshGatewayConfig,
    Subset: ServiceResolverSubset,
    TransparentProxy: TransparentProxyConfig,
    /** Outside of this cluster. */
    External: bool,
    SNI: str,
    Name: str,
    PrioritizeByLocality: ptr(PrioritizeByLocality),
  }),
);
export type DiscoveryTarget = Infer<typeof DiscoveryTarget>;

export const CompiledDiscoveryChain = struct("CompiledDiscoveryChain", {
  ServiceName: bareName,
  Namespace: str,
  Partition: str,
  Datacenter: str,
  ...sparse({
    /** Distinguishes chains compiled with different overrides. */
    CustomizationHash: str,
    /** True if no router, splitter or resolver entry contributed. */
    Default: bool,
    Protocol: str,
    ServiceMeta: map(str),
    EnvoyExtensions: list(EnvoyExtension),
    /** Key of `Nodes` where requests begin. */
    StartNode: str,
    Nodes: map(ptr(DiscoveryGraphNode)),
    Targets: map(ptr(DiscoveryTarget)),
  }),
  AutoVirtualIPs: list(str),
  ManualVirtualIPs: list(str),
});
export type CompiledDiscoveryChain = Infer<typeof CompiledDiscoveryChain>;

const overrides = {
  OverrideMeshGateway: MeshGatewayConfig,
  OverrideProtocol: str,
  OverrideConnectTimeout: lenientDurationNs,
} as const;

/** Per-proxy overrides of config entry settings. */
export const DiscoveryChainOverrides = struct("DiscoveryChainOverrides", overrides, { snakeCase: true });
export type DiscoveryChainOverrides = Infer<typeof DiscoveryChainOverrides>;

export const DiscoveryChainRequest = struct("DiscoveryChainRequest", {
  /** The service. */
  Name: str,
  /** Datacenter of the requesting proxy; "" for the one that handles the request. */
  EvaluateInDatacenter: str,
  EvaluateInNamespace: str,
  EvaluateInPartition: str,
  ...overrides,
  Datacenter: str,
  ...queryOptions,
});
export type DiscoveryChainRequest = Infer<typeof DiscoveryChainRequest>;

/** HTTP response body. */
export const DiscoveryChainHttpResponse = struct("DiscoveryChain", { Chain: ptr(CompiledDiscoveryChain) });

export const DiscoveryChainResponse = struct("DiscoveryChainResponse", {
  Chain: ptr(CompiledDiscoveryChain),
  ...queryMeta,
});
export type DiscoveryChainResponse = Infer<typeof DiscoveryChainResponse>;
