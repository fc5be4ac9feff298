/** Normalizes and validates `jwt-provider`. Source: Consul's config_entry_jwt_provider.go. */
import { isBase64 } from "../../../../lib/bytes/base64.ts";
import { quoteGo } from "../../../../lib/go/quote.ts";
import type { JSONWebKeySet, JWTLocation, JWTProvider, RemoteJWKS } from "../jwt-provider.ts";
import { asMultiError, first, metaProblems, type Problems } from "./problems.ts";

const defaultClockSkewSeconds = 30;

export function normalizeJwtProvider(entry: JWTProvider): JWTProvider {
  return { ...entry, ClockSkewSeconds: entry.ClockSkewSeconds || defaultClockSkewSeconds };
}

export function* providerProblems(entry: JWTProvider): Problems {
  if (entry.Name === "") yield "Name is required";
  yield* asMultiError(metaProblems(entry.Meta));
  if (entry.JSONWebKeySet === null) yield "JSONWebKeySet is required";
  else yield* keySetProblems(entry.JSONWebKeySet);
  yield* asMultiError((entry.Locations ?? []).flatMap((one) => [...first(locationProblems(one))]));
  if (entry.Forwarding?.HeaderName === "") yield "Header name required for forwarding config";
}

const countOf = (values: readonly unknown[]): number =>
  values.filter((value) => value !== null && value !== "").length;

function* keySetProblems({ Local: local, Remote: remote }: JSONWebKeySet): Problems {
  if (countOf([local, remote]) !== 1) yield "must specify exactly one of Local or Remote JSON Web key set";
  if (remote !== null) yield* remoteProblems(remote);
  if (local === null) return;
  if (countOf([local.JWKS, local.Filename]) !== 1) {
    yield "must specify exactly one of String or filename for local keyset";
  }
  if (!isBase64(local.JWKS)) yield "JWKS must be valid base64 encoded string";
}

const discoveryTypes: readonly string[] = ["", "STRICT_DNS", "STATIC", "LOGICAL_DNS", "EDS", "ORIGINAL_DST"];

function* remoteProblems({ URI, RetryPolicy, JWKSCluster: cluster }: RemoteJWKS): Problems {
  if (URI === "") yield "Remote JWKS URI is required";
  if (!URL.canParse(URI) && !URI.startsWith("/")) {
    yield `Remote JWKS URI is invalid: parse ${quoteGo(URI)}: invalid URI for request, uri: ${URI}`;
  }
  const backoff = RetryPolicy?.RetryPolicyBackOff ?? null;
  if (backoff !== null && backoff.MaxInterval !== 0 && backoff.BaseInterval > backoff.MaxInterval) {
    yield "retry policy backoff's MaxInterval should be greater or equal to BaseInterval";
  }
  if (cluster === null) return;
  if (!discoveryTypes.includes(cluster.DiscoveryType)) {
    yield `unsupported jwks cluster discovery type: ${quoteGo(cluster.DiscoveryType)}`;
  }
  const trust = cluster.TLSCertificates;
  if (trust === null) return;
  const start = "must specify exactly one of:";
  if (countOf([trust.CaCertificateProviderInstance, trust.TrustedCA]) !== 1) {
    yield `${start} CaCertificateProviderInstance or TrustedCA for JKWS' TLSCertificates`;
  }
  const ca = trust.TrustedCA;
  if (ca !== null && countOf([ca.Filename, ca.EnvironmentVariable, ca.InlineString, ca.InlineBytes]) !== 1) {
    yield `${start} Filename, EnvironmentVariable, InlineString or InlineBytes for JWKS' TrustedCA`;
  }
}

function* locationProblems({ Header, QueryParam, Cookie }: JWTLocation): Problems {
  if (countOf([Header, QueryParam, Cookie]) !== 1) {
    yield "must set exactly one of: JWT location header, query param or cookie";
  }
  if (Header?.Name === "") yield "JWT location header name must be specified";
  if (Cookie?.Name === "") yield "JWT location cookie name must be specified";
  if (QueryParam?.Name === "") yield "JWT location query param name must be specified";
}
