/** Builds the HTTP, DNS, UI, limits and telemetry configuration. */
import { defaultTxnOpsMax, txnOpsCeiling } from "../../domain/kv-limits.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { parseIp } from "../../lib/ip.ts";
import { expandAddressTemplate } from "../address/address-template.ts";
import { AddressTemplateError } from "../address/template-error.ts";
import type { KeyPath } from "../keys/keys.ts";
import type { SettingValue } from "../settings.ts";
import type { DnsConfig, HttpConfig, LimitsConfig, TelemetryConfig, UiConfig } from "../config.ts";
import {
  durationMs,
  nonEmpty,
  limit,
  rate,
  readCidrs,
  readDurationMs,
  type BuildContext,
} from "../readers.ts";

/** Returns `undefined` for an unset timeout, or one of 0 or less. */
function httpTimeoutMs(
  context: BuildContext,
  path: KeyPath<"duration">,
  minSeconds: number,
): number | undefined {
  const ms = limit(durationMs(context, path));
  if (ms === undefined || ms >= minSeconds * 1_000) return ms;
  context.problems.warn(`${path} is below its minimum: using ${minSeconds}s`);
  return minSeconds * 1_000;
}

export function buildHttp(context: BuildContext): HttpConfig {
  const { settings, problems } = context;
  const skipsKeyValidation = settings.bool("disable_kv_key_validation");
  return {
    blockEndpoints: settings.strings("http_config.block_endpoints"),
    allowWriteFrom: readCidrs(
      problems,
      settings.strings("http_config.allow_write_http_from"),
      "allow_write_http_from",
    ),
    responseHeaders: settings.map("http_config.response_headers"),
    useCache: settings.bool("http_config.use_cache") ?? true,
    offersHttp2: settings.bool("http_config.enable_http2") ?? true,
    headerBytesMax: limit(settings.number("http_config.max_header_bytes")),
    bodyBytesMax: limit(settings.number("http_config.max_body_bytes")) ?? Number.MAX_SAFE_INTEGER,
    rejectsKeyTraversal:
      skipsKeyValidation === false ||
      (settings.bool("http_config.reject_kv_path_traversal") ?? skipsKeyValidation !== true),
    rejectsPaddedKeys: skipsKeyValidation === false,
    timeouts: {
      readMs: httpTimeoutMs(context, "http_config.read_timeout", 1),
      readHeaderMs: httpTimeoutMs(context, "http_config.read_header_timeout", 1),
      writeMs: httpTimeoutMs(context, "http_config.write_timeout", 1),
      idleMs: httpTimeoutMs(context, "http_config.idle_timeout", 10),
    },
    unprintableCharFilter: settings.bool("disable_http_unprintable_char_filter") !== true,
  };
}

export function buildLimits(context: BuildContext): LimitsConfig {
  const { settings, problems } = context;
  const mode = nonEmpty(settings.text("limits.request_limits.mode")) ?? "disabled";
  const isMode = mode === "disabled" || mode === "permissive" || mode === "enforcing";
  if (!isMode) problems.add(`limits.request_limits.mode: invalid mode: ${JSON.stringify(mode)}`);

  const txnMaxOps = settings.number("limits.txn_max_ops") ?? defaultTxnOpsMax;
  if (txnMaxOps < 1 || txnMaxOps > txnOpsCeiling) {
    problems.add(`limits.txn_max_ops must be between 1 and ${txnOpsCeiling}, but is ${txnMaxOps}`);
  }

  return {
    httpMaxConnsPerClient: limit(settings.number("limits.http_max_conns_per_client")),
    httpRatePerClient: rate(settings.number("limits.http_max_rate_per_client")),
    httpRatePerToken: rate(settings.number("limits.http_max_rate_per_token")),
    dnsRatePerClient: rate(settings.number("limits.dns_max_rate_per_client")),
    balancesXds:
      settings.bool("performance.enable_xds_load_balancing") ??
      settings.bool("enable_xds_load_balancing") ??
      true,
    grpcMaxConnsPerClient: limit(settings.number("limits.grpc_max_conns_per_client")),
    httpsHandshakeTimeoutMs: durationMs(context, "limits.https_handshake_timeout"),
    kvMaxValueSize: settings.number("limits.kv_max_value_size") ?? 0,
    txnMaxOps,
    txnMaxReqLen: settings.number("limits.txn_max_req_len") ?? 0,
    rpcClientTimeoutMs: durationMs(context, "limits.rpc_client_timeout"),
    rpcHandshakeTimeoutMs: durationMs(context, "limits.rpc_handshake_timeout"),
    rpcHoldTimeoutMs: durationMs(context, "performance.rpc_hold_timeout"),
    rpcMaxBurst: settings.number("limits.rpc_max_burst") ?? 0,
    rpcMaxConnsPerClient: limit(settings.number("limits.rpc_max_conns_per_client")),
    rpcRate: rate(settings.number("limits.rpc_rate")),
    requestLimitsMode: isMode ? mode : "disabled",
    requestReadRate: rate(settings.number("limits.request_limits.read_rate")),
    requestWriteRate: rate(settings.number("limits.request_limits.write_rate")),
  };
}

