/** Adds to the runtime's default ClientHello what Consul 1.16 offers beyond it. RPC does not use this. */
import type { SecureContextOptions } from "node:tls";

/** Appends P-521 and 3DES, as the last choices. Node already offers the first, and lacks the second. */
export function widenOffer(ciphers: string): Pick<SecureContextOptions, "ciphers" | "ecdhCurve"> {
  if (process.versions["bun"] === undefined) return {};

  // TLS 1.2 also needs the curve of the certificate's key in this list.
  return { ciphers: `${ciphers}:DES-CBC3-SHA`, ecdhCurve: "X25519MLKEM768:X25519:P-256:P-384:P-521" };
}
