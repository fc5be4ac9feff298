/**
 * Normalizes and validates `service-defaults`, `proxy-defaults` and `mesh`. Source: Consul's structs/config_entry.go.
 */
import { quoteGo } from "../../../../lib/go/quote.ts";
import { parseIp } from "../../../../lib/ip.ts";
import { curveProblems } from "../../../../lib/tls/tls-curves.ts";
import type {
  Mesh,
  MeshDirectionalTLSConfig,
  ProxyDefaults,
  RequestNormalization,
  ServiceDefaults,
  UpstreamConfig,
} from "../defaults.ts";
import { extensionProblems } from "./extension-rules.ts";
import { asMultiError, first, metaProblems, type Problems } from "./problems.ts";
import { headerSizeProblems, rateLimitProblems } from "./request-limit-rules.ts";
import { tryParseJson } from "../../../../lib/text/json-path.ts";

export const globalName = "global";

function normalUpstream(upstream: UpstreamConfig): UpstreamConfig {
  return {
    ...upstream,
    Protocol: upstream.Protocol.toLowerCase(),
    ConnectTimeoutMs: Math.max(0, upstream.ConnectTimeoutMs),
  };
}

export function normalizeServiceDefaults(entry: ServiceDefaults): ServiceDefaults {
  const upstreams = entry.UpstreamConfig;
  return {
    ...entry,
    Protocol: entry.Protocol.toLowerCase(),
    UpstreamConfig: upstreams && {
      Overrides: upstreams.Overrides && upstreams.Overrides.map(normalUpstream),
      Defaults: upstreams.Defaults && normalUpstream(upstreams.Defaults),
    },
  };
}

export function* serviceDefaultsProblems(entry: ServiceDefaults): Problems {
  if (entry.Name === "") yield "Name is required";
  if (entry.Name === "*") yield "service-defaults name must be the name of a service, and not a wildcard";
  if (entry.UpstreamConfig === null || entry.Destination === null) yield* mutualTlsProblems(entry);
  yield* asMultiError(listedProblems(entry));
}

function* listedProblems(entry: ServiceDefaults): Problems {
  yield* metaProblems(entry.Meta);
  yield* balanceProblems("inbound", entry.BalanceInboundConnections);
  yield* rateLimitProblems(entry.RateLimits);
  yield* headerSizeProblems(entry.MaxRequestHeadersKB);
  const { UpstreamConfig: upstreams, Destination: destination } = entry;
  if (upstreams !== null && destination !== null) {
    yield "UpstreamConfig and Destination are mutually exclusive for service defaults";
    return;
  }
  for (const one of upstreams?.Overrides ?? []) {
    const who = one.Name === "" ? ":" : `${one.Name}:${one.Peer}`;
    yield* first(upstreamProblems(one, true), `error in upstream override for ${who}: `);
  }
  if (upstreams?.Defaults) {
    yield* first(upstreamProblems(upstreams.Defaults, false), "error in upstream defaults: ");
  }
  if (destination !== null) yield* destinationProblems(destination);
  yield* extensionProblems(entry.EnvoyExtensions);
}

function* upstreamProblems(upstream: UpstreamConfig, isNamed: boolean): Problems {
  if (isNamed && upstream.Name === "") yield "Name is required";
  if (isNamed && upstream.Name === "*") yield "Wildcard name is not supported";
  if (!isNamed && upstream.Name !== "") yield "Name must be empty";
  yield* asMultiError(upstreamLimitProblems(upstream));
}

function* upstreamLimitProblems(upstream: UpstreamConfig): Problems {
  const { PassiveHealthCheck: check, Limits: limits } = upstream;
  if (check !== null) yield* first(passiveCheckProblems(check));
  if (limits !== null) yield* first(limitProblems(limits));
  yield* balanceProblems("outbound", upstream.BalanceOutboundConnections);
}