function readRecursors({ settings, problems, network }: BuildContext): readonly string[] {
  const recursors = settings.strings("recursors").flatMap((text) => {
    try {
      return expandAddressTemplate(text, network).split(/\s+/u);
    } catch (error) {
      if (!(error instanceof AddressTemplateError)) throw error;
      problems.stop(`Invalid DNS recursor template ${quoteGo(text)}: ${error.message}`);
      return [];
    }
  });
  for (const address of recursors) {
    if (address.startsWith("unix://")) problems.stop(`DNS Recursors cannot be unix sockets: ${address}`);
    if (["0.0.0.0", "::", "[::]"].includes(address)) {
      problems.stop("DNS recursor address cannot be 0.0.0.0, :: or [::]");
    }
  }
  return [...new Set(recursors)].filter((address) => address !== "");
}

function countAt(
  context: BuildContext,
  path: "dns_config.udp_answer_limit" | "dns_config.a_record_limit",
): number {
  const count = context.settings.number(path) ?? 0;
  if (count < 0) {
    context.problems.stop(`${path} cannot be ${count}. Must be greater than or equal to zero`);
  }
  return count;
}

function readStrategy({ settings, problems }: BuildContext): DnsConfig["recursorStrategy"] {
  const strategy = settings.text("dns_config.recursor_strategy") ?? "";
  if (strategy === "random") return "random";
  if (strategy !== "" && strategy !== "sequential") {
    problems.add(`dns_config.recursor_strategy: invalid strategy: ${JSON.stringify(strategy)}`);
  }
  return "sequential";
}

export function buildDns(context: BuildContext): DnsConfig {
  const { settings, problems } = context;
  const ttls = Object.entries(settings.map("dns_config.service_ttl")).map(([service, text]) => {
    const name = `dns_config.service_ttl[${JSON.stringify(service)}]`;
    return [service, readDurationMs(problems, text, name)] as const;
  });
  const domain = settings.text("domain") ?? "";

  return {
    domain: domain.endsWith(".") ? domain : `${domain}.`,
    altDomain: nonEmpty(settings.text("alt_domain")),
    recursors: readRecursors(context),
    recursorStrategy: readStrategy(context),
    recursorTimeoutMs: durationMs(context, "dns_config.recursor_timeout"),
    allowStale: settings.bool("dns_config.allow_stale") ?? false,
    maxStaleMs: durationMs(context, "dns_config.max_stale"),
    nodeTtlMs: durationMs(context, "dns_config.node_ttl"),
    serviceTtlMs: Object.fromEntries(ttls),
    onlyPassing: settings.bool("dns_config.only_passing") ?? false,
    enableTruncate: settings.bool("dns_config.enable_truncate") ?? false,
    compression: settings.bool("dns_config.disable_compression") !== true,
    udpAnswerLimit: countAt(context, "dns_config.udp_answer_limit"),
    aRecordLimit: limit(countAt(context, "dns_config.a_record_limit")),
    preferNamespace: settings.bool("dns_config.prefer_namespace") ?? false,
    nodeMetaTxt: settings.bool("dns_config.enable_additional_node_meta_txt") ?? true,
    useCache: settings.bool("dns_config.use_cache") ?? false,
    cacheMaxAgeMs: limit(durationMs(context, "dns_config.cache_max_age")),
    soa: {
      refresh: settings.number("dns_config.soa.refresh") ?? 3600,
      retry: settings.number("dns_config.soa.retry") ?? 600,
      expire: settings.number("dns_config.soa.expire") ?? 86_400,
      minTtl: settings.number("dns_config.soa.min_ttl") ?? 0,
    },
  };
}

