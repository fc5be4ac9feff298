/** The discovery chain config entries: `service-router`, `service-splitter` and `service-resolver`. */
import type { Infer } from "../../schema/codec.ts";
import { list, map, ptr } from "../../schema/collections.ts";
import {
  bool,
  lenientDurationNs,
  lenientDurationText,
  float32,
  str,
  uint,
  uint32,
} from "../../schema/scalars.ts";
import { added, field, sparse, struct } from "../../schema/struct.ts";
import { entryTail, FailoverPolicy, headerChanges, kindOf, PrioritizeByLocality } from "./common.ts";

/** Match criteria for an HTTP header. */
export const headerMatch = {
  Name: str,
  ...sparse({ Present: bool, Exact: str, Prefix: str, Suffix: str, Regex: str, Invert: bool }),
} as const;

export const pathMatch = sparse({ PathExact: str, PathPrefix: str, PathRegex: str });

export const ServiceRouteHTTPMatch = struct(
  "ServiceRouteHTTPMatch",
  sparse({
    ...pathMatch,
    CaseInsensitive: field(bool, added("1.18")),
    Header: list(struct("ServiceRouteHTTPMatchHeader", headerMatch)),
    QueryParam: list(
      struct("ServiceRouteHTTPMatchQueryParam", {
        Name: str,
        ...sparse({ Present: bool, Exact: str, Regex: str }),
      }),
    ),
    Methods: list(str),
  }),
);
export type ServiceRouteHTTPMatch = Infer<typeof ServiceRouteHTTPMatch>;

export const ServiceRouteDestination = struct(
  "ServiceRouteDestination",
  sparse({
    RequestTimeout: lenientDurationText,
    IdleTimeout: lenientDurationText,
    Service: str,
    ServiceSubset: str,
    Namespace: str,
    Partition: str,
    PrefixRewrite: str,
    NumRetries: uint32,
    RetryOnConnectFailure: bool,
    RetryOn: list(str),
    RetryOnStatusCodes: list(uint32),
    ...headerChanges,
  }),
);
export type ServiceRouteDestination = Infer<typeof ServiceRouteDestination>;

export const ServiceRoute = struct(
  "ServiceRoute",
  sparse({
    Match: ptr(struct("ServiceRouteMatch", sparse({ HTTP: ptr(ServiceRouteHTTPMatch) }))),
    Destination: ptr(ServiceRouteDestination),
  }),
);
export type ServiceRoute = Infer<typeof ServiceRoute>;

export const ServiceRouter = struct("ServiceRouterConfigEntry", {
  Kind: kindOf("service-router"),
  Name: str,
  Routes: list(ServiceRoute),
  ...entryTail,
});
export type ServiceRouter = Infer<typeof ServiceRouter>;

export const ServiceSplit = struct("ServiceSplit", {
  Weight: float32,
  ...sparse({ Service: str, ServiceSubset: str, Namespace: str, Partition: str, ...headerChanges }),
});

export const ServiceSplitter = struct("ServiceSplitterConfigEntry", {
  Kind: kindOf("service-splitter"),
  Name: str,
  Splits: list(ServiceSplit),
  ...entryTail,
});
export type ServiceSplitter = Infer<typeof ServiceSplitter>;

export const LoadBalancer = struct(
  "LoadBalancer",
  sparse({
    Policy: str,
    RingHashConfig: ptr(struct("RingHashConfig", sparse({ MinimumRingSize: uint, MaximumRingSize: uint }))),
    LeastRequestConfig: ptr(struct("LeastRequestConfig", sparse({ ChoiceCount: uint32 }))),
    HashPolicies: list(
      struct(
        "HashPolicy",
        sparse({
          Field: str,
          FieldValue: str,
          CookieConfig: ptr(
            struct("CookieConfig", sparse({ Session: bool, TTL: lenientDurationNs, Path: str })),
          ),
          SourceIP: bool,
          Terminal: bool,
        }),
      ),
    ),
  }),
);
export type LoadBalancer = Infer<typeof LoadBalancer>;

export const ServiceResolverRedirect = struct(
  "ServiceResolverRedirect",
  sparse({
    Service: str,
    ServiceSubset: str,
    Namespace: str,
    Partition: str,
    Datacenter: str,
    Peer: str,
    SamenessGroup: str,
  }),
);
export type ServiceResolverRedirect = Infer<typeof ServiceResolverRedirect>;

const ServiceResolverFailover = struct(
  "ServiceResolverFailover",
  sparse({
    Service: str,
    ServiceSubset: str,
    Namespace: str,
    Datacenters: list(str),
    Targets: list(
      struct(
        "ServiceResolverFailoverTarget",
        sparse({
          Service: str,
          ServiceSubset: str,
          Partition: str,
          Namespace: str,
          Datacenter: str,
          Peer: str,
        }),
      ),
    ),
    Policy: ptr(FailoverPolicy),
    SamenessGroup: str,
  }),
);
export type ServiceResolverFailover = Infer<typeof ServiceResolverFailover>;

export const ServiceResolverSubset = struct(
  "ServiceResolverSubset",
  sparse({ Filter: str, OnlyPassing: bool }),
);

export const ServiceResolver = struct("ServiceResolverConfigEntry", {
  ...sparse({ ConnectTimeout: lenientDurationText, RequestTimeout: lenientDurationText }),
  Kind: kindOf("service-resolver"),
  Name: str,
  ...sparse({
    DefaultSubset: str,
    Subsets: map(ServiceResolverSubset),
    Redirect: ptr(ServiceResolverRedirect),
    Failover: map(ServiceResolverFailover),
    PrioritizeByLocality: ptr(PrioritizeByLocality),
    LoadBalancer: ptr(LoadBalancer),
  }),
  ...entryTail,
});
export type ServiceResolver = Infer<typeof ServiceResolver>;
