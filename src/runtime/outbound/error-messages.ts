/**
 * Formats network errors as Go does, because operators and scripts match on check output.
 *
 * The errors are the runtime's and have no struct, so their fields are read by hand.
 */
import { messageOf } from "../../lib/errors.ts";
import { lookupReason } from "../../lib/errors/network-error.ts";
import { explainRefusal } from "../../lib/tls/refusal-text.ts";

const reasons: Readonly<Record<string, string>> = {
  ECONNREFUSED: "connection refused",
  ConnectionRefused: "connection refused",
  EHOSTUNREACH: "no route to host",
  ENETUNREACH: "network is unreachable",
  ETIMEDOUT: "connection timed out",
};

const unknownAuthority = "tls: failed to verify certificate: x509: certificate signed by unknown authority";

/** The peer responded to the handshake with something other than TLS. */
export const notTlsMessage = "tls: first record does not look like a TLS handshake";

const tlsReasons: Readonly<Record<string, string>> = {
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: unknownAuthority,
  UNABLE_TO_GET_ISSUER_CERT: unknownAuthority,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: unknownAuthority,
  SELF_SIGNED_CERT_IN_CHAIN: unknownAuthority,
  DEPTH_ZERO_SELF_SIGNED_CERT: unknownAuthority,
  CERT_SIGNATURE_FAILURE: unknownAuthority,
  CERT_HAS_EXPIRED: "tls: failed to verify certificate: x509: certificate has expired or is not yet valid",
  CERT_NOT_YET_VALID: "tls: failed to verify certificate: x509: certificate has expired or is not yet valid",
  ERR_SSL_WRONG_VERSION_NUMBER: notTlsMessage,
  ERR_HTTP2_ERROR: "http2: frame too large",
};

/** Returns the error for a connection that the peer closed too early. */
export function eofError(message = "EOF"): Error {
  return Object.assign(new Error(message), { code: "EOF" });
}

function field(error: unknown, name: string): unknown {
  return typeof error === "object" && error !== null ? Reflect.get(error, name) : undefined;
}

function textField(error: unknown, name: string): string {
  const value = field(error, name);
  return typeof value === "string" ? value : "";
}

/** Formats a hostname mismatch as Go's x509 does. */
function hostnameMismatchMessage(error: unknown): string {
  const host = textField(error, "host");
  const names = textField(field(error, "cert"), "subjectaltname")
    .split(/,\s*/u)
    .map((name) => /^(?<kind>DNS|IP Address):(?<value>.*)$/u.exec(name)?.groups);
  const isIp = /^[\d.]+$|:/u.test(host);
  const valid = names.flatMap((name) => {
    if (name === undefined || (name["kind"] === "IP Address") !== isIp) return [];
    return [name["value"] ?? ""];
  });
  const prefix = "tls: failed to verify certificate: x509:";
  if (valid.length > 0) return `${prefix} certificate is valid for ${valid.join(", ")}, not ${host}`;
  return isIp
    ? `${prefix} cannot validate certificate for ${host} because it doesn't contain any IP SANs`
    : `${prefix} certificate is not valid for any names, but wanted to match ${host}`;
}

/** Formats a dial, TLS or connection error for `address`. */
export function networkErrorMessage(error: unknown, address: string): string {
  const code = textField(error, "code");
  const reason = reasons[code];
  if (reason !== undefined) return `dial tcp ${address}: connect: ${reason}`;
  const lookup = lookupReason(code);
  if (lookup !== undefined) return `dial tcp: lookup ${address.replace(/:[^:]*$/u, "")}: ${lookup}`;
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") return hostnameMismatchMessage(error);
  const message = messageOf(error);
  if (code === "ECONNRESET") return /hang up|closed/iu.test(message) ? "EOF" : "connection reset by peer";
  // Codes of the runtime's parser, which reads the responses of the Docker daemon.
  if (code.startsWith("HPE_")) {
    return "net/http: HTTP/1.x transport connection broken: malformed HTTP response";
  }
  return tlsReasons[code] ?? explainRefusal(message) ?? message;
}
