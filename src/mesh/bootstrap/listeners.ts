/** Static listeners that expose parts of Envoy's admin API: metrics and readiness. */
import { type NetAddress, parseHostPort } from "../../lib/net.ts";
import { extension, type Message } from "../envoy/proto.ts";
import { BootstrapError, type PrometheusArgs } from "./args.ts";

/** Cluster for Envoy's admin API. */
const selfCluster = "self_admin";

export interface AdminListener {
  readonly name: string;
  /** `host:port`. */
  readonly at: string;
  readonly match: Message;
  /** Path to rewrite to. */
  readonly path: string;
  /** Cluster to use instead of the admin API. */
  readonly backend?: { readonly name: string; readonly port: number };
  readonly isTls?: boolean;
}

/** Builds the static listener and its cluster. Throws `BootstrapError`. */
export function adminListenerResources(
  adminListener: AdminListener,
  admin: NetAddress,
): { readonly cluster: Message; readonly listener: Message } {
  const at = parseHostPort(adminListener.at);
  if (at === undefined) {
    throw new BootstrapError(
      `invalid ${adminListener.name} bind address: ${JSON.stringify(adminListener.at)} is not HOST:PORT`,
    );
  }

  const { name = selfCluster, port = admin.port } = adminListener.backend ?? {};
  return {
    cluster: staticCluster(name, snakeAddress({ host: admin.host, port })),
    listener: {
      name: `${adminListener.name}_listener`,
      address: snakeAddress(at),
      filter_chains: [
        {
          filters: [httpFilter(adminListener, name)],
          ...(adminListener.isTls === true ? { transportSocket: prometheusTls } : {}),
        },
      ],
    },
  };
}

export function snakeAddress({ host, port }: NetAddress): Message {
  return { socket_address: { address: host, port_value: port } };
}

function staticCluster(name: string, address: Message): Message {
  return {
    name,
    ignore_health_on_host_removal: false,
    connect_timeout: "5s",
    type: "STATIC",
    http_protocol_options: {},
    loadAssignment: soleEndpoint(name, address),
  };
}

/** Builds a load assignment with a single endpoint. */
export function soleEndpoint(clusterName: string, address: Message): Message {
  return { clusterName, endpoints: [{ lbEndpoints: [{ endpoint: { address } }] }] };
}

function httpFilter({ name, match, path }: AdminListener, cluster: string): Message {
  const routes = [
    { match, route: { cluster, prefix_rewrite: path } },
    { match: { prefix: "/" }, direct_response: { status: 404 } },
  ];
  const http = "envoy.extensions.filters";
  return extension(
    "envoy.filters.network.http_connection_manager",
    `${http}.network.http_connection_manager.v3.HttpConnectionManager`,
    {
      stat_prefix: name,
      codec_type: "HTTP1",
      route_config: {
        name: "self_admin_route",
        virtual_hosts: [{ name: "self_admin", domains: ["*"], routes }],
      },
      http_filters: [extension("envoy.filters.http.router", `${http}.http.router.v3.Router`)],
    },
  );
}

const prometheusTls = extension("tls", "envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext", {
  commonTlsContext: {
    tlsCertificateSdsSecretConfigs: [{ name: "prometheus_cert" }],
    validationContextSdsSecretConfig: { name: "prometheus_validation_context" },
  },
});

/** Builds the file-based TLS secrets of the Prometheus listener. */
export function prometheusSecrets({ certFile, keyFile, caPath, caFile }: PrometheusArgs): readonly Message[] {
  if (certFile === "") return [];
  const trusted =
    caPath === "" ? { trustedCa: { filename: caFile } } : { watchedDirectory: { path: caPath } };
  return [
    {
      name: "prometheus_cert",
      tlsCertificate: { certificateChain: { filename: certFile }, privateKey: { filename: keyFile } },
    },
    { name: "prometheus_validation_context", validationContext: trusted },
  ];
}
