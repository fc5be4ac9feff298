/** Terminal network filters: TCP proxy and HTTP connection manager. */
import { isL7Protocol } from "../chain/entries.ts";
import type { AccessLogs } from "./access-logs.ts";
import { extension, type Message } from "./proto.ts";
import { isHttp2 } from "./settings.ts";

const router = extension("envoy.filters.http.router", "envoy.extensions.filters.http.router.v3.Router");
const grpcFilters = [
  extension("envoy.filters.http.grpc_stats", "envoy.extensions.filters.http.grpc_stats.v3.FilterConfig", {
    statsForAllMethods: true,
  }),
  extension(
    "envoy.filters.http.grpc_http1_bridge",
    "envoy.extensions.filters.http.grpc_http1_bridge.v3.Config",
  ),
];

/** Shared by all filters of one proxy. */
export interface FilterContext {
  readonly logs: AccessLogs;
  /** Tracing config. If absent, only client-initiated traces are recorded. */
  readonly tracing: Message | undefined;
  /** Config source for RDS. */
  readonly source: Message;
  /** Limit on the size of request headers; 0 uses Envoy's default. */
  readonly maxRequestHeadersKb: number;
}

export interface FilterOptions {
  readonly protocol: string;
  /** Stat prefix, appended to `scope`. */
  readonly label: string;
  readonly scope: string;
  readonly routeName: string;
  /** `undefined` to route through RDS, using `routeName`. */
  readonly cluster: string | undefined;
  /** Extra route action fields, such as timeouts. HTTP only. */
  readonly action?: Message;
  /** Restricts the route to this exact path. */
  readonly path?: string;
  /** HTTP filters to run before the router, in order. */
  readonly httpFilters?: readonly Message[];
  /** Result of `normalizationFields`, for listeners that accept requests from outside the proxy's host. */
  readonly normalization?: Message;
  /** Overrides the proxy's limit, unless it is 0. */
  readonly maxRequestHeadersKb?: number;
  /** Strips the port from the Host header. */
  readonly stripsPort?: boolean;
  /** Mode for the x-forwarded-client-cert header. */
  readonly clientDetails?: "APPEND_FORWARD" | "SANITIZE_SET";
}

/** Builds an HTTP connection manager for an L7 protocol, and a TCP proxy for any other. */
export function proxyFilter(context: FilterContext, options: FilterOptions): Message {
  const { protocol, label, routeName, cluster, path, clientDetails } = options;
  if (!isL7Protocol(protocol)) return tcpFilter(context, options);

  const match = path === undefined ? { prefix: "/" } : { path };
  const virtualHost = {
    name: label,
    domains: ["*"],
    routes: [{ match, route: { cluster, ...options.action } }],
  };
  const maxRequestHeadersKb = options.maxRequestHeadersKb || context.maxRequestHeadersKb;

  return extension(
    "envoy.filters.network.http_connection_manager",
    "envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
    {
      ...sharedSettings(context, options),
      ...(cluster === undefined
        ? { rds: { routeConfigName: routeName, configSource: context.source } }
        : { routeConfig: { name: routeName, virtualHosts: [virtualHost] } }),
      httpFilters: [...(protocol === "grpc" ? grpcFilters : []), ...(options.httpFilters ?? []), router],
      tracing: context.tracing ?? { randomSampling: {} },
      ...options.normalization,
      ...(maxRequestHeadersKb !== 0 && { maxRequestHeadersKb }),
      ...(options.stripsPort === true && { stripAnyHostPort: true }),
      upgradeConfigs: [{ upgradeType: "websocket" }],
      ...(isHttp2(protocol) && { http2ProtocolOptions: {} }),
      ...(clientDetails !== undefined && {
        forwardClientCertDetails: clientDetails,
        setCurrentClientCertDetails: { subject: true, cert: true, chain: true, dns: true, uri: true },
      }),
    },
  );
}

type TcpOptions = Pick<FilterOptions, "scope" | "label" | "cluster">;

export function tcpFilter(context: FilterContext, options: TcpOptions): Message {
  return extension(
    "envoy.filters.network.tcp_proxy",
    "envoy.extensions.filters.network.tcp_proxy.v3.TcpProxy",
    {
      ...sharedSettings(context, options),
      cluster: options.cluster ?? "",
    },
  );
}

function sharedSettings({ logs }: FilterContext, { scope, label }: TcpOptions): Message {
  // Envoy replaces colons in the statistics of clusters, but not in those of filters.
  return { ...logs.ofFilter, statPrefix: scope + label.replaceAll(":", "_") };
}
