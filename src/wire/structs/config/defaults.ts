/** The `service-defaults`, `proxy-defaults` and `mesh` config entries. */
import {
  AccessLogsConfig,
  EnvoyExtension,
  ExposeConfig,
  MeshGatewayConfig,
  TransparentProxyConfig,
} from "../../definitions/proxy.ts";
import type { Infer } from "../../schema/codec.ts";
import { any, list, map, ptr } from "../../schema/collections.ts";
import { bool, lenientDurationNs, int, str, uint32 } from "../../schema/scalars.ts";
import { added, field, sparse, struct } from "../../schema/struct.ts";
import { tenancy } from "../tenancy.ts";
import { entryTail, FailoverPolicy, kindOf, PrioritizeByLocality } from "./common.ts";

export const PassiveHealthCheck = struct("PassiveHealthCheck", {
  ...sparse({
    Interval: lenientDurationNs,
    MaxFailures: uint32,
    EnforcingConsecutive5xx: ptr(uint32),
    MaxEjectionPercent: ptr(uint32),
    BaseEjectionTime: ptr(lenientDurationNs),
  }),
  /** Takes precedence over `MaxFailures`. */
  Consecutive5xx: field(ptr(uint32), added("2.0")),
  ConsecutiveGatewayFailure: field(ptr(uint32), added("2.0")),
  EnforcingConsecutiveGatewayFailure: field(ptr(uint32), added("2.0")),
});

export const UpstreamLimits = struct("UpstreamLimits", {
  ...sparse({ MaxConnections: ptr(int), MaxPendingRequests: ptr(int), MaxConcurrentRequests: ptr(int) }),
  PassiveHealthCheck: field(ptr(PassiveHealthCheck), added("2.1")),
});

/** A token bucket. A rate of 0 means no limit; a burst of 0 means the same as the rate. */
export const requestRate = { RequestsPerSecond: int, RequestsMaxBurst: int } as const;
export type RequestRate = { readonly [K in keyof typeof requestRate]: number };

/** Limits on the inbound requests of each instance. */
export const RateLimits = struct("RateLimits", {
  InstanceLevel: struct("InstanceLevelRateLimits", {
    ...requestRate,
    Routes: list(
      struct("InstanceLevelRouteRateLimits", {
        PathExact: str,
        PathPrefix: str,
        PathRegex: str,
        ...requestRate,
      }),
    ),
  }),
});
export type RateLimits = Infer<typeof RateLimits>;

export const UpstreamConfig = struct("UpstreamConfig", {
  ...sparse({ Name: str }),
  ...tenancy,
  Peer: str,
  ...sparse({
    EnvoyListenerJSON: str,
    EnvoyClusterJSON: str,
    Protocol: str,
    ConnectTimeoutMs: int,
    Limits: ptr(UpstreamLimits),
    PassiveHealthCheck: ptr(PassiveHealthCheck),
    MeshGateway: MeshGatewayConfig,
    BalanceOutboundConnections: str,
  }),
});
export type UpstreamConfig = Infer<typeof UpstreamConfig>;

const UpstreamConfiguration = struct(
  "UpstreamConfiguration",
  sparse({ Overrides: list(UpstreamConfig), Defaults: ptr(UpstreamConfig) }),
);

export const DestinationConfig = struct("DestinationConfig", sparse({ Addresses: list(str), Port: int }));

export const ServiceDefaults = struct("ServiceConfigEntry", {
  Kind: kindOf("service-defaults"),
  Name: str,
  Protocol: str,
  ...sparse({
    Mode: str,
    TransparentProxy: TransparentProxyConfig,
    MutualTLSMode: str,
    MeshGateway: MeshGatewayConfig,
    Expose: ExposeConfig,
    ExternalSNI: str,
    UpstreamConfig: ptr(UpstreamConfiguration),
    Destination: ptr(DestinationConfig),
    MaxInboundConnections: int,
    LocalConnectTimeoutMs: int,
    LocalRequestTimeoutMs: int,
    BalanceInboundConnections: str,
    EnvoyExtensions: list(EnvoyExtension),
  }),
  RateLimits: field(ptr(RateLimits), added("1.17")),
  MaxRequestHeadersKB: field(ptr(uint32), added("1.22")),
  ...entryTail,
});
export type ServiceDefaults = Infer<typeof ServiceDefaults>;

export const ProxyDefaults = struct("ProxyConfigEntry", {
  Kind: kindOf("proxy-defaults"),
  Name: str,
  Config: map(any),
  Protocol: field(str, { json: null }),
  ...sparse({
    Mode: str,
    TransparentProxy: TransparentProxyConfig,
    MutualTLSMode: str,
    MeshGateway: MeshGatewayConfig,
    Expose: ExposeConfig,
    AccessLogs: AccessLogsConfig,
    EnvoyExtensions: list(EnvoyExtension),
    FailoverPolicy: ptr(FailoverPolicy),
    PrioritizeByLocality: ptr(PrioritizeByLocality),
  }),
  ...entryTail,
});
export type ProxyDefaults = Infer<typeof ProxyDefaults>;

const MeshDirectionalTLSConfig = struct("MeshDirectionalTLSConfig", {
  ...sparse({ TLSMinVersion: str, TLSMaxVersion: str, CipherSuites: list(str) }),
  ECDHCurves: field(list(str), added("2.1")),
});
/** Gateways have the same settings, without the curves. */
export type MeshDirectionalTLSConfig = Omit<Infer<typeof MeshDirectionalTLSConfig>, "ECDHCurves"> & {
  readonly ECDHCurves?: readonly string[] | null;
};

export const RequestNormalization = struct(
  "RequestNormalizationMeshConfig",
  sparse({
    InsecureDisablePathNormalization: bool,
    MergeSlashes: bool,
    PathWithEscapedSlashesAction: str,
    HeadersWithUnderscoresAction: str,
  }),
);
export type RequestNormalization = Infer<typeof RequestNormalization>;

const MeshHTTPConfig = struct("MeshHTTPConfig", {
  SanitizeXForwardedClientCert: bool,
  Incoming: field(
    ptr(struct("MeshDirectionalHTTPConfig", sparse({ RequestNormalization: ptr(RequestNormalization) }))),
    added("1.20"),
  ),
});

/** A singleton, so it has no name. */
export const Mesh = struct("MeshConfigEntry", {
  Kind: kindOf("mesh", { wire: null }),
  TransparentProxy: struct("TransparentProxyMeshConfig", { MeshDestinationsOnly: bool }),
  ...sparse({
    AllowEnablingPermissiveMutualTLS: bool,
    TLS: ptr(
      struct(
        "MeshTLSConfig",
        sparse({ Incoming: ptr(MeshDirectionalTLSConfig), Outgoing: ptr(MeshDirectionalTLSConfig) }),
      ),
    ),
    HTTP: ptr(MeshHTTPConfig),
    Peering: ptr(struct("PeeringMeshConfig", { PeerThroughMeshGateways: bool })),
  }),
  ValidateClusters: field(bool, added("1.20")),
  ...entryTail,
});
export type Mesh = Infer<typeof Mesh>;
