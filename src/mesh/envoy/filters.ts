/** Terminal network filters: TCP proxy and HTTP connection manager. */
import { isL7Protocol } from "../chain/entries.ts";
import type { AccessLogs } from "./access-logs.ts";
import { extension, type Message } from "./proto.ts";
import { isHttp2 } from "./settings.ts";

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

/** Builds an HTTP connection manager or a TCP proxy, depending on the protocol. */
export function proxyFilter(context: FilterContext, options: FilterOptions): Message {
  return isL7Protocol(options.protocol) ? httpFilter(context, options) : tcpFilter(context, options);
}

const filterPackage = "envoy.extensions.filters";

export function tcpFilter(
  context: FilterContext,
  { scope, label, cluster = "" }: Pick<FilterOptions, "scope" | "label" | "cluster">,
): Message {
  return extension("envoy.filters.network.tcp_proxy", `${filterPackage}.network.tcp_proxy.v3.TcpProxy`, {
    ...context.logs.ofFilter,
    statPrefix: statPrefix(scope, label),
    cluster,
  });
}

/** Envoy replaces colons with underscores in cluster stats, but not in stat prefixes. */
const statPrefix = (scope: string, label: string): string => `${scope}${label.replaceAll(":", "_")}`;

const managerType = `${filterPackage}.network.http_connection_manager.v3.HttpConnectionManager`;

function httpFilter(context: FilterContext, options: FilterOptions): Message {
  const { protocol, clientDetails, routeName, cluster } = options;
  const maxRequestHeadersKb = options.maxRequestHeadersKb || context.maxRequestHeadersKb;
  const certDetails = { subject: true, cert: true, chain: true, dns: true, uri: true };
  return extension("envoy.filters.network.http_connection_manager", managerType, {
    ...context.logs.ofFilter,
    statPrefix: statPrefix(options.scope, options.label),
    ...(cluster === undefined
      ? { rds: { routeConfigName: routeName, configSource: context.source } }
      : { routeConfig: oneRoute(options, cluster) }),
    httpFilters: [...(protocol === "grpc" ? grpcFilters : []), ...(options.httpFilters ?? []), router],
    tracing: context.tracing ?? { randomSampling: {} },
    ...options.normalization,
    ...(maxRequestHeadersKb === 0 ? {} : { maxRequestHeadersKb }),
    ...(options.stripsPort === true ? { stripAnyHostPort: true } : {}),
    upgradeConfigs: [{ upgradeType: "websocket" }],
    ...(isHttp2(protocol) ? { http2ProtocolOptions: {} } : {}),
    ...(clientDetails === undefined
      ? {}
      : { forwardClientCertDetails: clientDetails, setCurrentClientCertDetails: certDetails }),
  });
}

function oneRoute({ routeName, label, path, action }: FilterOptions, cluster: string): Message {
  const match = path === undefined ? { prefix: "/" } : { path };
  const route = { match, route: { cluster, ...action } };
  return { name: routeName, virtualHosts: [{ name: label, domains: ["*"], routes: [route] }] };
}

const router = extension("envoy.filters.http.router", `${filterPackage}.http.router.v3.Router`);

const grpcFilters: readonly Message[] = [
  extension("envoy.filters.http.grpc_stats", `${filterPackage}.http.grpc_stats.v3.FilterConfig`, {
    statsForAllMethods: true,
  }),
  extension("envoy.filters.http.grpc_http1_bridge", `${filterPackage}.http.grpc_http1_bridge.v3.Config`),
];
