/** Resolved configuration of one upstream, shared by its listener, clusters and routes. */
import { qualify, spelledNamespace } from "../../domain/qualified-name.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { Upstream } from "../../wire/definitions/proxy.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import type { UpstreamConfig } from "../../wire/structs/config/defaults.ts";
import type { CompiledDiscoveryChain } from "../../wire/structs/discovery-chain.ts";
import type { UpstreamState } from "../proxy-state.ts";
import { upstreamService } from "../service-names.ts";
import { lambdaOf, type Lambda } from "./extensions/lambda.ts";
import type { ProxyContext } from "./context.ts";
import type { BindAddress } from "./listener.ts";
import { chainLabel, clusterOfTarget, querySni, serviceUri, upstreamId } from "./names.ts";
import {
  chainToPeer,
  peerDependencies,
  peerTargets,
  peerIdentity,
  withPeerNames,
  type PeerTarget,
  type UpstreamIdentity,
} from "./peers.ts";
import type { Message } from "./proto.ts";
import { upstreamSettings } from "./settings.ts";
import { parseEscapeHatch } from "./escape-hatch.ts";

export interface UpstreamPlan {
  readonly upstream: Upstream;
  /** `undefined` for a prepared query. */
  readonly chain: CompiledDiscoveryChain | undefined;
  readonly id: string;
  /** Stat prefix, appended to `scope`. */
  readonly label: string;
  readonly scope: string;
  readonly settings: UpstreamConfig;
  readonly protocol: string;
  /** The single target cluster; `undefined` if routes decide or the upstream is unreachable. */
  readonly cluster: string | undefined;
  /** False if the targets are in peers without a trust bundle. */
  readonly isReachable: boolean;
  /** Connection details of peer targets, by target ID. */
  readonly peerTargets: ReadonlyMap<string, PeerTarget>;
  /** User-supplied escape-hatch overrides. */
  readonly ownCluster: Message | undefined;
  readonly ownListener: Message | undefined;
  /** Lambda function that replaces the service. */
  readonly lambda: Lambda | undefined;
  /** Local bind address; `undefined` if the upstream is reachable only by virtual IP. */
  readonly bindAddress: BindAddress | undefined;
  /** Expected TLS identity of a prepared query, which has no chain. */
  readonly expectedIdentity: UpstreamIdentity | undefined;
}

/** Returns the plan's memo dependencies, excluding instances where possible. */
export function planDependencies(state: UpstreamState): readonly unknown[] {
  const { upstream, chain, instances } = state;
  if (isQuery(state)) return [upstream, instances.get(""), ...state.bundles.values()];
  const isOutside = (chain?.EnvoyExtensions ?? null) !== null && isBehindGateway(instances);
  return [upstream, chain, isOutside, ...peerDependencies(state)];
}

const isQuery = ({ upstream, chain }: UpstreamState): boolean =>
  chain === undefined && upstream.DestinationPeer === "";

export function planOf(state: UpstreamState, context: ProxyContext): UpstreamPlan {
  const { upstream, instances } = state;
  const id = upstreamId(upstream);
  const warn = (problem: string): void => context.warn(`upstream ${id}: ${problem}`);
  const settings = upstreamSettings(upstream.Config, warn);
  const chain = namedChainOf(state, settings);
  const isOfPeer = upstream.DestinationPeer !== "";

  const override = (text: string, type: "cluster" | "listener"): Message | undefined => {
    const setting = `envoy_${type}_json`;
    if (text === "" || chain === undefined || chain.Default) {
      return parseEscapeHatch(text, { setting: `${setting} of upstream ${id}`, type }, context);
    }
    warn(`${setting} is ignored, because config entries define the service's discovery chain`);
    return undefined;
  };

  const ownCluster = override(settings.EnvoyClusterJSON, "cluster");
  // The peer determines the protocol of its services.
  const protocol = (isOfPeer ? "" : settings.Protocol) || chain?.Protocol || "tcp";
  const ownName = ownCluster?.["name"];
  const cluster = clusterOf({ upstream, chain }, context);

  return {
    upstream,
    chain,
    id,
    ...metricsOf(upstream, chain),
    settings,
    protocol,
    cluster: typeof ownName === "string" ? ownName : cluster,
    isReachable: cluster !== undefined || (chain !== undefined && isRouted(chain) && hasNames(chain)),
    peerTargets: peerTargets(chain, state),
    ownCluster,
    ownListener: override(settings.EnvoyListenerJSON, "listener"),
    lambda: isBehindGateway(instances)
      ? undefined
      : lambdaOf(chain?.EnvoyExtensions ?? null, protocol, { ...context, warn }),
    bindAddress: bindAddressOf(upstream),
    expectedIdentity: chain === undefined ? queryIdentityOf(state, cluster ?? "", context) : undefined,
  };
}

