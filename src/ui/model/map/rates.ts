/** PromQL queries for the traffic of a whole mesh, and their results. */
import { rateWindow, sourceLabels } from "../mesh/traffic.ts";
import { relativeName } from "../mesh/relative-names.ts";

/** Rate per second between two services, as the caller's proxy measures it. */
export interface Sample {
  /** Service whose proxy reported the sample. */
  readonly source: string;
  /** "" for a sample about the proxy's inbound traffic. */
  readonly destination: string;
  readonly peer: string;
  readonly datacenter: string;
  readonly rate: number;
}

export type Rates = Readonly<Record<keyof ReturnType<typeof rateQueries>, readonly Sample[]>>;

/**
 * Returns three queries, however large the mesh is. `requests` counts connections for TCP services. A proxy does not
 * record whom it rejected, so `rejected` is per service, and `forbidden`, the 403 responses, is per HTTP call.
 */
export function rateQueries(
  datacenter: string,
  namespace = "",
): Readonly<Record<"requests" | "forbidden" | "rejected", string>> {
  const here = sourceLabels(datacenter, namespace);
  const ofCalls = (metric: string, labels = ""): string =>
    "sum by (consul_source_service,consul_destination_service,consul_destination_namespace," +
    "consul_destination_peer,consul_destination_datacenter) " +
    `(rate(${metric}{${here},consul_destination_service!=""${labels}}${rateWindow})) > 0`;
  return {
    requests: ofCalls("envoy_cluster_upstream_rq_total"),
    forbidden: ofCalls("envoy_cluster_upstream_rq", ',envoy_response_code="403"'),
    // Matches the HTTP and the network filter, whose name contains its prefix in older Envoys.
    rejected: `sum by (consul_source_service) (rate({__name__=~"envoy_(.+_)?rbac_denied",${here}}${rateWindow})) > 0`,
  };
}

/** Extracts the samples of an instant query, without those that are no positive number. */
export function samplesIn(
  result: readonly {
    readonly metric: Readonly<Record<string, string>>;
    readonly value: readonly unknown[];
  }[],
  namespace = "",
): readonly Sample[] {
  return result
    .map(({ metric, value }) => ({
      source: metric["consul_source_service"] ?? "",
      destination: relativeName(
        namespace,
        metric["consul_destination_namespace"] ?? "",
        metric["consul_destination_service"] ?? "",
      ),
      peer: metric["consul_destination_peer"] ?? "",
      datacenter: metric["consul_destination_datacenter"] ?? "",
      rate: Number(value[1]),
    }))
    .filter(({ source, rate }) => source !== "" && Number.isFinite(rate) && rate > 0);
}
