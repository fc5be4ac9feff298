/** Clusters and endpoints of a discovery chain: one cluster per target, plus an aggregate cluster for failover. */
import type { UpstreamConfig } from "../../../wire/structs/config/defaults.ts";
import type {
  CompiledDiscoveryChain,
  DiscoveryGraphNode,
  DiscoveryTarget,
} from "../../../wire/structs/discovery-chain.ts";
import { gatewayDatacenter, serviceOfTarget } from "../../chain/targets.ts";
import type { UpstreamState } from "../../proxy-state.ts";
import {
  loadBalancerFields,
  edsFields,
  http2Fields,
  circuitBreakerFields,
  outlierDetectionFields,
} from "./cluster-parts.ts";
import { healthOf, loadAssignment, type Instances } from "../endpoints.ts";
import type { ProxyContext } from "../context.ts";
import { hostnameClusterFields } from "./dns-clusters.ts";
import { clusterOfTarget, serviceUri } from "../names.ts";
import { dialedNames, type PeerTarget } from "../peers.ts";
import { durationOfNs, typed, type Message } from "../proto.ts";
import { isHttp2 } from "../settings.ts";
import type { OutgoingTls } from "../tls.ts";

type Resolver = DiscoveryGraphNode & { readonly Resolver: NonNullable<DiscoveryGraphNode["Resolver"]> };

export interface ClusterInputs {
  readonly context: ProxyContext;
  readonly settings: UpstreamConfig;
  readonly protocol: string;
  readonly tls: OutgoingTls;
  /** Connection details of peer targets, by target ID. */
  readonly peerTargets?: ReadonlyMap<string, PeerTarget>;
  /** Lets outlier detection eject every endpoint. */
  readonly mayEjectAll?: boolean;
}

export function chainClusters(chain: CompiledDiscoveryChain, parts: ClusterInputs): readonly Message[] {
  return resolversOf(chain).flatMap((node) => {
    const steps = stepsOf(chain, node);
    const clusters = steps.map((step) => targetCluster(step, node, parts));
    const name = clusterOfTarget(chain, chain.Targets?.[node.Resolver.Target]);
    const isFailover = node.Resolver.Failover !== null && name !== undefined;
    return isFailover ? [failoverCluster(name, node, steps), ...clusters] : clusters;
  });
}

export function chainEndpoints(
  chain: CompiledDiscoveryChain,
  upstreamState: Pick<UpstreamState, "instances" | "gateways">,
  context: ProxyContext,
): readonly Message[] {
  return resolversOf(chain).flatMap((node) =>
    stepsOf(chain, node).flatMap((step) => {
      const { cluster } = step;
      const instances = instancesOf(step, upstreamState, context);
      // The last step too: Envoy would round a healthy share below 1 % down to none.
      const isFailoverStep = node.Resolver.Failover !== null;
      const isRingHash = node.LoadBalancer?.Policy === "ring_hash";
      return instances === undefined
        ? []
        : [loadAssignment(cluster, { ...instances, isFailoverStep, isRingHash }, context)];
    }),
  );
}

/** Reports whether every target of a resolver, failover included, is known to have no healthy instance. */
export function isDown(
  chain: CompiledDiscoveryChain,
  node: DiscoveryGraphNode | null | undefined,
  { instances }: Pick<UpstreamState, "instances">,
): boolean {
  if (!isResolver(node)) return false;
  const isHealthy = (target: DiscoveryTarget): boolean | undefined =>
    instances.get(target.ID)?.some((one) => healthOf(one, target.Subset.OnlyPassing).health === "HEALTHY");
  return stepsOf(chain, node).every(({ target }) => isHealthy(target) === false);
}

const isResolver = (node: DiscoveryGraphNode | null | undefined): node is Resolver =>
  (node?.Resolver ?? null) !== null;

function resolversOf(chain: CompiledDiscoveryChain): readonly Resolver[] {
  return Object.values(chain.Nodes ?? {}).filter(isResolver);
}

interface Step {
  readonly cluster: string;
  readonly target: DiscoveryTarget;
  /** Another target follows this one. */
  readonly hasFailover?: boolean;
}