/** Returns the chain with cluster names for its peer targets. */
function namedChainOf(
  state: UpstreamState,
  { ConnectTimeoutMs }: UpstreamConfig,
): CompiledDiscoveryChain | undefined {
  if (isQuery(state)) return undefined;
  const timeoutMs = ConnectTimeoutMs > 0 ? ConnectTimeoutMs : 5_000;
  return withPeerNames(state.chain ?? chainToPeer(state, timeoutMs * millisecondNs), state.bundles);
}

function metricsOf(
  upstream: Upstream,
  chain: CompiledDiscoveryChain | undefined,
): Pick<UpstreamPlan, "label" | "scope"> {
  const { DestinationName: name, DestinationPeer: peer } = upstream;
  if (peer !== "") {
    return {
      label: `${name}.${spelledNamespace(upstreamService(upstream))}.${peer}`,
      scope: "upstream_peered.",
    };
  }
  const port = upstream.DestinationPort === "" ? "" : `.${upstream.DestinationPort}`;
  return { label: chain === undefined ? upstreamId(upstream) : chainLabel(chain) + port, scope: "upstream." };
}

/** If so, the gateway invokes the Lambda function instead of this proxy. */
function isBehindGateway(instances: UpstreamState["instances"]): boolean {
  return [...instances.values()].flat().some((one) => one?.Service?.Kind === "terminating-gateway");
}

function clusterOf(
  { upstream, chain }: Pick<UpstreamState, "upstream" | "chain">,
  { here }: ProxyContext,
): string | undefined {
  if (chain === undefined) {
    const datacenter = upstream.Datacenter === "" ? here.datacenter : upstream.Datacenter;
    return querySni(upstream.DestinationName, { ...here, datacenter });
  }
  return isRouted(chain) ? undefined : onlyCluster(chain);
}

/**
 * Reports whether the upstream uses RDS. All non-TCP chains do, even with one target: a draining listener would keep
 * routing open connections to a removed cluster.
 */
export function isRouted(chain: CompiledDiscoveryChain): boolean {
  return chain.Protocol !== "tcp";
}

const hasNames = ({ Targets }: CompiledDiscoveryChain): boolean =>
  Object.values(Targets ?? {}).some((target) => (target?.Name ?? "") !== "");

/** Returns the cluster of a chain that starts at a resolver. */
export function onlyCluster(chain: CompiledDiscoveryChain): string | undefined {
  return clusterOfTarget(chain, chain.Targets?.[chain.Nodes?.[chain.StartNode]?.Resolver?.Target ?? ""]);
}

/** All results of a prepared query come from one cluster, local or peered. */
function queryIdentityOf(
  { instances, bundles }: UpstreamState,
  sni: string,
  context: ProxyContext,
): UpstreamIdentity {
  const found = instances.get("") ?? [];
  const peer = found[0]?.Node?.PeerName ?? "";
  return peer === "" ? { sni, uris: urisOf(found, context), peer } : peerIdentity(peer, found, bundles);
}

/** A prepared query may return several services. */
function urisOf(instances: readonly CheckServiceNode[], { here }: ProxyContext): readonly string[] {
  const uris = instances.flatMap(({ Node: node, Service: service }) => {
    if (service === null) return [];
    const name = service.Connect.Native ? service.Service : service.Proxy.DestinationServiceName;
    return [serviceUri(qualify(service.Namespace, name), { ...here, datacenter: node?.Datacenter ?? "" })];
  });
  return [...new Set(uris)];
}

function bindAddressOf(upstream: Upstream): BindAddress | undefined {
  const { LocalBindAddress: address, LocalBindPort: port, LocalBindSocketPath: path } = upstream;
  if (port !== 0) return { kind: "port", address: address === "" ? "127.0.0.1" : address, port };
  if (path === "") return undefined;
  const mode = Number.parseInt(upstream.LocalBindSocketMode, 8);
  return { kind: "pipe", path, mode: Number.isNaN(mode) ? 0 : mode };
}
