/**
 * Checks a certificate, its key, its intermediates and the CAs as a whole. It predicts and explains the runtime's
 * verdict, and never decides on a connection. `check.test.ts` compares each rule with real handshakes.
 */
import { X509Certificate } from "node:crypto";
import { DecodeError } from "../../../lib/errors.ts";
import { pemSections } from "../../../lib/tls/pem.ts";
import { renderSecond } from "../../../wire/x509/check-issued.ts";
import type { TlsRole } from "../../../wire/x509/extensions.ts";
import { readConstraints } from "../../../wire/x509/read-constraints.ts";
import { keyPairProblem, parsed } from "../key-pair.ts";
import { matchesHost } from "../host-names.ts";
import { buildChain, byValidity } from "./chain.ts";
import { linkProblems, type Link } from "./link-rules.ts";
import { labelOf, problem, type CertificateProblem } from "./problem.ts";

/** PEM texts. `cert` holds the leaf, and then its intermediates. */
export interface CertificateSet {
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly ca?: readonly string[] | undefined;
}

export interface CertificateUse {
  readonly roles: readonly TlsRole[];
  /** The name that peers expect. */
  readonly name?: string | undefined;
  /** True if peers trust the same CAs, so that the chain must end at one. */
  readonly sharesAuthorities?: boolean;
  /** True if the CAs verify peers, so that one must be valid even if it signed no certificate of the set. */
  readonly verifiesPeers?: boolean;
}

export interface CertificateLifetime {
  readonly label: string;
  readonly isAuthority: boolean;
  /** Unix milliseconds. */
  readonly beginsMs: number;
  readonly endsMs: number;
}

export interface CertificateVerdict {
  readonly problems: readonly CertificateProblem[];
  /** The set stops working when the first of these ends. */
  readonly lifetimes: readonly CertificateLifetime[];
}

/** Never throws. */
export function checkCertificateSet(
  set: CertificateSet,
  use: CertificateUse,
  nowMs: number,
): CertificateVerdict {
  const [leaf, ...sent] = parseAll(pemSections(set.cert ?? ""));
  const trusted = trustedIn(set);

  const chain = leaf === undefined ? { links: [], problems: [] } : buildChain(leaf, { sent, trusted, nowMs });
  const isAnchored = leaf !== undefined && chain.problems.every(({ kind }) => kind !== "unknown-authority");
  const forPeers = use.verifiesPeers === true && !isAnchored ? byValidity(trusted, nowMs).slice(0, 1) : [];
  const lifetimes = [...chain.links, ...forPeers].map((one) => lifetimeOf(one, one !== leaf));

  const mismatch = keyPairProblem(set);
  const ofLinks = checkLinks(chain.links, use);
  // The runtime also rejects an issuer for these reasons, whatever the key identifiers say.
  const isExplained = ofLinks.some(({ kind }) => kind === "malformed" || kind === "not-authority");
  const problems = [
    ...(mismatch === undefined ? [] : [problem("key-pair", mismatch)]),
    ...ofLinks,
    ...chain.problems
      .filter(({ kind }) => kind !== "authority-key-id" || !isExplained)
      .filter(({ kind }) => kind !== "unknown-authority" || use.sharesAuthorities === true),
    ...lifetimes.flatMap((one) => timeProblems(one, nowMs)),
  ];
  return { problems, lifetimes };
}

const anyExtendedKeyUsage = "2.5.29.37.0";

/**
 * Returns the problems for which an agent refuses a server's certificate, whichever CAs it trusts and whichever name it
 * expects. A validity that has yet to begin is not among them, since it may begin before the certificate is used.
 */
export function leafDefects({ cert = "" }: CertificateSet, nowMs: number): readonly CertificateProblem[] {
  const [leaf] = parseAll(pemSections(cert));
  if (leaf === undefined) return [];
  const { problems } = checkCertificateSet({ cert: leaf.toString() }, { roles: ["server"] }, nowMs);
  return problems.filter(({ kind }) => kind !== "not-yet-valid");
}

/** Returns those of `leafDefects` that also stop the clients of other TLS libraries, which accept more. */
export function universalDefects(set: CertificateSet, nowMs: number): readonly CertificateProblem[] {
  const [leaf] = parseAll(pemSections(set.cert ?? ""));
  const allowsAnyUse = leaf?.keyUsage?.includes(anyExtendedKeyUsage) === true;
  return leafDefects(set, nowMs).filter(
    ({ kind }) => kind === "expired" || (kind === "extended-key-usage" && !allowsAnyUse),
  );
}

/** Returns the expiry of each CA if all have expired, so that the set verifies no peer. */
export function expiredTrust(set: CertificateSet, nowMs: number): readonly CertificateProblem[] {
  const lifetimes = trustedIn(set).map((one) => lifetimeOf(one, true));
  const isOver = lifetimes.every(({ endsMs }) => nowMs > endsMs);
  return isOver ? lifetimes.flatMap((one) => timeProblems(one, nowMs)) : [];
}

/** The runtime skips a CA in the format of `openssl x509 -trustout`. */
function trustedIn({ ca = [] }: CertificateSet): readonly X509Certificate[] {
  return parseAll(ca.flatMap(pemSections).filter(({ label }) => label !== "TRUSTED CERTIFICATE"));
}

function parseAll(sections: ReturnType<typeof pemSections>): readonly X509Certificate[] {
  return sections.flatMap(({ bytes }) => (bytes && parsed(() => new X509Certificate(bytes))) ?? []);
}

function checkLinks(
  chain: readonly X509Certificate[],
  { roles, name }: CertificateUse,
): readonly CertificateProblem[] {
  const links: Link[] = [];
  for (const certificate of chain) {
    const label = labelOf(certificate, links.length > 0);
    try {
      links.push({ ...readConstraints(certificate.raw), certificate, label });
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      return [problem("malformed", `${label} is invalid: ${error.message}`)];
    }
  }

  const problems = [...linkProblems(links, roles)];
  const [leaf] = links;
  if (
    leaf !== undefined &&
    name !== undefined &&
    parsed(() => matchesHost(name, leaf.certificate.raw)) !== true
  ) {
    problems.push(problem("name", `${leaf.label} is not valid for ${name}`));
  }
  return problems;
}

function lifetimeOf(certificate: X509Certificate, isAuthority: boolean): CertificateLifetime {
  const { validFrom, validTo } = certificate;
  const label = labelOf(certificate, isAuthority);
  return { label, isAuthority, beginsMs: Date.parse(validFrom), endsMs: Date.parse(validTo) };
}

function timeProblems(
  { label, beginsMs, endsMs }: CertificateLifetime,
  nowMs: number,
): readonly CertificateProblem[] {
  if (nowMs > endsMs) return [problem("expired", `${label} expired at ${renderSecond(endsMs)}`)];
  return nowMs < beginsMs
    ? [problem("not-yet-valid", `${label} is not valid before ${renderSecond(beginsMs)}`)]
    : [];
}