export function buildTelemetry(context: BuildContext): TelemetryConfig {
  const { settings, problems } = context;
  const allowed: string[] = [];
  const blocked: string[] = [];
  const prefix = settings.text("telemetry.metrics_prefix") ?? "";

  for (const rule of settings.strings("telemetry.prefix_filter")) {
    if (rule === "") problems.warn("Cannot have empty filter rule in prefix_filter");
    else if (rule.startsWith("+")) allowed.push(rule.slice(1));
    else if (rule.startsWith("-")) blocked.push(rule.slice(1));
    else problems.warn(`Filter rule must begin with either '+' or '-': ${JSON.stringify(rule)}`);
  }

  // Consul blocks this metric unless it is explicitly allowed.
  const quiet = `${prefix}.rpc.server.call`;
  if (!allowed.includes(quiet) && !blocked.includes(quiet)) blocked.push(quiet);

  return {
    metricsPrefix: prefix,
    disableHostname: settings.bool("telemetry.disable_hostname") ?? false,
    certificate: {
      isEnabled: settings.bool("telemetry.certificate.enabled") ?? true,
      warningDays: settings.number("telemetry.certificate.warning_threshold_days"),
      criticalDays: settings.number("telemetry.certificate.critical_threshold_days"),
    },
    enableHostMetrics: settings.bool("telemetry.enable_host_metrics") ?? false,
    filterDefault: settings.bool("telemetry.filter_default") ?? true,
    allowedPrefixes: allowed,
    blockedPrefixes: blocked,
    prometheusRetentionMs: limit(durationMs(context, "telemetry.prometheus_retention_time")),
    slowRequestMs: durationMs(context, "telemetry.slow_request_threshold"),
    statsdAddr: nonEmpty(settings.text("telemetry.statsd_address")),
    statsiteAddr: nonEmpty(settings.text("telemetry.statsite_address")),
    dogstatsdAddr: nonEmpty(settings.text("telemetry.dogstatsd_addr")),
    dogstatsdTags: settings.strings("telemetry.dogstatsd_tags"),
    retryFailedConnection: settings.bool("telemetry.retry_failed_connection") ?? true,
  };
}

/** Normalizes the path to one slash at each end. "" becomes "/ui/", and "/" stays the root. */
function contentPath(text: string): string {
  const name = text.replace(/^\/+|\/+$/gu, "");
  if (name === "") return text === "" ? "/ui/" : "/";
  return `/${name}/`;
}

/** Returns an optional string value, or "". */
function textOf(value: SettingValue | undefined): string {
  return typeof value === "string" ? value : "";
}

/** Returns a URL's path without trailing slashes, or "" for an invalid URL (reported elsewhere). */
function pathOf(url: string | undefined): string {
  return url !== undefined && URL.canParse(url) ? new URL(url).pathname.replace(/\/+$/u, "") : "";
}

/** Builds the UI configuration. Deprecated top-level keys are fallbacks for `ui_config`. */
export function buildUi({ settings, problems }: BuildContext): UiConfig {
  const old = (key: "ui" | "ui_dir" | "ui_content_path", today: string): void => {
    if (settings.at(key) === undefined) return;
    problems.warn(`The '${key}' field is deprecated. Use the 'ui_config.${today}' field instead.`);
  };
  old("ui", "enabled");
  old("ui_dir", "dir");
  old("ui_content_path", "content_path");

  const proxyPaths = settings.strings("ui_config.metrics_proxy.path_allowlist");
  const provider = nonEmpty(settings.text("ui_config.metrics_provider"));
  const baseUrl = nonEmpty(settings.text("ui_config.metrics_proxy.base_url"));
  const labelText = nonEmpty(settings.text("ui_config.label.text"));
  const labelColor = nonEmpty(settings.text("ui_config.label.color")) ?? "gray";
  const prometheusPaths = ["/api/v1/query", "/api/v1/query_range"].map((path) => pathOf(baseUrl) + path);

  return {
    enabled: settings.bool("ui_config.enabled") ?? settings.bool("ui") ?? false,
    dir: nonEmpty(settings.text("ui_config.dir") ?? settings.text("ui_dir")),
    contentPath: contentPath(
      settings.text("ui_config.content_path") ?? settings.text("ui_content_path") ?? "",
    ),
    metricsProvider: provider,
    metricsProviderFiles: settings.strings("ui_config.metrics_provider_files"),
    metricsProviderOptionsJson: nonEmpty(settings.text("ui_config.metrics_provider_options_json")),
    metricsProxyBaseUrl: baseUrl,
    metricsProxyHeaders: settings.objects("ui_config.metrics_proxy.add_headers").map((header) => ({
      name: textOf(header["name"]),
      value: textOf(header["value"]),
    })),
    metricsProxyPathAllowlist:
      provider === "prometheus" && proxyPaths.length === 0 ? prometheusPaths : proxyPaths,
    dashboardUrlTemplates: settings.map("ui_config.dashboard_url_templates"),
    label: labelText === undefined ? undefined : { text: labelText, color: labelColor },
  };
}

/** Warns about invalid IP SANs. They are skipped, as in Consul. */
export function warnBadIps({ settings, problems }: BuildContext): void {
  for (const text of settings.strings("auto_encrypt.ip_san")) {
    if (parseIp(text) === undefined) {
      problems.warn(`Cannot parse ip ${JSON.stringify(text)} from AutoEncrypt.IPSAN`);
    }
  }
  for (const text of settings.strings("auto_config.ip_sans")) {
    if (parseIp(text) === undefined) {
      problems.warn(`Cannot parse ip ${JSON.stringify(text)} from auto_config.ip_sans`);
    }
  }
}
