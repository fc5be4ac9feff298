/** Adds to the runtime's default ClientHello what Consul 1.16 offers beyond it. RPC does not use this. */
import type { SecureContextOptions } from "node:tls";

/** Bun's default signature schemes, in its order. `sigalgs` can only replace the list. */
const defaultSchemes = [
  "mldsa65:mldsa87:mldsa44",
  "ecdsa_secp256r1_sha256:rsa_pss_rsae_sha256:rsa_pkcs1_sha256",
  "ecdsa_secp384r1_sha384:rsa_pss_rsae_sha384:rsa_pkcs1_sha384",
  "rsa_pss_rsae_sha512:rsa_pkcs1_sha512:ed25519:ecdsa_secp521r1_sha512:rsa_pkcs1_sha1",
].join(":");

/** Appends P-521, 3DES and ECDSA with SHA-1, as the last choices. Node keeps its defaults, which include P-521. */
export function widenOffer(ciphers: string): Pick<SecureContextOptions, "ciphers" | "ecdhCurve" | "sigalgs"> {
  if (process.versions["bun"] === undefined) return {};

  // TLS 1.2 also needs the curve of the certificate's key in this list.
  return {
    ciphers: `${ciphers}:DES-CBC3-SHA`,
    ecdhCurve: "X25519MLKEM768:X25519:P-256:P-384:P-521",
    sigalgs: `${defaultSchemes}:ecdsa_sha1`,
  };
}
