/**
 * Builds a certificate's chain as the runtime does. Go tries every path. The runtime picks one issuer for each link,
 * and never backtracks. It prefers a trusted one that is valid now, and then the first in the certificate's file.
 */
import type { X509Certificate } from "node:crypto";
import { parsed } from "../key-pair.ts";
import { labelOf, problem, quoteName, type CertificateProblem } from "./problem.ts";

interface Candidates {
  /** The rest of the certificate's file. */
  readonly sent: readonly X509Certificate[];
  readonly trusted: readonly X509Certificate[];
  readonly nowMs: number;
}

interface Chain {
  /** Leaf first. */
  readonly links: readonly X509Certificate[];
  readonly problems: readonly CertificateProblem[];
}

/** Follows the signatures past a link that the runtime refuses, so that all problems show at once. */
export function buildChain(leaf: X509Certificate, candidates: Candidates): Chain {
  const links = [leaf];
  const problems: CertificateProblem[] = [];
  const isTrusted = ({ raw }: X509Certificate): boolean =>
    candidates.trusted.some((one) => one.raw.equals(raw));

  for (let last = leaf; !isTrusted(last);) {
    const label = labelOf(last, last !== leaf);
    // A root ends the chain, even if its cross-signed copy follows.
    const isRoot = Boolean(last.checkIssued(last)) && isSignedBy(last, last);
    const sent = isRoot ? [] : candidates.sent.filter((one) => !links.includes(one));
    const { issuer, rivals } = findIssuer(last, { ...candidates, sent });
    if (issuer === undefined) {
      const fact = `${label} has no valid signature of a configured CA: its issuer is ${quoteName(last.issuer)}`;
      return { links, problems: [...problems, problem("unknown-authority", fact)] };
    }

    problems.push(...issuerProblems(last, issuer, label));
    if (rivals > 0) {
      const fact = `${label} does not tell apart the CAs named ${quoteName(last.issuer)}, and only one is tried`;
      problems.push(problem("ambiguous-issuer", fact));
    }

    links.push(issuer);
    last = issuer;
  }
  return { links, problems };
}

/** Sorts the currently valid certificates first, and among them the one that lasts longest. */
export function byValidity(
  certificates: readonly X509Certificate[],
  nowMs: number,
): readonly X509Certificate[] {
  return certificates.toSorted(
    (a, b) =>
      Number(isValid(b, nowMs)) - Number(isValid(a, nowMs)) || Date.parse(b.validTo) - Date.parse(a.validTo),
  );
}

function isValid({ validFrom, validTo }: X509Certificate, nowMs: number): boolean {
  return Date.parse(validFrom) <= nowMs && nowMs <= Date.parse(validTo);
}

/** Returns the signer, and the number of other CAs that the runtime may take for it. */
function findIssuer(
  certificate: X509Certificate,
  { sent, trusted, nowMs }: Candidates,
): { readonly issuer: X509Certificate | undefined; readonly rivals: number } {
  // `checkIssued` is the runtime's own test of names, key identifiers and keyCertSign. It ignores the signature.
  const matches = (one: X509Certificate): boolean => Boolean(certificate.checkIssued(one));
  const anchors = byValidity(trusted.filter(matches), nowMs);
  const current = anchors.filter((one) => isValid(one, nowMs));
  const offered = sent.filter(matches);
  const tried = current.length > 0 ? current : offered.slice(0, 1);
  const named = [...trusted, ...sent].filter(({ subject }) => subject === certificate.issuer);
  return {
    issuer: [...current, ...offered, ...anchors, ...named].find((one) => isSignedBy(certificate, one)),
    rivals: tried.filter((one) => !isSignedBy(certificate, one)).length,
  };
}

function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  const key = parsed(() => issuer.publicKey);
  return key !== undefined && certificate.verify(key);
}

function* issuerProblems(
  certificate: X509Certificate,
  issuer: X509Certificate,
  label: string,
): Iterable<CertificateProblem> {
  if (!certificate.checkIssued(issuer)) {
    const cause = `names another serial number, issuer or key than that of ${labelOf(issuer, true)}`;
    yield problem("authority-key-id", `the authority key identifier of ${label} ${cause}`);
  } else if (certificate.checkIssued(certificate) && !isSignedBy(certificate, certificate)) {
    yield problem(
      "same-subject",
      `${label} has the subject of its CA and lacks key identifiers, so it counts as self-signed`,
    );
  }
}
