/**
 * Applies name constraints (RFC 5280 section 4.2.1.10) to a host that matched a certificate only loosely: by its common
 * name, a partial wildcard or a final dot. TLS libraries compare constraints with the text of the SANs instead.
 */
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import { parseIp } from "../../lib/ip.ts";
import { once } from "../../lib/once.ts";
import { pemSections, renderPem } from "../../lib/tls/pem.ts";
import { checkNames } from "./check-issued.ts";
import { readConstraints } from "./read-constraints.ts";

/** The argument of `checkServerIdentity`. */
export interface PresentedChain {
  readonly raw: Uint8Array;
  readonly subjectaltname?: string | undefined;
  readonly issuerCertificate?: PresentedChain | undefined;
}

/** The part of `X509Certificate` that is used here. */
interface Certificate {
  readonly raw: Uint8Array;
  readonly subject: string;
  readonly issuer: string;
  readonly validFrom: string;
  readonly validTo: string;
  readonly publicKey: unknown;
  checkIssued(issuer: unknown): boolean;
  verify(key: unknown): boolean;
}

export interface Trust {
  readonly X509Certificate: new (der: Uint8Array) => Certificate;
  /** Returns the handshake's trust anchors in PEM. */
  readonly authorities: () => readonly string[];
  readonly nowMs: number;
}

/** Bounds the signatures that a peer can have verified. */
const chainLengthMax = 16;

/** Call this after the runtime has verified the chain, and `host` has matched its leaf. */
export function constraintProblem(host: string, peer: PresentedChain, trust: Trust): Error | undefined {
  const name = host.toLowerCase().replace(/\.$/u, "");
  if (isListed(name, peer) || hasPermittingPath(name, peer, trust)) return undefined;

  return new Error(
    `x509: a root or intermediate certificate is not authorized to sign for this name: ${name}`,
  );
}

/** The runtime has applied the constraints to a regular SAN. It escapes any comma inside a name. */
function isListed(name: string, { subjectaltname = "" }: PresentedChain): boolean {
  const listed = subjectaltname.toLowerCase().split(", ");
  const address = parseIp(name);
  if (address === undefined) {
    return listed.includes(`dns:${name}`) || listed.includes(`dns:${name.replace(/^[^.]+\./u, "*.")}`);
  }

  return listed.some((one) => {
    const other = parseIp(/^ip address:(.+)/u.exec(one)?.[1] ?? "");
    return other !== undefined && sameBytes(other, address);
  });
}

/**
 * Searches for a path to a trust anchor whose CAs all permit the name. The presented chain need not be the verified
 * one: the runtime links it by names alone, so a peer can put an unconstrained copy of its CA there.
 */
function hasPermittingPath(name: string, peer: PresentedChain, trust: Trust): boolean {
  const parse = (der: Uint8Array | undefined): Certificate | never[] =>
    (der && unlessRejected(() => new trust.X509Certificate(der))) ?? [];
  const presented = flatten(peer).flatMap(parse);
  const bundles = trust.authorities();
  // Parsing the system's CAs is slow, and the presented chain usually includes its anchor.
  const anchors = once(() => bundles.flatMap(pemSections).flatMap(({ bytes }) => parse(bytes)));
  const visited = new Set<Certificate>();

  const reachesAnchor = (issued: Certificate, depth: number): boolean => {
    visited.add(issued);
    const pem = renderPem("CERTIFICATE", issued.raw).trimEnd();
    if (bundles.some((bundle) => bundle.includes(pem))) return true;

    const isIssuer = (issuer: Certificate, isAnchor: boolean): boolean =>
      unlessRejected(
        () =>
          issued.checkIssued(issuer) &&
          maySign(issuer, { name, depth, isAnchor, nowMs: trust.nowMs }) &&
          issued.verify(issuer.publicKey),
      ) === true;

    for (const issuer of presented) {
      if (visited.has(issuer) || !isIssuer(issuer, false)) continue;
      if (reachesAnchor(issuer, issuer.subject === issuer.issuer ? depth : depth + 1)) return true;
    }
    return anchors().some((anchor) => sameBytes(anchor.raw, issued.raw) || isIssuer(anchor, true));
  };

  const [leaf] = presented;
  return leaf !== undefined && sameBytes(leaf.raw, peer.raw) && reachesAnchor(leaf, 0);
}

interface IssuerUse {
  readonly name: string;
  /** Number of CAs below the issuer that count toward its path length. */
  readonly depth: number;
  readonly isAnchor: boolean;
  readonly nowMs: number;
}

function maySign(issuer: Certificate, { name, depth, isAnchor, nowMs }: IssuerUse): boolean {
  const constraints = readConstraints(issuer.raw);
  const { isAuthority = isAnchor, pathLength = Infinity, roles } = constraints;
  if (!isAuthority || depth > pathLength || (!isAnchor && roles?.includes("server") === false)) return false;
  // oxlint-disable-next-line no-restricted-globals -- parses dates, and does not read the clock.
  if (nowMs < Date.parse(issuer.validFrom) || nowMs > Date.parse(issuer.validTo)) return false;

  const address = parseIp(name);
  const names =
    address === undefined ? { dnsNames: [name], ipAddresses: [] } : { dnsNames: [], ipAddresses: [address] };
  return checkNames(names, constraints) === undefined;
}

function flatten(peer: PresentedChain): readonly Uint8Array[] {
  // A root is its own issuer, which ends the loop.
  const chain = new Set([peer]);
  for (const { issuerCertificate } of chain) {
    if (issuerCertificate !== undefined && chain.size < chainLengthMax) chain.add(issuerCertificate);
  }
  return [...chain].map(({ raw }) => raw);
}

/** The runtimes' errors for an unreadable certificate or key have no common class. */
function unlessRejected<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
