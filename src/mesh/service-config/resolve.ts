/**
 * Resolves `proxy-defaults` and `service-defaults` for one service and its upstreams.
 *
 * Upstream settings apply in increasing precedence: proxy defaults, service defaults, the service's upstream defaults,
 * the requesting proxy, and per-upstream overrides. The name `*` holds the settings for unlisted upstreams. Source:
 * Consul's configentry/resolve.go.
 */
import { joinName, type NameInNamespace, splitQualified } from "../../domain/qualified-name.ts";
import type { Codec, JsonObject, JsonValue } from "../../wire/schema/codec.ts";
import {
  PassiveHealthCheck,
  RateLimits,
  UpstreamLimits,
  type ProxyDefaults,
  type ServiceDefaults,
  type UpstreamConfig,
} from "../../wire/structs/config/defaults.ts";
import {
  noServiceConfig,
  type PeeredServiceName,
  type ServiceConfigRequest,
  type ServiceConfigResponse,
  type UpstreamSettings,
} from "../../wire/structs/service-config.ts";
import { defaultProtocol, type FindEntry } from "../chain/entries.ts";
import { asSetting } from "./settings.ts";

export type ServiceConfigQuery = Pick<ServiceConfigRequest, "MeshGateway" | "Mode" | "UpstreamServiceNames"> &
  NameInNamespace;

const transparent = "transparent";

export function resolveServiceConfig(find: FindEntry, query: ServiceConfigQuery): ServiceConfigResponse {
  const proxyDefaults = find("proxy-defaults", "global");
  const serviceDefaults = find("service-defaults", joinName(query));
  const shared = sharedSettings(proxyDefaults, serviceDefaults);
  const isTransparent = query.Mode === transparent || shared.Mode === transparent;
  // Only a transparent proxy needs upstream configs without listing upstreams.
  if ((query.UpstreamServiceNames ?? []).length === 0 && !isTransparent) return shared;
  const upstreams = upstreamSettings(find, query, { proxyDefaults, serviceDefaults, shared });
  return { ...shared, UpstreamConfigs: upstreams.length === 0 ? null : upstreams };
}

function sharedSettings(
  proxyDefaults: ProxyDefaults | undefined,
  serviceDefaults: ServiceDefaults | undefined,
): ServiceConfigResponse {
  return {
    ...noServiceConfig,
    ProxyConfig: mergeConfig(proxyDefaults, serviceDefaults),
    MeshGateway: { Mode: serviceDefaults?.MeshGateway.Mode || proxyDefaults?.MeshGateway.Mode || "" },
    Expose: mergeExpose(proxyDefaults, serviceDefaults),
    TransparentProxy: mergeTransparentProxy(proxyDefaults, serviceDefaults),
    MutualTLSMode: serviceDefaults?.MutualTLSMode || proxyDefaults?.MutualTLSMode || "",
    Mode: serviceDefaults?.Mode || proxyDefaults?.Mode || "",
    Destination: serviceDefaults?.Destination ?? noServiceConfig.Destination,
    AccessLogs: proxyDefaults?.AccessLogs ?? noServiceConfig.AccessLogs,
    Meta: serviceDefaults?.Meta ?? null,
    EnvoyExtensions: mergeExtensions(proxyDefaults, serviceDefaults),
  };
}

function mergeConfig(
  proxyDefaults: ProxyDefaults | undefined,
  serviceDefaults: ServiceDefaults | undefined,
): ServiceConfigResponse["ProxyConfig"] {
  const config = {
    ...proxyDefaults?.Config,
    ...(serviceDefaults === undefined ? {} : ownSettings(serviceDefaults)),
  };
  return Object.keys(config).length === 0 ? (proxyDefaults?.Config ?? null) : config;
}

function mergeExpose(
  proxyDefaults: ProxyDefaults | undefined,
  serviceDefaults: ServiceDefaults | undefined,
): ServiceConfigResponse["Expose"] {
  const paths = serviceDefaults?.Expose.Paths ?? [];
  return {
    Checks: serviceDefaults?.Expose.Checks === true || proxyDefaults?.Expose.Checks === true,
    Paths: paths.length > 0 ? paths : (proxyDefaults?.Expose.Paths ?? null),
  };
}

function mergeTransparentProxy(
  proxyDefaults: ProxyDefaults | undefined,
  serviceDefaults: ServiceDefaults | undefined,
): ServiceConfigResponse["TransparentProxy"] {
  return {
    OutboundListenerPort:
      serviceDefaults?.TransparentProxy.OutboundListenerPort ||
      proxyDefaults?.TransparentProxy.OutboundListenerPort ||
      0,
    DialedDirectly:
      serviceDefaults?.TransparentProxy.DialedDirectly === true ||
      proxyDefaults?.TransparentProxy.DialedDirectly === true,
  };
}

function mergeExtensions(
  proxyDefaults: ProxyDefaults | undefined,
  serviceDefaults: ServiceDefaults | undefined,
): ServiceConfigResponse["EnvoyExtensions"] {
  const extensions = [...(proxyDefaults?.EnvoyExtensions ?? []), ...(serviceDefaults?.EnvoyExtensions ?? [])];
  return extensions.length === 0 ? null : extensions;
}

