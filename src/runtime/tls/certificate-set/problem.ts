/** The reasons for which TLS peers refuse a certificate, and their remedies. */
import type { X509Certificate } from "node:crypto";

const remedies = {
  unreadable: "Correct the file or its permissions before the agent starts or reloads.",
  unusable: "Correct the file, or the agent will not start or reload.",
  "key-pair": "Use the key that the certificate was issued for, and put that certificate first in its file.",
  malformed: "Reissue it with valid extensions.",
  "key-type": "Reissue it for a P-256 or P-384 key, or an RSA key of at least 2048 bits.",
  "key-usage": "Reissue it with keyUsage=digitalSignature,keyEncipherment.",
  "extended-key-usage": "Reissue it with extendedKeyUsage=serverAuth,clientAuth.",
  "critical-extension": "Reissue it without marking that extension as critical.",
  name: 'Reissue it with that name in subjectAltName, as "tls cert create -server" does.',
  expiring: "Replace it before then, and reload the agent.",
  expired: "Replace it, and reload the agent.",
  "not-yet-valid": "Check the clocks of this host and of the issuer.",
  "unknown-authority": "Add its CA to ca_file, or append the missing intermediate CA to cert_file.",
  "authority-key-id": "Reissue it from the current CA certificate, with authorityKeyIdentifier=keyid.",
  "same-subject": "Reissue it with a subject of its own.",
  "ambiguous-issuer":
    "Give each CA its own subject, or reissue with subjectKeyIdentifier=hash and authorityKeyIdentifier=keyid.",
  "not-authority": "Reissue it with basicConstraints=CA:TRUE and keyUsage=keyCertSign.",
  "path-length": "Reissue it with a larger pathlen, or shorten the chain.",
  "name-constraints": "Reissue the certificate without that name, or from another CA.",
} as const;

export interface CertificateProblem {
  readonly kind: keyof typeof remedies;
  /** A clause without a full stop. */
  readonly fact: string;
  /** A sentence. */
  readonly remedy: string;
}

export function problem(kind: CertificateProblem["kind"], fact: string): CertificateProblem {
  return { kind, fact, remedy: remedies[kind] };
}

export function renderProblem({ fact, remedy }: CertificateProblem): string {
  return `${fact}. ${remedy}`;
}

/** Names a certificate by its common name, its subject or its alternative names. */
export function labelOf({ subject, subjectAltName }: X509Certificate, isAuthority: boolean): string {
  return `the ${isAuthority ? "CA " : ""}certificate ${quoteName(subject || subjectAltName)}`;
}

export function quoteName(name = ""): string {
  return JSON.stringify(/^CN=(.+)$/mu.exec(name)?.[1] ?? name.replaceAll("\n", ", "));
}