export function* passiveCheckProblems(check: NonNullable<UpstreamConfig["PassiveHealthCheck"]>): Problems {
  const isShare = (value: number | null): boolean => value === null || value <= 100;
  const start = "passive health check";
  if (check.Interval < 0) yield `${start} interval cannot be negative`;
  if (!isShare(check.EnforcingConsecutive5xx)) {
    yield `${start} enforcing_consecutive_5xx must be a percentage between 0 and 100`;
  }
  if (!isShare(check.EnforcingConsecutiveGatewayFailure)) {
    yield `${start} enforcing_consecutive_gateway_failure must be a percentage between 0 and 100`;
  }
  if (!isShare(check.MaxEjectionPercent)) {
    yield `${start} max_ejection_percent must be a percentage between 0 and 100`;
  }
  if ((check.BaseEjectionTime ?? 0) < 0) yield `${start} base_ejection_time cannot be negative`;
}

export function* limitProblems(limits: NonNullable<UpstreamConfig["Limits"]>): Problems {
  if ((limits.MaxConnections ?? 0) < 0) yield "max connections cannot be negative";
  if ((limits.MaxPendingRequests ?? 0) < 0) yield "max pending requests cannot be negative";
  if ((limits.MaxConcurrentRequests ?? 0) < 0) yield "max concurrent requests cannot be negative";
  if (limits.PassiveHealthCheck !== null) yield* passiveCheckProblems(limits.PassiveHealthCheck);
}

function* balanceProblems(direction: "inbound" | "outbound", value: string): Problems {
  if (value !== "" && value !== "exact_balance") {
    yield `invalid value for balance_${direction}_connections: ${value}`;
  }
}

function* destinationProblems(destination: NonNullable<ServiceDefaults["Destination"]>): Problems {
  const addresses = destination.Addresses ?? [];
  if (addresses.length === 0) yield "Destination must contain at least one valid address";
  const seen = new Set<string>();
  for (const address of addresses) {
    if (seen.has(address)) yield `Duplicate address '${address}' is not allowed`;
    else if (parseIp(address) === undefined && !isHostName(address)) {
      yield `Destination address '${address}' is invalid Could not validate address ${address} as an IP or Hostname`;
    }
    seen.add(address);
  }
  const { Port: port } = destination;
  if (port < 1 || port > 65_535) yield `Invalid Port number ${port}`;
}

/** Checks the DNS limits: 63 bytes per label, 255 in total. */
export function isHostName(text: string): boolean {
  const labels = text.replace(/\.$/u, "").split(".");
  const fits = labels.every((label) => label !== "" && Buffer.byteLength(label) <= 63);
  return fits && Buffer.byteLength(text) <= 254 && !text.includes("*");
}

function* mutualTlsProblems({ MutualTLSMode: mode }: { readonly MutualTLSMode: string }): Problems {
  if (!["", "strict", "permissive"].includes(mode)) {
    yield `Invalid MutualTLSMode ${quoteGo(mode)}. Must be one of "", "strict", or "permissive".`;
  }
}

export function normalizeProxyDefaults(entry: ProxyDefaults): ProxyDefaults {
  const protocol = entry.Config?.["protocol"];
  return { ...entry, Name: entry.Name || globalName, Protocol: typeof protocol === "string" ? protocol : "" };
}

export function* proxyDefaultsNameProblems({ Name: name }: ProxyDefaults): Problems {
  if (name !== globalName) yield `invalid name (${quoteGo(name)}), only "global" is supported`;
}

/** Longest directory path that leaves room for a socket name on every OS. */
const socketFolderLengthMax = 70;

export function* proxyDefaultsProblems(entry: ProxyDefaults): Problems {
  yield* accessLogProblems(entry.AccessLogs);
  yield* asMultiError(metaProblems(entry.Meta));
  const name = "envoy_hcp_metrics_bind_socket_dir";
  const folder = entry.Config?.[name];
  if (typeof folder === "string" && Buffer.byteLength(folder) > socketFolderLengthMax) {
    yield `Config: ${name} length ${Buffer.byteLength(folder)} exceeds max ${socketFolderLengthMax}`;
  }
  yield* asMultiError(extensionProblems(entry.EnvoyExtensions));
  if (!["", "sequential", "order-by-locality"].includes(entry.FailoverPolicy?.Mode ?? "")) {
    yield "Failover-policy mode must be one of '', 'sequential', or 'order-by-locality'";
  }
  if ((entry.PrioritizeByLocality?.Mode ?? "") !== "") yield localityRefusal;
  yield* mutualTlsProblems(entry);
}

export const localityRefusal = "Prioritize-by-locality requires Consul Enterprise ";

