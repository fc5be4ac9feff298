/** Envoy stats sinks. */
import { extension, type Message } from "../envoy/proto.ts";
import { BootstrapError } from "./args.ts";
import type { BootstrapSettings } from "./settings.ts";

type Environment = Readonly<Record<string, string | undefined>>;

export function statsdSinks(settings: BootstrapSettings, env: Environment): readonly Message[] {
  const kinds = [
    { url: settings.StatsdUrl, name: "envoy.stat_sinks.statsd", type: "StatsdSink" },
    { url: settings.DogstatsdUrl, name: "envoy.stat_sinks.dog_statsd", type: "DogStatsdSink" },
  ];
  return kinds
    .filter(({ url }) => url !== "")
    .map(({ url, name, type }) =>
      extension(name, `envoy.config.metrics.v3.${type}`, { address: sinkAddress(expanded(url, env), name) }),
    );
}

/** Expands environment variables: any variable as the whole address, or only `HOST_IP` within one. */
function expanded(text: string, env: Environment): string {
  if (text.length > 2 && text.startsWith("$")) return env[text.slice(1)] ?? "";
  return text.replaceAll(/\$\{HOST_IP\}|\$HOST_IP\b/gu, env["HOST_IP"] ?? "");
}

function sinkAddress(text: string, sink: string): Message {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined) {
    throw new BootstrapError(`failed to parse ${sink} sink address ${JSON.stringify(text)}`);
  }
  if (url.protocol === "unix:") return { pipe: { path: decodeURIComponent(url.pathname) } };
  if (url.protocol !== "udp:") {
    const scheme = JSON.stringify(url.protocol.slice(0, -1));
    throw new BootstrapError(`unsupported address protocol ${scheme} for ${sink} sink`);
  }
  if (url.port === "") {
    throw new BootstrapError(`the address ${JSON.stringify(text)} for ${sink} has no port`);
  }
  return {
    socket_address: { address: url.hostname.replaceAll(/[[\]]/gu, ""), port_value: Number(url.port) },
  };
}

/** Builds the sink and cluster for the HCP telemetry collector, reached through a socket on the proxy itself. */
export function collector(socket: string): { readonly sink: Message; readonly cluster: Message } {
  const name = "consul_telemetry_collector_loopback";
  return {
    sink: {
      name: "envoy.stat_sinks.metrics_service",
      typed_config: {
        "@type": "type.googleapis.com/envoy.config.metrics.v3.MetricsServiceConfig",
        transport_api_version: "V3",
        grpc_service: { envoy_grpc: { cluster_name: name } },
        emit_tags_as_labels: true,
      },
    },
    cluster: {
      name,
      type: "STATIC",
      http2_protocol_options: {},
      loadAssignment: {
        clusterName: name,
        endpoints: [{ lbEndpoints: [{ endpoint: { address: { pipe: { path: socket } } } }] }],
      },
    },
  };
}
