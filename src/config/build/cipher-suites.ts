/** Cipher suite names, including those of Consul 1.7 to 1.11. Source: tlsutil/config.go and types/tls.go. */

/** Suites with forward secrecy and authenticated encryption. */
const aeadSuites: readonly string[] = [
  "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
  "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
  "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
  "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
  "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
  "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
];

const supportedSuites: ReadonlySet<string> = new Set([
  ...aeadSuites,
  "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
  "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
  "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
  "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA",
]);

/** Consul 1.7's names of suites that now end in `_SHA256`. */
const renamedSuites: ReadonlySet<string> = new Set([
  "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305",
  "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305",
]);

const removedSuites: ReadonlySet<string> = new Set([
  "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
  "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
  "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
  "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256",
  "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
  "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
  "TLS_RSA_WITH_AES_128_CBC_SHA",
  "TLS_RSA_WITH_AES_128_CBC_SHA256",
  "TLS_RSA_WITH_AES_128_GCM_SHA256",
  "TLS_RSA_WITH_AES_256_CBC_SHA",
  "TLS_RSA_WITH_AES_256_GCM_SHA384",
  "TLS_RSA_WITH_RC4_128_SHA",
]);

/** A configured list of suites, resolved to supported names. */
export interface CipherSuiteList {
  /** Never empty, because an empty list would allow every default suite. */
  readonly suites: readonly string[];
  readonly unknown: readonly string[];
  readonly warnings: readonly string[];
}

/** Parses a non-empty, comma-separated list. */
export function parseCipherSuites(text: string): CipherSuiteList {
  const given = text.split(",");
  const names = given.map((name) => (renamedSuites.has(name) ? `${name}_SHA256` : name));
  const kept = names.filter((name) => supportedSuites.has(name));
  const removed = names.filter((name) => removedSuites.has(name));
  const unknown = names.filter((name) => !supportedSuites.has(name) && !removedSuites.has(name));
  const warnings = given
    .filter((name) => renamedSuites.has(name))
    .map((name) => `${name} is now named ${name}_SHA256`);
  if (removed.length > 0) {
    const rest =
      kept.length > 0
        ? "The other listed suites apply"
        : "No listed suite remains, so only the ECDHE suites with AES-GCM or ChaCha20-Poly1305 apply";
    warnings.push(`removed cipher suites are never negotiated: ${removed.join(",")}. ${rest}`);
  }
  return { suites: kept.length > 0 ? kept : aeadSuites, unknown, warnings };
}
