import { createPrivateKey, X509Certificate } from "node:crypto";

/** Returns why a PEM certificate and key are not a usable pair. TLS libraries report only codes. */
export function keyPairProblem({
  cert,
  key,
}: {
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}): string | undefined {
  if (cert === undefined || key === undefined) return undefined;
  const shown = parsed(() => new X509Certificate(cert));
  if (shown === undefined) return "the certificate file has no certificate in PEM";
  const secret = parsed(() => createPrivateKey(key));
  if (secret === undefined) {
    return "the key file has no private key in PEM that can be read without a password";
  }
  return shown.checkPrivateKey(secret) ? undefined : "tls: private key does not match public key";
}

/** Returns `undefined` if the runtime rejects the input. Its errors have no common class. */
export function parsed<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch {
    return undefined;
  }
}
