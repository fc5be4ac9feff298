/** Generates Envoy's bootstrap configuration as JSON. Source: Consul 1.16, command/connect/envoy. */
import { DecodeError, withErrorPrefix } from "../../lib/errors.ts";
import { parseIp } from "../../lib/ip.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import { collectorSocket } from "../collector.ts";
import { accessLogs } from "../envoy/access-logs.ts";
import type { Message } from "../envoy/proto.ts";
import {
  adminListenerResources,
  prometheusSecrets,
  snakeAddress,
  soleEndpoint,
  type AdminListener,
} from "./listeners.ts";
import {
  agentCluster,
  BootstrapError,
  type BootstrapExtras,
  type BootstrapArgs,
  type GivenJson,
} from "./args.ts";
import { renderCustomTemplate } from "./custom-template.ts";
import { accessLogSettings, bootstrapSettings, type BootstrapSettings } from "./settings.ts";
import { collector, statsdSinks } from "./sinks.ts";
import { statsConfig } from "./stats-tags.ts";

export interface BootstrapRequest {
  readonly facts: BootstrapArgs;
  /** The proxy's opaque `Config`. */
  readonly config: GivenJson;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly warn: (problem: string) => void;
}

/** Renders the bootstrap JSON. Throws `BootstrapError`. */
export function bootstrapText(request: BootstrapRequest): string {
  const { facts } = request;
  const settings = bootstrapSettings(request.config);
  const extras = extrasOf(settings, request);
  if (settings.Template !== "") return renderCustomTemplate(settings.Template, facts, extras);
  return JSON.stringify(plainBootstrap(facts, extras), undefined, 2);
}

function extrasOf(settings: BootstrapSettings, { facts, env, warn }: BootstrapRequest): BootstrapExtras {
  const adminListeners = adminListenersOf(settings, facts).map((adminListener) =>
    adminListenerResources(adminListener, facts.admin),
  );
  const clusters = [...parseUserJson(settings.Clusters, "envoy_extra_static_clusters_json")];
  for (const { cluster } of adminListeners) {
    if (!clusters.some(({ name }) => name === cluster["name"])) clusters.push(cluster);
  }

  const sinks = [
    ...statsdSinks(settings, env),
    ...parseUserJson(settings.StatsSinks, "envoy_extra_stats_sinks_json"),
  ];
  const folder = settings.CollectorFolder;
  const toCollector =
    folder === "" ? undefined : collector(collectorSocket(folder, facts.proxyId, facts.namespace));
  // The collector is remote, so flush only once a minute unless there are other sinks.
  const defaultFlushInterval = toCollector !== undefined && sinks.length === 0 ? "60s" : "";

  const isPrometheusOpen = settings.PrometheusAddress !== "";
  return {
    clusters: toCollector === undefined ? clusters : [...clusters, toCollector.cluster],
    listeners: [
      ...parseUserJson(settings.Listeners, "envoy_extra_static_listeners_json"),
      ...adminListeners.map(({ listener }) => listener),
    ],
    secrets: isPrometheusOpen ? prometheusSecrets(facts.prometheus) : [],
    sinks: toCollector === undefined ? sinks : [...sinks, toCollector.sink],
    stats: parseUserJson(settings.StatsConfig, "envoy_stats_config_json")[0] ?? statsOf(settings, facts),
    flushInterval: settings.StatsFlushInterval === "" ? defaultFlushInterval : settings.StatsFlushInterval,
    tracing: parseUserJson(settings.Tracing, "envoy_tracing_json")[0],
    adminLogs: adminLogsOf(facts, warn),
  };
}

function adminListenersOf(
  settings: BootstrapSettings,
  { prometheus, readyAddress }: BootstrapArgs,
): readonly AdminListener[] {
  const { backendPort, scrapePath, certFile } = prometheus;
  const backend = { name: "prometheus_backend", port: Number(backendPort) };
  const adminListeners: readonly AdminListener[] = [
    {
      name: "envoy_prometheus_metrics",
      at: settings.PrometheusAddress,
      match: { path: scrapePath },
      path: "/stats/prometheus",
      isTls: certFile !== "",
      ...(backendPort === "" ? {} : { backend }),
    },
    { name: "envoy_metrics", at: settings.StatsAddress, match: { prefix: "/stats" }, path: "/stats" },
    { name: "envoy_ready", at: readyAddress, match: { path: "/ready" }, path: "/ready" },
  ];
  return adminListeners.filter(({ at }) => at !== "");
}

