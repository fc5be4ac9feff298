/** Normalizes and validates API gateways and their certificate files. Source: Consul's config_entry_gateways.go. */
import { quoteGo } from "../../../../lib/go/quote.ts";
import {
  certificateKinds,
  type APIGateway,
  type APIGatewayListener,
  type FileSystemCertificate,
} from "../api-gateway.ts";
import type { GatewayTLSSDSConfig } from "../gateways.ts";
import { tlsProblems } from "./defaults-rules.ts";
import {
  enterpriseText,
  gatewayRateProblems,
  jwtProblems,
  targetLimitProblems,
} from "./gateway-policy-rules.ts";
import { httpLike } from "./gateway-rules.ts";
import { asMultiError, first, metaProblems, type Problems } from "./problems.ts";
import { headerSizeProblems } from "./request-limit-rules.ts";

export function normalizeApiGateway(entry: APIGateway): APIGateway {
  const normal = (listener: APIGatewayListener): APIGatewayListener => {
    const { Certificates } = listener.TLS;
    const named =
      Certificates && Certificates.map((one) => ({ ...one, Kind: one.Kind || "inline-certificate" }));
    return {
      ...listener,
      Protocol: listener.Protocol.toLowerCase(),
      TLS: { ...listener.TLS, Certificates: named },
    };
  };
  return { ...entry, Listeners: entry.Listeners && entry.Listeners.map(normal) };
}

const listenerName = /^[a-z0-9](?:[-a-z0-9]*[a-z0-9])?(?:\.[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)*$/u;

export function* gatewayProblems(entry: APIGateway): Problems {
  yield* asMultiError(metaProblems(entry.Meta));
  const listeners = entry.Listeners ?? [];
  if (listeners.length === 0) yield "api gateway must have at least one listener";

  const names = new Set<string>();
  for (const { Name: name } of listeners) {
    if (!listenerName.test(name)) {
      const rule = "must be at least 1 character and contain only letters, numbers, or dashes";
      yield `listener name ${quoteGo(name)} is invalid, ${rule}`;
    }
    if (names.has(name)) yield `found multiple listeners with the name ${quoteGo(name)}`;
    names.add(name);
  }

  const byPort = new Map<number, APIGatewayListener>();
  for (const listener of listeners) {
    const other = byPort.get(listener.Port) ?? listener;
    if (portSettingsOf(other) !== portSettingsOf(listener)) {
      yield `listeners ${quoteGo(other.Name)} and ${quoteGo(listener.Name)} cannot be merged`;
    }
    byPort.set(listener.Port, listener);
  }

  for (const listener of listeners) yield* listenerProblems(listener);
  if (entry.ExtAuthz !== null) yield enterpriseText("ExtAuthz");
  yield* tlsProblems(entry.TLS);
  yield* sdsProblems(entry.TLS.SDS);
  yield* targetLimitProblems(entry.Defaults, "Defaults");
  for (const listener of listeners) {
    yield* first(policyProblems(listener), `listener ${quoteGo(listener.Name)}: `);
    yield* first(listenerTlsProblems(listener, entry), `listener ${quoteGo(listener.Name)}: `);
  }
}

/** The fields that apply only to HTTP requests. */
const requestSettings = ["Override", "Default", "MaxRequestHeadersKB", "RateLimits"] as const;

/** Returns the settings that listeners on one port must share, since they become one Envoy listener. */
function portSettingsOf(listener: APIGatewayListener): string {
  const { Hostname, Protocol, TLS } = listener;
  return JSON.stringify([Hostname, Protocol, TLS.SDS, ...requestSettings.map((name) => listener[name])]);
}

function* policyProblems(listener: APIGatewayListener): Problems {
  for (const name of listener.Protocol === "tcp" ? requestSettings : []) {
    if (!isUnset(listener[name])) yield `${name} is not supported when using TCP`;
  }
  yield* jwtProblems(listener.Override?.JWT, "Override.JWT");
  yield* jwtProblems(listener.Default?.JWT, "Default.JWT");
  yield* headerSizeProblems(listener.MaxRequestHeadersKB);
  yield* gatewayRateProblems(listener.RateLimits, "RateLimits");
}

/** Controllers send empty blocks, such as `{"JWT":{}}`, for settings that the operator left out. */
function isUnset(value: unknown): boolean {
  return typeof value === "object" && value !== null
    ? Object.values(value).every(isUnset)
    : value === null || value === 0;
}

function* listenerTlsProblems({ TLS: listenerTls }: APIGatewayListener, { TLS: all }: APIGateway): Problems {
  yield* sdsProblems(listenerTls.SDS);
  if ((listenerTls.SDS?.CertResource ?? "") !== "" && (listenerTls.Certificates ?? []).length > 0) {
    yield "TLS.SDS and TLS.Certificates are mutually exclusive";
  }
  // Inherited cipher suites are no conflict: they have no effect with TLS 1.3.
  yield* tlsProblems({
    TLSMinVersion: listenerTls.MinVersion || all.TLSMinVersion,
    TLSMaxVersion: listenerTls.MaxVersion || all.TLSMaxVersion,
    CipherSuites: listenerTls.CipherSuites,
  });
}

function* sdsProblems(sds: GatewayTLSSDSConfig | null): Problems {
  if (sds !== null && (sds.ClusterName === "") !== (sds.CertResource === "")) {
    yield "TLS.SDS requires both ClusterName and CertResource";
  }
}

export function* certificateFileProblems(entry: FileSystemCertificate): Problems {
  yield* asMultiError(metaProblems(entry.Meta));
  for (const name of ["Certificate", "PrivateKey"] as const) {
    if (entry[name] === "") yield `${name} is required: the path of a PEM file on the gateway's machine`;
    // Keeps a pasted private key out of the state and of Envoy's error messages.
    if (/[\n\0]|-----BEGIN/u.test(entry[name])) {
      yield `${name} must be a path; use an inline-certificate for PEM text`;
    }
  }
}

function* listenerProblems({
  Protocol: protocol,
  Hostname: host,
  Port: port,
  TLS,
}: APIGatewayListener): Problems {
  if (protocol !== "tcp" && !httpLike.includes(protocol)) {
    yield `unsupported listener protocol ${quoteGo(protocol)}, must be one of 'tcp', 'http', 'http2', or 'grpc'`;
  }
  if (protocol === "tcp" && host !== "") yield "hostname specification is not supported when using TCP";
  if (port <= 0 || port > 65_535) yield `listener port ${port} not in the range 1-65535`;
  if (host.replace(/^\*\./u, "").includes("*")) {
    yield `host ${quoteGo(host)} is not valid, a wildcard specifier is only allowed as the left-most label`;
  }
  for (const { Kind: kind, Name: name } of TLS.Certificates ?? []) {
    if (!certificateKinds.some((known) => known === kind)) {
      yield `unsupported certificate kind: ${quoteGo(kind)}, must be 'inline-certificate' or 'file-system-certificate'`;
    }
    if (name === "") yield "certificate reference must have a name";
  }
  const { MinVersion: TLSMinVersion, MaxVersion: TLSMaxVersion, CipherSuites } = TLS;
  yield* tlsProblems({ TLSMinVersion, TLSMaxVersion, CipherSuites });
}
