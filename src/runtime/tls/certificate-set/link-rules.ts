/** The runtime's rules for each certificate of a chain. */
import type { X509Certificate } from "node:crypto";
import { checkNames } from "../../../wire/x509/check-issued.ts";
import type { TlsRole } from "../../../wire/x509/extensions.ts";
import type { CertificateConstraints } from "../../../wire/x509/read-constraints.ts";
import { parsed } from "../key-pair.ts";
import { checkOtherNames } from "./name-rules.ts";
import { problem, type CertificateProblem } from "./problem.ts";

export interface Link extends CertificateConstraints {
  readonly certificate: X509Certificate;
  readonly label: string;
}

/** Key usages, alternative names, basic and name constraints, and the four policy extensions. */
const supportedCritical = new Set([15, 37, 17, 19, 30, 32, 33, 36, 54].map((arc) => `2.5.29.${arc}`));
const curves = new Set(["prime256v1", "secp384r1", "secp521r1"]);
const rsaBitsMin = 1024;

/** `links` begins with the leaf. */
export function* linkProblems(
  links: readonly Link[],
  roles: readonly TlsRole[],
): Iterable<CertificateProblem> {
  for (const [depth, link] of links.entries()) {
    yield* depth === 0
      ? leafProblems(link)
      : authorityProblems(link, links.slice(0, depth), link === links.at(-1));
    for (const role of roles.filter((one) => link.roles?.includes(one) === false)) {
      yield problem("extended-key-usage", `the extended key usage of ${link.label} lacks ${role}Auth`);
    }
    for (const id of link.critical.filter((one) => !supportedCritical.has(one))) {
      yield problem("critical-extension", `${link.label} has the unsupported critical extension ${id}`);
    }
  }
}

function* leafProblems({ certificate, label, usage }: Link): Iterable<CertificateProblem> {
  if (usage?.digitalSignature === false) {
    yield problem("key-usage", `the key usage of ${label} lacks digitalSignature`);
  }
  const key = parsed(() => certificate.publicKey);
  const type = key?.asymmetricKeyType ?? "unknown";
  const { namedCurve = type, modulusLength = 0 } = key?.asymmetricKeyDetails ?? {};
  if (type === "rsa" && modulusLength < rsaBitsMin) {
    yield problem("key-type", `${label} has an RSA key of only ${modulusLength} bits`);
  }
  if (type !== "rsa" && type !== "ed25519" && !curves.has(namedCurve)) {
    yield problem("key-type", `${label} has an unsupported type of key (${namedCurve})`);
  }
}

function* authorityProblems(
  link: Link,
  below: readonly Link[],
  isLast: boolean,
): Iterable<CertificateProblem> {
  const { label, usage, pathLength = Infinity } = link;
  const isLegacyRoot = isLast && (usage !== undefined || (link.isVersionOne && isSelfIssued(link)));
  if (!(link.isAuthority ?? isLegacyRoot) || usage?.keyCertSign === false) {
    yield problem("not-authority", `${label} may not sign certificates`);
  }
  // Self-issued intermediates are exempt from both constraints (RFC 5280 sections 6.1.3 and 6.1.4).
  const constrained = below.filter((one, depth) => depth === 0 || !isSelfIssued(one));
  if (constrained.length - 1 > pathLength) {
    yield problem("path-length", `${label} allows only ${pathLength} intermediate CAs below it`);
  }
  for (const issued of constrained) {
    const violation =
      checkNames(issued, link) ?? checkWildcards(issued, link) ?? checkOtherNames(issued, link);
    if (violation !== undefined) {
      yield problem("name-constraints", `${label} may not sign ${issued.label}: ${violation}`);
    }
  }
}

/** Reports a wildcard that covers an excluded name. */
function checkWildcards({ dnsNames }: Link, { excluded }: Link): string | undefined {
  const covered = excluded.dnsNames.find((domain) =>
    dnsNames.some((name) => name.toLowerCase() === domain.toLowerCase().replace(/^[^.]+/u, "*")),
  );
  return covered && `its wildcard covers the excluded name ${JSON.stringify(covered)}`;
}

function isSelfIssued({ certificate }: Link): boolean {
  return certificate.subject === certificate.issuer;
}
