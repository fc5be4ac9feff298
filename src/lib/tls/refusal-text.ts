/** Explains the refusals of certificates that Go accepts. Runtimes expose them with varying codes and spelling. */

/** Returns `undefined` for any other error `message`. */
export function explainRefusal(message: string): string | undefined {
  if (/key.usage.bit.incorrect/iu.test(message)) {
    return "tls: the certificate's key usage lacks digitalSignature: reissue it with keyUsage=digitalSignature,keyEncipherment";
  }
  if (/(?:unsupported|unsuitable) certificate purpose/iu.test(message)) {
    return "tls: failed to verify certificate: x509: certificate specifies an incompatible key usage: each extended key usage in its chain must list serverAuth";
  }
  return undefined;
}
