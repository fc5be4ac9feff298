/** The `http-route` and `tcp-route` config entries of API gateways. Source: config_entry_routes.go. */
import type { Infer } from "../../schema/codec.ts";
import { any, list, map, ptr } from "../../schema/collections.ts";
import { bool, lenientDurationNs, int, str, uint32 } from "../../schema/scalars.ts";
import { added, field, struct } from "../../schema/struct.ts";
import { tenancy } from "../tenancy.ts";
import { entryTail, kindOf } from "./common.ts";
import { UpstreamLimits } from "./defaults.ts";
import { extAuthzField, rateLimitsField } from "./gateway-policies.ts";
import { GatewayServiceTLSConfig } from "./gateways.ts";
import { IntentionJWTRequirement } from "./intentions.ts";
import { ResourceReference, Status } from "./status.ts";

/** The gateways or listeners that a route attaches to. */
const Parents = list(ResourceReference);

const HeaderFilters = list(struct("HTTPHeaderFilter", { Add: map(str), Remove: list(str), Set: map(str) }));

const RetryFilter = struct("RetryFilter", {
  NumRetries: uint32,
  RetryOn: list(str),
  RetryOnStatusCodes: list(uint32),
  RetryOnConnectFailure: bool,
});

/** 0 means unset. */
const TimeoutFilter = struct("TimeoutFilter", {
  RequestTimeout: lenientDurationNs,
  IdleTimeout: lenientDurationNs,
});

const HTTPFilters = struct("HTTPFilters", {
  Headers: HeaderFilters,
  URLRewrite: ptr(struct("URLRewrite", { Path: str })),
  RetryFilter: field(ptr(RetryFilter), added("1.17")),
  TimeoutFilter: field(ptr(TimeoutFilter), added("1.17")),
  JWT: field(ptr(IntentionJWTRequirement), added("1.17")),
  RateLimits: rateLimitsField,
  /** Enterprise only, like `ExtAuthz`. */
  ExtProc: field(list(any), added("2.0")),
  ExtAuthz: extAuthzField,
});

const HTTPMatch = struct("HTTPMatch", {
  /** By `exact`, `prefix`, `suffix`, `regex` or `present`. */
  Headers: list(
    struct("HTTPHeaderMatch", { Match: str, Name: str, Value: str, Invert: field(bool, added("2.1")) }),
  ),
  /** "" for all. */
  Method: str,
  /** By `exact`, `prefix` or `regex`. */
  Path: struct("HTTPPathMatch", { Match: str, Value: str }),
  /** By `exact`, `regex` or `present`. */
  Query: list(struct("HTTPQueryMatch", { Match: str, Name: str, Value: str })),
});
export type HTTPMatch = Infer<typeof HTTPMatch>;

const filters = {
  Filters: HTTPFilters,
  ResponseFilters: field(struct("HTTPResponseFilters", { Headers: HeaderFilters }), added("1.17")),
} as const;

const targetSettings = {
  ...tenancy,
  /** Replaces the listener's certificate for the route's hostnames. */
  TLS: field(ptr(GatewayServiceTLSConfig), added("2.0")),
  Limits: field(ptr(UpstreamLimits), added("2.0")),
} as const;

const HTTPService = struct("HTTPService", { Name: str, Weight: int, ...filters, ...targetSettings });
export type HTTPService = Infer<typeof HTTPService>;

export const HTTPRouteRule = struct("HTTPRouteRule", {
  ...filters,
  Matches: list(HTTPMatch),
  Services: list(HTTPService),
});
export type HTTPRouteRule = Infer<typeof HTTPRouteRule>;

export const HTTPRoute = struct("HTTPRouteConfigEntry", {
  Kind: kindOf("http-route"),
  Name: str,
  Parents,
  Rules: list(HTTPRouteRule),
  Hostnames: list(str),
  Status,
  ...entryTail,
});
export type HTTPRoute = Infer<typeof HTTPRoute>;

const TCPService = struct("TCPService", { Name: str, ...targetSettings });
/** The fields that the targets of both route kinds have. */
export type RouteTarget = Infer<typeof TCPService>;

export const TCPRoute = struct("TCPRouteConfigEntry", {
  Kind: kindOf("tcp-route"),
  Name: str,
  Parents,
  Services: list(TCPService),
  Status,
  ...entryTail,
});
export type TCPRoute = Infer<typeof TCPRoute>;

export type GatewayRoute = HTTPRoute | TCPRoute;
