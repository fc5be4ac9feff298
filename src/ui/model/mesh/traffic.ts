/**
 * PromQL queries for a mesh service's traffic, based on its Envoy metrics.
 *
 * Labels and prefixes match the bootstrap that `connect envoy` generates.
 */

/** Traffic metric over the last minutes. */
export type Figure = "requests" | "errors" | "median" | "slowest" | "connections" | "received" | "sent";

const httpProtocols = new Set(["http", "http2", "grpc"]);
/** Rate window, longer than two scrape intervals in most setups. */
export const rateWindow = "[5m]";

/** Returns a service's queries, keyed by metric. */
export function trafficQueries({
  service,
  datacenter,
  protocol,
  namespace = "",
}: {
  readonly service: string;
  readonly datacenter: string;
  readonly protocol: string;
  readonly namespace?: string;
}): Readonly<Partial<Record<Figure, string>>> {
  const ofService = `consul_source_service=${quoted(service)},${sourceLabels(datacenter, namespace)}`;

  if (!httpProtocols.has(protocol)) {
    const rate = (metric: string): string =>
      `sum(rate(envoy_tcp_downstream_cx_${metric}{${ofService},envoy_tcp_prefix="public_listener"}${rateWindow}))`;
    return {
      connections: rate("total"),
      received: rate("rx_bytes_total"),
      sent: rate("tx_bytes_total"),
    };
  }

  const inbound = `${ofService},envoy_http_conn_manager_prefix="public_listener"`;
  const requests = (labels = ""): string =>
    `sum(rate(envoy_http_downstream_rq_xx{${inbound}${labels}}${rateWindow}))`;
  const within = (share: number): string =>
    `histogram_quantile(${share}, sum by (le) (rate(envoy_http_downstream_rq_time_bucket{${inbound}}${rateWindow})))`;
  return {
    requests: requests(),
    // The series does not exist until the first error, so it defaults to zero.
    errors: `100 * (${requests(',envoy_response_code_class="5"')} or vector(0)) / ${requests()}`,
    median: within(0.5),
    slowest: within(0.99),
  };
}

/** Selects the proxies of one namespace. Those of the default one may lack the label. */
export function sourceLabels(datacenter: string, namespace: string): string {
  const tenant = namespace === "" || namespace === "default" ? '~"default|"' : quoted(namespace);
  return `consul_source_datacenter=${quoted(datacenter)},consul_source_namespace=${tenant}`;
}

/** Quotes any string as a PromQL literal. */
function quoted(text: string): string {
  return JSON.stringify(text);
}

/** Extracts the value of an instant query; undefined if there is no data. */
export function figureIn(result: readonly { readonly value: readonly unknown[] }[]): number | undefined {
  const value = Number(result[0]?.value[1] ?? Number.NaN);
  return Number.isFinite(value) ? value : undefined;
}
