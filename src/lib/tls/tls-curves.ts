/** TLS key exchange groups, under the names that Consul, Envoy and BoringSSL share. */

/** Hybrid post-quantum key exchange; requires TLS 1.3. */
export const postQuantumCurve = "X25519MLKEM768";

const curves: readonly string[] = [postQuantumCurve, "X25519", "P-256", "P-384", "P-521"];

/** Validates a list of curves against the minimum TLS version, such as "TLSv1_2". */
export function* curveProblems(given: readonly string[], minVersion: string): Iterable<string> {
  for (const [at, curve] of given.entries()) {
    if (!curves.includes(curve)) {
      yield `no matching ECDH curve found for ${JSON.stringify(curve)}, please specify one of [${curves.join(", ")}]`;
    }
    if (given.indexOf(curve) < at) yield `ECDH curve ${curve} is listed more than once`;
  }
  if (given.length > 0 && (minVersion === "TLSv1_0" || minVersion === "TLSv1_1")) {
    yield `ECDH curves require a minimum version of TLSv1_2 or later, not ${minVersion}`;
  }
}
