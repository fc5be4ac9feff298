/**
 * The transparent proxy's outbound listener. The host redirects all outbound connections to it, and the original
 * destination selects the upstream.
 */
import { qualify } from "../../../domain/qualified-name.ts";
import { linkedVirtualIpTag, virtualIpTag } from "../../../domain/virtual-ip-tag.ts";
import type { CompiledDiscoveryChain } from "../../../wire/structs/discovery-chain.ts";
import { idOf } from "../../chain/targets.ts";
import type { SidecarState, UpstreamState } from "../../proxy-state.ts";
import type { ProxyContext } from "../context.ts";
import { httpInspector, listener, originalDestination, tlsInspector } from "../listener.ts";
import type { Message, Parts } from "../proto.ts";
import type { OutgoingTls } from "../tls.ts";
import type { UpstreamPlan } from "../upstream-plan.ts";
import { upstreamFilter } from "../upstreams.ts";
import { chainsInOrder } from "./chains.ts";
import { destinationParts } from "./destinations.ts";
import { directDialResources, passthroughCluster, passthroughFilter } from "./direct.ts";

const defaultOutboundPort = 15001;

interface OutboundInputs {
  readonly context: ProxyContext;
  readonly tls: OutgoingTls;
  /** Virtual IPs of each upstream. */
  readonly addresses: readonly (readonly string[])[];
}

/** `plans` is parallel to `state.upstreams`. */
export function transparentParts(
  state: SidecarState,
  plans: readonly UpstreamPlan[],
  parts: Omit<OutboundInputs, "addresses">,
): Parts {
  const virtualIps = state.upstreams.map((upstream, at) => virtualAddresses(upstream, plans[at]?.chain));
  const direct = state.upstreams.map(({ directAddresses }) => [...directAddresses]);
  const beyond = state.destinations.flatMap(({ defaults, gateways }) => [defaults, gateways]);
  const reasons = [
    parts.context,
    parts.tls,
    state.mesh,
    JSON.stringify([virtualIps, direct]),
    ...plans,
    ...beyond,
  ];
  return parts.context.memo.get("transparent", reasons, () =>
    outboundParts(state, plans, { ...parts, addresses: virtualIps }),
  );
}

function outboundParts(
  state: SidecarState,
  plans: readonly UpstreamPlan[],
  { context, tls, addresses: virtualIps }: OutboundInputs,
): Parts {
  const destinations = destinationParts(state.destinations, context, tls);
  const direct = state.upstreams.flatMap((upstream) => directDialResources(upstream, context, tls));
  const virtual = plans.flatMap((plan, at) => {
    const hasOtherListener = plan.bindAddress !== undefined || plan.ownListener !== undefined;
    return hasOtherListener || !plan.isReachable
      ? []
      : [{ match: { addresses: virtualIps[at] ?? [] }, filter: upstreamFilter(plan, context) }];
  });
  const chains = [...virtual, ...destinations.chains, ...direct.map((directRoute) => directRoute.chain)];
  const filterChains = chainsInOrder(chains, context.warn);

  const isOpen = state.mesh?.TransparentProxy.MeshDestinationsOnly !== true;
  const hasNames = filterChains.some((chain) => "serverNames" in (chain["filterChainMatch"] as Message));
  const port = state.proxy.TransparentProxy.OutboundListenerPort || defaultOutboundPort;
  const outbound = {
    ...listener(
      "outbound_listener",
      { kind: "port", address: "127.0.0.1", port },
      { direction: "OUTBOUND", logs: context.logs },
    ),
    listenerFilters: [
      originalDestination,
      ...(hasNames ? [tlsInspector] : []),
      ...(destinations.route.length > 0 ? [httpInspector] : []),
    ],
    filterChains,
    ...(isOpen ? { defaultFilterChain: { filters: [passthroughFilter(context)] } } : {}),
  };

  return {
    cluster: [
      ...(isOpen ? [passthroughCluster] : []),
      ...direct.map((directRoute) => directRoute.cluster),
      ...destinations.cluster,
    ],
    endpoint: destinations.endpoint,
    route: destinations.route,
    listener: isOpen || filterChains.length > 0 ? [outbound] : [],
  };
}

/** Returns a service's virtual IPs, which are load balanced across its instances. */
function virtualAddresses(
  { upstream, instances }: UpstreamState,
  chain: CompiledDiscoveryChain | undefined,
): readonly string[] {
  if (chain === undefined) return [];
  const { ServiceName: Service, Namespace, Partition, Datacenter } = chain;
  const targetKey = { Service, ServiceSubset: "", Namespace, Partition, Datacenter };
  const targetInstances = instances.get(idOf({ ...targetKey, Peer: upstream.DestinationPeer })) ?? [];
  const tagged = targetInstances.flatMap(({ Service: service }) => {
    const addresses = service?.TaggedAddresses ?? {};
    const tags =
      service?.Kind === "terminating-gateway"
        ? [linkedVirtualIpTag(qualify(Namespace, Service))]
        : [virtualIpTag, "virtual"];
    return tags.flatMap((tag) => addresses[tag]?.Address ?? []);
  });
  const all = [...(chain.AutoVirtualIPs ?? []), ...(chain.ManualVirtualIPs ?? []), ...tagged];
  return [...new Set(all)].filter((address) => address !== "");
}
