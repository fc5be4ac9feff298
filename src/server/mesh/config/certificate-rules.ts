/** Validates an inline certificate and its key. Source: Consul's config_entry_inline_certificate.go. */
import { createPrivateKey, X509Certificate, type KeyObject } from "node:crypto";
import { messageOf } from "../../../lib/errors.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import type { InlineCertificate } from "../../../wire/structs/config/api-gateway.ts";
import { isHostName } from "../../../wire/structs/config/rules/defaults-rules.ts";
import type { Problems } from "../../../wire/structs/config/rules/problems.ts";

/** Envoy's minimum. */
const rsaBitsMin = 2048;

const hasPem = (text: string): boolean => /-----BEGIN [^-]+-----[^-]+-----END [^-]+-----/u.test(text);

/** Parses a private key; `undefined` if it is invalid. */
function keyIn(text: string): KeyObject | undefined {
  try {
    return createPrivateKey(text);
  } catch {
    return undefined;
  }
}

export function* certificateProblems({ Certificate, PrivateKey }: InlineCertificate): Problems {
  const key = hasPem(PrivateKey) ? keyIn(PrivateKey) : undefined;
  if (key === undefined) {
    yield "failed to parse private key PEM";
    return;
  }
  if ((key.asymmetricKeyDetails?.modulusLength ?? rsaBitsMin) < rsaBitsMin) {
    yield "key length must be at least 2048 bits";
  }

  if (!hasPem(Certificate)) {
    yield "failed to parse certificate PEM";
    return;
  }
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(Certificate);
  } catch (error) {
    yield `failed to parse certificate: x509: ${messageOf(error)}`;
    return;
  }
  if (!certificate.checkPrivateKey(key)) yield "tls: private key does not match public key";

  const names = (certificate.subjectAltName ?? "").split(", ").filter((name) => name.startsWith("DNS:"));
  for (const host of names.map((name) => name.slice("DNS:".length).replace(/^\*\./u, ""))) {
    if (!isHostName(host)) yield `host ${quoteGo(host)} must be a valid DNS hostname`;
  }
}
