/**
 * Parses the opaque `Config` of proxies, upstreams and gateways.
 *
 * Values are weakly typed. An invalid value is treated as unset and the rest still apply, so that one typo cannot cut
 * off a service. Escape hatches are the exception: see `escape-hatch.ts`.
 */
import { DecodeError } from "../../lib/errors.ts";
import type { Codec, Infer, JsonObject } from "../../wire/schema/codec.ts";
import { ptr } from "../../wire/schema/collections.ts";
import { fromLooseJson } from "../../wire/schema/loose-json.ts";
import { int, str } from "../../wire/schema/scalars.ts";
import { field, fromJsonValue, struct } from "../../wire/schema/struct.ts";
import { RateLimits, UpstreamConfig } from "../../wire/structs/config/defaults.ts";
import {
  headerSizeProblems,
  rateLimitProblems,
} from "../../wire/structs/config/rules/request-limit-rules.ts";

/** Receives a message for each ignored setting. */
export type Warn = (problem: string) => void;

const connectTimeoutMs = 5_000;

export const ProxySettings = struct("ProxySettings", {
  PublicListener: field(str, { file: "envoy_public_listener_json" }),
  ListenerTracing: field(str, { file: "envoy_listener_tracing_json" }),
  LocalCluster: field(str, { file: "envoy_local_cluster_json" }),
  LocalConnectTimeoutMs: int,
  /** `null` uses Envoy's default; 0 disables the timeout. */
  LocalRequestTimeoutMs: ptr(int),
  LocalIdleTimeoutMs: ptr(int),
  Protocol: str,
  BindAddress: str,
  BindPort: int,
  MaxInboundConnections: int,
  BalanceInboundConnections: str,
  /** Initial fetch timeout for endpoints and routes. */
  XdsFetchTimeoutMs: ptr(int),
  /** 0 uses Envoy's default. */
  MaxRequestHeadersKB: int,
  RateLimits: ptr(RateLimits),
});
export type ProxySettings = Infer<typeof ProxySettings>;

export function proxySettings(config: JsonObject | null, warn: Warn): ProxySettings {
  const read = readSettings(ProxySettings, withHatchesAsText(config), warn);
  const isValid = (name: string, [problem]: Iterable<string>): boolean => {
    if (problem !== undefined) warn(`${name} is ignored: ${problem}`);
    return problem === undefined;
  };
  const { MaxRequestHeadersKB: sizeKb, RateLimits: limits } = read;
  return {
    ...read,
    MaxRequestHeadersKB: isValid("max_request_headers_kb", headerSizeProblems(sizeKb)) ? sizeKb : 0,
    RateLimits: isValid("rate_limits", rateLimitProblems(limits)) ? limits : null,
    Protocol: read.Protocol === "" ? "tcp" : read.Protocol.toLowerCase(),
    LocalConnectTimeoutMs: read.LocalConnectTimeoutMs < 1 ? connectTimeoutMs : read.LocalConnectTimeoutMs,
  };
}

/** `Protocol` is "" if unset. */
export function upstreamSettings(config: JsonObject | null, warn: Warn): UpstreamConfig {
  const read = readSettings(UpstreamConfig, withHatchesAsText(config), warn);
  const PassiveHealthCheck = read.PassiveHealthCheck ?? read.Limits?.PassiveHealthCheck ?? null;
  return { ...read, Protocol: read.Protocol.toLowerCase(), PassiveHealthCheck };
}

/** Passes an escape hatch that lacks its quotes on to validation. As a value of the wrong type, it would be skipped. */
function withHatchesAsText(config: JsonObject | null): JsonObject | null {
  const unquoted = Object.entries(config ?? {}).filter(
    ([name, value]) => typeof value === "object" && value !== null && /^envoy\w+json$/iu.test(name),
  );
  if (unquoted.length === 0) return config;
  return { ...config, ...Object.fromEntries(unquoted.map(([name, value]) => [name, JSON.stringify(value)])) };
}

/** Decodes opaque settings, skipping invalid fields with a warning. */
export function readSettings<T>(codec: Codec<T>, config: JsonObject | null, warn: Warn): T {
  if (config === null) return codec.zero;
  const read = (members: JsonObject): T =>
    fromJsonValue(codec, fromLooseJson(codec, members, { way: "", unknown: [] }), "stored");
  try {
    return read(config);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
  }
  const good = Object.entries(config).filter(([name, value]) => {
    try {
      read({ [name]: value });
      return true;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      warn(`${name} is ignored, because its value has the wrong type`);
      return false;
    }
  });
  return read(Object.fromEntries(good));
}

export function isHttp2(protocol: string): boolean {
  return protocol === "http2" || protocol === "grpc";
}