function statsOf(settings: BootstrapSettings, facts: BootstrapArgs): Message {
  return statsConfig({
    given: settings.StatsTags ?? [],
    fixedTags: {
      local_cluster: facts.cluster,
      "consul.source.service": facts.sourceService,
      "consul.source.namespace": facts.namespace,
      "consul.source.partition": facts.partition,
      "consul.source.datacenter": facts.datacenter,
    },
    omitsDeprecated: facts.omitsDeprecatedTags,
  });
}

function adminLogsOf(
  { accessLogs: settings }: BootstrapArgs,
  warn: (problem: string) => void,
): readonly Message[] {
  if (settings === undefined) return [];
  return (accessLogs(accessLogSettings(settings), warn).ofFilter["accessLog"] ?? []) as readonly Message[];
}

/** Parses a comma-separated list of user-supplied JSON objects. */
function parseUserJson(text: string, name: string): readonly Message[] {
  return withErrorPrefix(
    `failed to parse ${name}`,
    { from: DecodeError, to: BootstrapError },
    () => parseJsonText(`[${text}]`) as readonly Message[],
  );
}

function plainBootstrap(facts: BootstrapArgs, extras: BootstrapExtras): Message {
  const { proxyId, nodeName, cluster, namespace, partition, admin } = facts;
  const { adminLogs, clusters, listeners, secrets, sinks, tracing, flushInterval } = extras;
  const tenancy = { namespace, partition };

  return {
    admin: {
      ...(adminLogs.length === 0 ? { access_log_path: facts.adminLogPath } : { access_log: adminLogs }),
      address: snakeAddress(admin),
    },
    node: { cluster, id: proxyId, metadata: nodeName === "" ? tenancy : { node_name: nodeName, ...tenancy } },
    // Regexes for long paths and many headers exceed Envoy's default RE2 program size.
    layered_runtime: {
      layers: [{ name: "base", static_layer: { "re2.max_program_size.error_level": 1_048_576 } }],
    },
    static_resources: {
      clusters: [agentMessage(facts), ...clusters],
      ...(listeners.length === 0 ? {} : { listeners }),
      ...(secrets.length === 0 ? {} : { secrets }),
    },
    ...(sinks.length === 0 ? {} : { stats_sinks: sinks }),
    stats_config: extras.stats,
    ...(flushInterval === "" ? {} : { stats_flush_interval: flushInterval }),
    ...(tracing === undefined ? {} : { tracing }),
    dynamic_resources: dynamicResources(facts.token),
  };
}

/** Builds the agent's cluster. `ignore_health_on_host_removal` marks the file as Envoy API v3. */
function agentMessage({ agent, authorities, agentName }: BootstrapArgs): Message {
  const isDnsName = agentName !== undefined && parseIp(agentName) === undefined;
  const name = { san_type: isDnsName ? "DNS" : "IP_ADDRESS", matcher: { exact: agentName ?? "" } };
  const names = agentName === undefined ? {} : { match_typed_subject_alt_names: [name] };
  // Envoy 1.35 and later reject an empty CA bundle. The connection carries a token, so it stays encrypted.
  const validation =
    authorities === ""
      ? {}
      : { validation_context: { trusted_ca: { inline_string: authorities }, ...names } };

  const tls = {
    name: "tls",
    typed_config: {
      "@type": "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext",
      common_tls_context: validation,
      ...(isDnsName ? { sni: agentName } : {}),
    },
  };

  return {
    name: agentCluster,
    ignore_health_on_host_removal: false,
    connect_timeout: "1s",
    type: "STATIC",
    ...(authorities === undefined ? {} : { transport_socket: tls }),
    http2_protocol_options: {},
    loadAssignment: soleEndpoint(
      agentCluster,
      typeof agent === "string" ? { pipe: { path: agent } } : snakeAddress(agent),
    ),
  };
}

function dynamicResources(token: string): Message {
  const byAgent = { ads: {}, initial_fetch_timeout: "0s", resource_api_version: "V3" };
  return {
    lds_config: byAgent,
    cds_config: byAgent,
    ads_config: {
      api_type: "DELTA_GRPC",
      transport_api_version: "V3",
      grpc_services: {
        initial_metadata: [{ key: "x-consul-token", value: token }],
        envoy_grpc: { cluster_name: agentCluster },
      },
    },
  };
}
