/** Passthrough clusters: directly dialed instances, and traffic that leaves the mesh. */
import { serviceOfTarget } from "../../chain/targets.ts";
import type { UpstreamState } from "../../proxy-state.ts";
import { tcpFilter } from "../filters.ts";
import type { ProxyContext } from "../context.ts";
import { serviceLabel, serviceSni, serviceUri } from "../names.ts";
import { durationOfNs, type Message } from "../proto.ts";
import type { OutgoingTls } from "../tls.ts";
import type { DestinationFilterChain } from "./chains.ts";

const outside = "original-destination";
const connectTimeoutNs = 5_000_000_000;

/** Builds a cluster that forwards to the original destination. */
function originalCluster(name: string, timeoutNs: number): Message {
  return {
    name,
    type: "ORIGINAL_DST",
    lbPolicy: "CLUSTER_PROVIDED",
    connectTimeout: durationOfNs(timeoutNs),
  };
}

export const passthroughCluster = originalCluster(outside, connectTimeoutNs);

export function passthroughFilter(context: ProxyContext): Message {
  return tcpFilter(context, { label: outside, scope: "upstream.", cluster: outside });
}

/** Forwards connections addressed to an instance's own IP to that instance, over mTLS. */
export function directDialResources(
  { chain, directAddresses }: UpstreamState,
  context: ProxyContext,
  tls: OutgoingTls,
): readonly { readonly cluster: Message; readonly chain: DestinationFilterChain }[] {
  return [...directAddresses].flatMap(([id, addresses]) => {
    const target = chain?.Targets?.[id] ?? undefined;
    if (target === undefined) return [];
    const sni = serviceSni(serviceOfTarget(target), context.here);
    const name = `passthrough~${sni}`;
    const label = serviceLabel(serviceOfTarget(target), context.here);
    const timeoutNs = target.ConnectTimeout > 0 ? target.ConnectTimeout : connectTimeoutNs;
    const transportSocket = tls(sni, [serviceUri(serviceOfTarget(target), context.here)]);
    return [
      {
        cluster: { ...originalCluster(name, timeoutNs), transportSocket },
        chain: {
          match: { addresses },
          filter: tcpFilter(context, { label, scope: "upstream.", cluster: name }),
        },
      },
    ];
  });
}