/** Converts `service-defaults` fields to opaque proxy config keys. */
function ownSettings(serviceDefaults: ServiceDefaults): JsonObject {
  return asSetting({
    protocol: serviceDefaults.Protocol,
    balance_inbound_connections: serviceDefaults.BalanceInboundConnections,
    max_inbound_connections: Math.max(0, serviceDefaults.MaxInboundConnections),
    local_connect_timeout_ms: Math.max(0, serviceDefaults.LocalConnectTimeoutMs),
    local_request_timeout_ms: Math.max(0, serviceDefaults.LocalRequestTimeoutMs),
    max_request_headers_kb: serviceDefaults.MaxRequestHeadersKB,
    rate_limits: serviceDefaults.RateLimits && plain(RateLimits, serviceDefaults.RateLimits),
  });
}

interface Known {
  readonly proxyDefaults: ProxyDefaults | undefined;
  readonly serviceDefaults: ServiceDefaults | undefined;
  readonly shared: ServiceConfigResponse;
}

const anyUpstream: PeeredServiceName = { ServiceName: splitQualified("*"), Peer: "" };

function upstreamSettings(
  find: FindEntry,
  query: ServiceConfigQuery,
  { proxyDefaults, serviceDefaults, shared }: Known,
): readonly UpstreamSettings[] {
  const defaults = serviceDefaults?.UpstreamConfig?.Defaults ?? undefined;
  const overrides = new Map(
    (serviceDefaults?.UpstreamConfig?.Overrides ?? [])
      .filter(({ Name }) => Name !== "")
      .map((one) => [nameOf({ ServiceName: splitQualified(one.Name), Peer: one.Peer }), one] as const),
  );

  const gateway = (mode: string): JsonObject => (mode === "" ? {} : { mesh_gateway: { Mode: mode } });
  const forAll = defaults && {
    ...settingsOf(defaults),
    ...gateway(defaults.MeshGateway.Mode || shared.MeshGateway.Mode),
  };
  const unnamedGateway = proxyDefaults?.Config?.["mesh_gateway"];
  const wildcard: JsonObject = {
    ...(unnamedGateway === undefined ? {} : { mesh_gateway: unnamedGateway }),
    ...gateway(shared.MeshGateway.Mode),
    ...forAll,
    ...gateway(query.MeshGateway.Mode),
  };

  const protocol = defaultProtocol(proxyDefaults);
  const named = new Map((query.UpstreamServiceNames ?? []).map((one) => [nameOf(one), one]));
  for (const [name, { Name, Peer }] of overrides) {
    named.set(name, { ServiceName: splitQualified(Name), Peer });
  }

  const found = [...named].map(([name, Upstream]): UpstreamSettings => {
    const written =
      Upstream.Peer === "" ? find("service-defaults", joinName(Upstream.ServiceName)) : undefined;
    const override = overrides.get(name);
    const Config = {
      ...asSetting({ protocol }),
      ...wildcard,
      ...asSetting({ protocol: written?.Protocol ?? "" }),
      ...gateway(shared.MeshGateway.Mode),
      ...forAll,
      ...gateway(query.MeshGateway.Mode),
      ...(override === undefined ? {} : settingsOf(override)),
    };
    return { Upstream, Config };
  });

  const isSet = Object.keys(wildcard).length > 0 || defaults !== undefined;
  return [...(isSet ? [{ Upstream: anyUpstream, Config: wildcard }] : []), ...found].filter(
    ({ Upstream, Config }) => Upstream === anyUpstream || Object.keys(Config ?? {}).length > 0,
  );
}

/** Returns a map key for an upstream. */
export function nameOf({ ServiceName, Peer }: PeeredServiceName): string {
  return `${Peer}/${joinName(ServiceName)}`;
}

/** Converts an upstream config to opaque proxy config keys. */
function settingsOf(upstream: UpstreamConfig): JsonObject {
  const { Limits, PassiveHealthCheck: passive, MeshGateway: gateway } = upstream;
  return {
    ...asSetting({
      envoy_listener_json: upstream.EnvoyListenerJSON,
      envoy_cluster_json: upstream.EnvoyClusterJSON,
      protocol: upstream.Protocol,
      connect_timeout_ms: upstream.ConnectTimeoutMs,
      mesh_gateway: gateway.Mode === "" ? null : { Mode: gateway.Mode },
      balance_outbound_connections: upstream.BalanceOutboundConnections,
    }),
    ...(Limits === null ? {} : { limits: plain(UpstreamLimits, Limits) }),
    ...(passive === null ? {} : { passive_health_check: plain(PassiveHealthCheck, passive) }),
  };
}

/** Converts to JSON, omitting unset fields but keeping a limit of 0. */
function plain<T>(codec: Codec<T>, struct: T): JsonValue {
  return JSON.parse(codec.json(struct)) as JsonValue;
}