function* accessLogProblems(logs: ProxyDefaults["AccessLogs"]): Problems {
  const isFile = logs.Type === "file";
  if (isFile && logs.Path === "") yield "path must be specified when using file type access logs";
  if (!["", "file", "stderr", "stdout"].includes(logs.Type)) yield `invalid access log type: ${logs.Type}`;
  if (logs.JSONFormat !== "" && logs.TextFormat !== "") {
    yield "cannot specify both access log JSONFormat and TextFormat";
  }
  if (!isFile && logs.Path !== "") yield "path is only valid for file type access logs";
  if (logs.JSONFormat !== "" && tryParseJson(logs.JSONFormat) === undefined) {
    yield "invalid access log json for JSON format";
  }
}

/** Oldest first, after `TLS_AUTO`, which leaves the choice to Envoy. */
const tlsVersions = ["TLS_AUTO", "TLSv1_0", "TLSv1_1", "TLSv1_2", "TLSv1_3"];

/** TLS 1.2 cipher suites that Envoy supports. */
const cipherSuites: ReadonlySet<string> = new Set([
  ...["ECDHE_ECDSA", "ECDHE_RSA", "RSA"].flatMap((exchange) =>
    ["AES_128_GCM_SHA256", "AES_128_CBC_SHA", "AES_256_GCM_SHA384", "AES_256_CBC_SHA"].map(
      (cipher) => `TLS_${exchange}_WITH_${cipher}`,
    ),
  ),
  "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
  "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
]);

export function* meshProblems(entry: Mesh): Problems {
  yield* asMultiError(metaProblems(entry.Meta));
  const { Incoming: incoming = null, Outgoing: outgoing = null } = entry.TLS ?? {};
  if (incoming !== null) yield* first(tlsProblems(incoming), "error in incoming TLS configuration: ");
  if (outgoing !== null) yield* first(tlsProblems(outgoing), "error in outgoing TLS configuration: ");
  const normalization = entry.HTTP?.Incoming?.RequestNormalization ?? null;
  if (normalization !== null) {
    yield* first(normalizationProblems(normalization), "error in incoming HTTP configuration: ");
  }
}

/** The values of Envoy's enums. */
const normalizationActions = {
  PathWithEscapedSlashesAction: [
    "IMPLEMENTATION_SPECIFIC_DEFAULT",
    "KEEP_UNCHANGED",
    "REJECT_REQUEST",
    "UNESCAPE_AND_REDIRECT",
    "UNESCAPE_AND_FORWARD",
  ],
  HeadersWithUnderscoresAction: ["ALLOW", "REJECT_REQUEST", "DROP_HEADER"],
};

function* normalizationProblems(settings: RequestNormalization): Problems {
  for (const name of ["PathWithEscapedSlashesAction", "HeadersWithUnderscoresAction"] as const) {
    const known = normalizationActions[name];
    if (settings[name] !== "" && !known.includes(settings[name])) {
      yield `no matching ${name} found for ${settings[name]}, please specify one of [${known.join(", ")}]`;
    }
  }
}

export function* tlsProblems(tls: MeshDirectionalTLSConfig): Problems {
  const { TLSMinVersion: min, TLSMaxVersion: max } = tls;
  for (const version of [min, max]) {
    if (version !== "" && !tlsVersions.includes(version)) {
      yield `no matching TLS version found for ${version}, please specify one of [${tlsVersions.join(", ")}]`;
    }
  }
  const [low, high] = [tlsVersions.indexOf(min), tlsVersions.indexOf(max)];
  if (low > 0 && high > 0 && high < low) {
    yield `configuring max version ${max} less than the configured min version ${min} is invalid`;
  }
  const suites = tls.CipherSuites ?? [];
  if (suites.length > 0 && min === "TLSv1_3") {
    const where = "connections negotiated with TLS 1.2 or earlier";
    yield `configuring CipherSuites is only applicable to ${where}, TLSMinVersion is set to ${min}`;
  }
  const unknown = suites.filter((suite) => !cipherSuites.has(suite));
  if (unknown.length > 0) yield `no matching Envoy TLS cipher suite found for ${unknown.join(",")}`;
  yield* curveProblems(tls.ECDHCurves ?? [], min);
}
