/**
 * Parses the routing-related parts of Envoy's `/config_dump`: listeners, routes and clusters.
 *
 * The JSON is Envoy's and has no struct here, so its fields are read by hand.
 */
import { textField, textListField, toList, toRecord, type JsonRecord } from "../../client/json/shape.ts";

/** A network filter, reduced to where it forwards traffic. */
export interface Filter {
  readonly isHttp: boolean;
  /** Clusters referenced inline. */
  readonly clusters: readonly string[];
  /** RDS route config name; "" for none. */
  readonly route: string;
}

export interface FilterChain {
  /** Matched destination addresses; empty matches all. */
  readonly addresses: readonly string[];
  readonly filters: readonly Filter[];
}

export interface Listener {
  readonly name: string;
  readonly chains: readonly FilterChain[];
}

export interface Cluster {
  readonly name: string;
  /** Members of an aggregate cluster; otherwise empty. */
  readonly parts: readonly string[];
}

export interface EnvoyDump {
  readonly listeners: readonly Listener[];
  /** Cluster names by route config name. */
  readonly routes: ReadonlyMap<string, readonly string[]>;
  readonly clusters: ReadonlyMap<string, Cluster>;
}

/** Parses the response. Throws `DecodeError` if it is malformed. */
export function readDump(response: unknown): EnvoyDump {
  const sections = recordsOf(toRecord(response), "configs");
  const all = (type: string, list: string): readonly JsonRecord[] =>
    sections
      .filter((section) => textField(section, "@type").endsWith(`.${type}`))
      .flatMap((section) => recordsOf(section, list));

  const listeners = all("ListenersConfigDump", "dynamic_listeners").map((one) => {
    const listener = recordAt(recordAt(one, "active_state"), "listener");
    return { name: textField(one, "name"), chains: recordsOf(listener, "filter_chains").map(chainOf) };
  });

  const routes = all("RoutesConfigDump", "dynamic_route_configs").map((one) => {
    const route = recordAt(one, "route_config");
    return [textField(route, "name"), clustersOfRoute(route)] as const;
  });

  const clusters = all("ClustersConfigDump", "dynamic_active_clusters").map((one) => {
    const cluster = recordAt(one, "cluster");
    const parts = textListField(recordAt(recordAt(cluster, "cluster_type"), "typed_config"), "clusters");
    return { name: textField(cluster, "name"), parts };
  });

  return {
    listeners,
    routes: new Map(routes),
    clusters: new Map(clusters.map((cluster) => [cluster.name, cluster])),
  };
}

function recordAt(record: JsonRecord, name: string): JsonRecord {
  return toRecord(record[name], name);
}

function recordsOf(record: JsonRecord, name: string): readonly JsonRecord[] {
  return toList(record[name], name).map((one) => toRecord(one, name));
}

function chainOf(chain: JsonRecord): FilterChain {
  const ranges = recordsOf(recordAt(chain, "filter_chain_match"), "prefix_ranges");
  return {
    addresses: ranges.map((range) => textField(range, "address_prefix")),
    filters: recordsOf(chain, "filters").map((filter) => filterOf(recordAt(filter, "typed_config"))),
  };
}

function filterOf(settings: JsonRecord): Filter {
  const type = textField(settings, "@type");
  if (type.endsWith(".HttpConnectionManager")) {
    const route = textField(recordAt(settings, "rds"), "route_config_name");
    return { isHttp: true, clusters: clustersOfRoute(recordAt(settings, "route_config")), route };
  }
  const cluster = type.endsWith(".TcpProxy") ? textField(settings, "cluster") : "";
  return { isHttp: false, clusters: cluster === "" ? [] : [cluster], route: "" };
}

function clustersOfRoute(route: JsonRecord): readonly string[] {
  const actions = recordsOf(route, "virtual_hosts")
    .flatMap((host) => recordsOf(host, "routes"))
    .map((one) => recordAt(one, "route"));
  const names = actions.flatMap((action) => [
    textField(action, "cluster"),
    ...recordsOf(recordAt(action, "weighted_clusters"), "clusters").map((one) => textField(one, "name")),
  ]);
  return [...new Set(names.filter((name) => name !== ""))];
}
