/** Merges central defaults into a service registration. Source: Consul's merge_service_config.go. */
import { namespaceOf } from "../../domain/namespaces.ts";
import { joinName, splitQualified } from "../../domain/qualified-name.ts";
import { sizeLimits, sizeProblem } from "../../domain/size-limits.ts";
import { Upstream, type ConnectProxyConfig } from "../../wire/definitions/proxy.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { sizeOf } from "../../wire/namespaces/row-size.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import type {
  PeeredServiceName,
  ServiceConfigResponse,
  UpstreamSettings,
} from "../../wire/structs/service-config.ts";
import { destinationFields, upstreamService } from "../service-names.ts";
import { nameOf, type ServiceConfigQuery } from "./resolve.ts";
import { without, withDefaults } from "./settings.ts";

const sidecarKind = "connect-proxy";

/** Builds the query for a service's defaults. A sidecar uses those of its destination service. */
export function queryFor({ Kind, Service, Proxy, Namespace = "" }: NodeService): ServiceConfigQuery {
  const isSidecar = Kind === sidecarKind;
  const upstreams = isSidecar
    ? (Proxy.Upstreams ?? []).filter(isService).map((one) => upstreamName(one, Namespace))
    : [];
  return {
    Name: isSidecar ? Proxy.DestinationServiceName : Service,
    Namespace,
    MeshGateway: Proxy.MeshGateway,
    Mode: Proxy.Mode,
    UpstreamServiceNames: upstreams.length === 0 ? null : upstreams,
  };
}

function isService({ DestinationType: type }: Upstream): boolean {
  return type === "" || type === "service";
}

function upstreamName(upstream: Upstream, namespace: string): PeeredServiceName {
  return {
    ServiceName: splitQualified(upstreamService(upstream, namespace)),
    Peer: upstream.DestinationPeer,
  };
}

/** Throws `RpcError` as soon as the settings exceed their limit. Upstreams share them in memory, but not in a reply. */
export function checkUpstreamSettings(settings: readonly (UpstreamSettings | undefined)[]): void {
  let size = 0;
  for (const one of settings) {
    size += sizeOf(one?.Config);
    const problem = sizeProblem(sizeLimits.upstreamSettings, size);
    if (problem !== undefined) throw new RpcError(problem);
  }
}

/** Returns the service with its effective proxy config. Throws `RpcError` if its upstreams repeat too much. */
export function mergeServiceConfig(service: NodeService, defaults: ServiceConfigResponse): NodeService {
  const serviceProxy = service.Proxy;
  const { Expose, AccessLogs, TransparentProxy: tproxy } = defaults;
  const merged: ConnectProxyConfig = {
    ...serviceProxy,
    Config: withDefaults(serviceProxy.Config, defaults.ProxyConfig),
    Expose: {
      Checks: serviceProxy.Expose.Checks || Expose.Checks,
      Paths: (serviceProxy.Expose.Paths ?? []).length > 0 ? serviceProxy.Expose.Paths : Expose.Paths,
    },
    AccessLogs: {
      Enabled: serviceProxy.AccessLogs.Enabled || AccessLogs.Enabled,
      DisableListenerLogs: serviceProxy.AccessLogs.DisableListenerLogs || AccessLogs.DisableListenerLogs,
      Type: serviceProxy.AccessLogs.Type || AccessLogs.Type,
      Path: serviceProxy.AccessLogs.Path || AccessLogs.Path,
      JSONFormat: serviceProxy.AccessLogs.JSONFormat || AccessLogs.JSONFormat,
      TextFormat: serviceProxy.AccessLogs.TextFormat || AccessLogs.TextFormat,
    },
    EnvoyExtensions: extensionsOf(defaults),
    MeshGateway: { Mode: serviceProxy.MeshGateway.Mode || defaults.MeshGateway.Mode },
    Mode: serviceProxy.Mode || defaults.Mode,
    TransparentProxy: {
      OutboundListenerPort: serviceProxy.TransparentProxy.OutboundListenerPort || tproxy.OutboundListenerPort,
      DialedDirectly: serviceProxy.TransparentProxy.DialedDirectly || tproxy.DialedDirectly,
    },
    MutualTLSMode: serviceProxy.MutualTLSMode || defaults.MutualTLSMode,
  };

  return {
    ...service,
    Proxy: { ...merged, Upstreams: mergeUpstreams(merged, defaults.UpstreamConfigs, namespaceOf(service)) },
  };
}

function extensionsOf({ EnvoyExtensions }: ServiceConfigResponse): ConnectProxyConfig["EnvoyExtensions"] {
  if (EnvoyExtensions === null || EnvoyExtensions.length === 0) return null;
  return EnvoyExtensions.map((one) => ({ ...one, ConsulVersion: "", EnvoyVersion: "" }));
}

/**
 * Merges defaults into the registered upstreams. A transparent proxy also gets upstreams that only the defaults list.
 */
function mergeUpstreams(
  { Upstreams, Mode }: ConnectProxyConfig,
  configs: readonly UpstreamSettings[] | null,
  namespace: string,
): readonly Upstream[] | null {
  const defaults = new Map((configs ?? []).map((one) => [nameOf(one.Upstream), one]));
  const matched = (Upstreams ?? []).map((upstream) =>
    isService(upstream) ? defaults.get(nameOf(upstreamName(upstream, namespace))) : undefined,
  );
  const known = new Set(matched);
  const others = Mode === "transparent" ? [...defaults.values()].filter((one) => !known.has(one)) : [];
  checkUpstreamSettings([...matched, ...others]);

  const registered = (Upstreams ?? []).map((upstream, at) => {
    const found = matched[at];
    return found === undefined ? upstream : mergeUpstream(upstream, found.Config);
  });
  return others.length === 0 ? Upstreams && registered : [...registered, ...others.map(impliedUpstream)];
}

function mergeUpstream(upstream: Upstream, defaults: JsonObject | null): Upstream {
  const { DestinationPeer: peer, MeshGateway: upstreamGateway } = upstream;
  // The peer determines the protocol of its services.
  const inherited = peer === "" ? defaults : without(defaults, "protocol");
  // The mesh gateway mode is a separate field, not part of `Config`.
  const Config = without(withDefaults(upstream.Config, inherited), gatewayName);
  return { ...upstream, Config, MeshGateway: { Mode: upstreamGateway.Mode || gatewayIn(defaults) } };
}

const gatewayName = "mesh_gateway";

/** Case-insensitive, since hand-written config may use `mode`. */
function gatewayIn(settings: JsonObject | null): string {
  const members = Object.entries(settings?.[gatewayName] ?? {});
  const mode: unknown = members.find(([name]) => name.toLowerCase() === "mode")?.[1];
  return typeof mode === "string" ? mode : "";
}

function impliedUpstream({ Upstream: { ServiceName, Peer }, Config }: UpstreamSettings): Upstream {
  return Upstream.make({
    ...destinationFields(joinName(ServiceName)),
    DestinationPeer: Peer,
    Config,
    MeshGateway: { Mode: gatewayIn(Config) },
    CentrallyConfigured: true,
  });
}