/** Returns a resolver's targets in failover order, omitting unreachable ones. */
function stepsOf(chain: CompiledDiscoveryChain, { Resolver: resolver }: Resolver): readonly Step[] {
  const known = (id: string): readonly DiscoveryTarget[] => {
    const target = chain.Targets?.[id] ?? null;
    return target === null || clusterOfTarget(chain, target) === undefined ? [] : [target];
  };
  const [first] = known(resolver.Target);
  const name = clusterOfTarget(chain, first);
  if (first === undefined || name === undefined) return [];
  if (resolver.Failover === null) return [{ cluster: name, target: first }];
  const others = (resolver.Failover.Targets ?? []).flatMap(known);
  return [first, ...others].map((target, at) => ({
    cluster: `failover-target~${at}~${name}`,
    target,
    hasFailover: at < others.length,
  }));
}

/** Builds an aggregate cluster that uses the first cluster with a healthy endpoint. */
function failoverCluster(name: string, node: Resolver, steps: readonly Step[]): Message {
  const clusters = steps.map((step) => step.cluster);
  return {
    name,
    altStatName: name,
    connectTimeout: durationOfNs(node.Resolver.ConnectTimeout),
    lbPolicy: "CLUSTER_PROVIDED",
    clusterType: {
      name: "envoy.clusters.aggregate",
      typedConfig: typed("envoy.extensions.clusters.aggregate.v3.ClusterConfig", { clusters }),
    },
  };
}

function targetCluster(
  { cluster, target, hasFailover = false }: Step,
  node: Resolver,
  parts: ClusterInputs,
): Message {
  const { context, settings, tls, protocol, peerTargets: peerWays } = parts;
  const where = { datacenter: target.Datacenter, trustDomain: context.here.trustDomain };
  const peerTarget = peerWays?.get(target.ID);
  // A peer's endpoints are its gateways, so only failed requests reveal that the instances behind them are down.
  const mayEjectAll =
    parts.mayEjectAll === true || (peerTarget !== undefined && node.Resolver.Failover !== null);

  return {
    name: cluster,
    altStatName: cluster,
    ...discoveryFields({ cluster, target }, peerTarget, context),
    connectTimeout: durationOfNs(node.Resolver.ConnectTimeout),
    ...circuitBreakerFields(settings.Limits),
    ...outlierDetectionFields(settings.PassiveHealthCheck, { hasFailover, mayEjectAll }),
    ...loadBalancerFields(node.LoadBalancer),
    ...(isHttp2(protocol) ? http2Fields : {}),
    transportSocket:
      peerTarget === undefined
        ? tls(target.SNI, [serviceUri(serviceOfTarget(target), where)])
        : tls(peerTarget.sni, peerTarget.uris, peerTarget.peer),
  };
}

/** Uses EDS, or inlines the endpoints if they are host names. */
function discoveryFields(
  { cluster, target }: Step,
  peerTarget: PeerTarget | undefined,
  { source, here, warn }: ProxyContext,
): Message {
  const { commonLbConfig, ...eds } = edsFields(source);
  const nodes = peerTarget?.named ?? [];
  if (nodes.length === 0) return { ...eds, commonLbConfig };
  const instances = { nodes, onlyPassing: target.Subset.OnlyPassing };
  const from = { datacenter: here.datacenter, warn, type: "LOGICAL_DNS" } as const;
  return { ...hostnameClusterFields(cluster, instances, from), commonLbConfig };
}

/**
 * Returns a target's EDS endpoints: its instances, or the mesh gateways in front of them. `undefined` if they are
 * unknown or inlined.
 */
function instancesOf(
  { target, hasFailover = false }: Step,
  { instances, gateways }: Pick<UpstreamState, "instances" | "gateways">,
  { here }: ProxyContext,
): Instances | undefined {
  const targetInstances = instances.get(target.ID);
  if (targetInstances === undefined || dialedNames(target, targetInstances).length > 0) return undefined;
  const { OnlyPassing: onlyPassing } = target.Subset;
  const beyond = gatewayDatacenter(target, here.datacenter);
  if (beyond === undefined) return { nodes: targetInstances, onlyPassing };
  const nodes = gateways.get(beyond);
  if (nodes === undefined) return undefined;
  const isAnyHealthy = targetInstances.some((node) => healthOf(node, onlyPassing).health === "HEALTHY");
  if (!isAnyHealthy) return { nodes, onlyPassing: false, health: "UNHEALTHY" };
  const hasAlternative = hasFailover || nodes.some((node) => healthOf(node, false).health === "HEALTHY");
  // Without an alternative, a failing gateway is still tried, as in Consul.
  return { nodes, onlyPassing: false, ...(!hasAlternative && target.Peer === "" && { health: "HEALTHY" }) };
}
