/** Matches host names against certificates, for RPC, checks and the CLI. */
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import { parseIp } from "../../lib/ip.ts";
import { constraintProblem } from "../../wire/x509/constrained-host.ts";
import { readConstraints } from "../../wire/x509/read-constraints.ts";
import { parsed } from "./key-pair.ts";
import { systemAuthorities } from "./system-authorities.ts";

const sansOnly = { subject: "never", partialWildcards: false } as const;
const validHost = /^\w[\w-]*(?:\.\w[\w-]*)+$/u;

/**
 * Matches the host against the SANs of a certificate in DER.
 *
 * `fallback` adds the common name of a certificate without DNS names, and the irregular names that Go or the runtime's
 * HTTPS client accepts. Such a match also needs `constraintProblem`. RPC must not use it.
 */
export function matchesHost(host: string, raw: Uint8Array, { fallback = false } = {}): boolean {
  const certificate = new X509Certificate(raw);
  if (fallback) {
    return checkServerIdentity(host, certificate.toLegacyObject()) === undefined || matchesAsGo(host, raw);
  }

  return (isIP(host) === 0 ? certificate.checkHost(host, sansOnly) : certificate.checkIP(host)) !== undefined;
}

/** Unlike the runtime, Go accepts `*.internal`, IPv4-mapped addresses, and any text that equals a DNS name. */
function matchesAsGo(host: string, raw: Uint8Array): boolean {
  const { dnsNames = [], ipAddresses = [] } = parsed(() => readConstraints(raw)) ?? {};
  const address = parseIp(host);
  if (address !== undefined) return ipAddresses.some((one) => sameBytes(one, address));

  const name = host.replaceAll(/[A-Z]/gu, (letter) => letter.toLowerCase());
  const patterns = validHost.test(name) ? [name, name.replace(/^[^.]+/u, "*")] : [name];
  return dnsNames.some((one) => patterns.includes(one.toLowerCase()));
}

/**
 * Implements `checkServerIdentity` for a service that may have any of `names`. A mismatch is reported for the first.
 * `ca` has the trust anchors of the handshake, or is `undefined` for the system's.
 */
export function serviceNameProblem(
  names: readonly string[],
  certificate: PeerCertificate,
  ca: readonly string[] | undefined,
): Error | undefined {
  const trust = { X509Certificate, authorities: () => ca ?? systemAuthorities(), nowMs: Date.now() };
  const [first = ""] = names;

  // The usual certificate matches at once, and is not parsed again at each probe.
  const problem = checkServerIdentity(first, certificate) ?? constraintProblem(first, certificate, trust);
  if (problem === undefined) return undefined;

  const isAccepted = (name: string): boolean =>
    matchesHost(name, certificate.raw, { fallback: true }) &&
    constraintProblem(name, certificate, trust) === undefined;
  return names.some(isAccepted) ? undefined : problem;
}

/** Drops the brackets and zone of an address, and the final dot of a name. Certificates and SNI have none. */
export function bareName(name: string): string {
  const address = name.replaceAll(/^\[|%.*$|\]$/gu, "");
  return isIP(address) === 0 ? name.replace(/\.$/u, "") : address;
}
