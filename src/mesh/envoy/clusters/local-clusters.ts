/** Clusters for the local application. */
import type { ConnectProxyConfig } from "../../../wire/definitions/proxy.ts";
import { http2Fields } from "./cluster-parts.ts";
import type { ProxyContext } from "../context.ts";
import { localCluster } from "../names.ts";
import { durationOfMs, pipeAddress, socketAddress, type Message } from "../proto.ts";
import { isHttp2 } from "../settings.ts";
import { parseEscapeHatch } from "../escape-hatch.ts";

export function ownAppCluster(context: ProxyContext, proxy: ConnectProxyConfig): Message {
  const { LocalCluster: text, Protocol: protocol } = context.settings;
  const override = parseEscapeHatch(text, { setting: "envoy_local_cluster_json", type: "cluster" }, context);
  return (
    override ?? appCluster(context, proxy, { name: localCluster, port: proxy.LocalServicePort, protocol })
  );
}

/** Builds the cluster for one of the application's ports. */
export function appCluster(
  { settings }: ProxyContext,
  proxy: ConnectProxyConfig,
  { name, port, protocol }: { readonly name: string; readonly port: number; readonly protocol: string },
): Message {
  const { LocalServiceSocketPath: path, LocalServiceAddress: host } = proxy;
  const address = path === "" ? socketAddress(host === "" ? "127.0.0.1" : host, port) : pipeAddress(path);
  const { MaxInboundConnections: maxConnections } = settings;
  return {
    name,
    type: "STATIC",
    connectTimeout: durationOfMs(settings.LocalConnectTimeoutMs),
    loadAssignment: { clusterName: name, endpoints: [{ lbEndpoints: [{ endpoint: { address } }] }] },
    ...(isHttp2(protocol) ? http2Fields : {}),
    ...(maxConnections > 0 ? { circuitBreakers: { thresholds: [{ maxConnections }] } } : {}),
  };
}
