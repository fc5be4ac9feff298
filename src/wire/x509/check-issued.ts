/**
 * Checks that clients will accept an issued certificate: validity, key usage and the CA's name constraints.
 *
 * Messages and their order follow Go's `x509.Certificate.Verify`, which Consul calls. Does not verify signatures.
 */
import { quoteGo } from "../../lib/go/quote.ts";
import { isIpv4, networkContains, renderCidr, renderIp, type IpBytes } from "../../lib/ip.ts";
import type { IssuerInfo, NameTrees } from "./read-certificate.ts";

/** The relevant fields of the issued certificate. */
export interface IssuedCertInfo {
  /** Milliseconds since 1970. */
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly IpBytes[];
}

/** Returns the first error, or `undefined`. */
export function checkIssued(issued: IssuedCertInfo, issuer: IssuerInfo, nowMs: number): string | undefined {
  const expired = checkTime(issued, nowMs);
  if (expired !== undefined) return expired;
  if (!issuer.maySign) {
    const reason = "x509: invalid signature: parent certificate cannot sign this kind of certificate";
    const where = `while trying to verify candidate authority certificate ${quoteGo(issuer.shortName)}`;
    return `x509: certificate signed by unknown authority (possibly because of ${quoteGo(reason)} ${where})`;
  }
  const issuerExpired = checkTime(issuer, nowMs);
  if (issuerExpired !== undefined) return issuerExpired;
  const outside = checkNames(issued, issuer);
  if (outside !== undefined) {
    return `x509: a root or intermediate certificate is not authorized to sign for this name: ${outside}`;
  }
  return issuer.allowsServers ? undefined : "x509: certificate specifies an incompatible key usage";
}

interface Period {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/** Certificates store whole seconds, so one with zero lifetime expires as soon as its second has begun. */
function checkTime(period: Period, nowMs: number): string | undefined {
  const head = `x509: certificate has expired or is not yet valid: current time ${renderSecond(nowMs)}`;
  if (nowMs < wholeSecond(period.notBeforeMs)) return `${head} is before ${renderSecond(period.notBeforeMs)}`;
  if (nowMs > wholeSecond(period.notAfterMs)) return `${head} is after ${renderSecond(period.notAfterMs)}`;
  return undefined;
}

function wholeSecond(epochMs: number): number {
  return Math.floor(epochMs / 1000) * 1000;
}

export function renderSecond(epochMs: number): string {
  // oxlint-disable-next-line no-restricted-globals -- formats the number, not the present.
  return new Date(wholeSecond(epochMs)).toISOString().replace(".000Z", "Z");
}

/** Returns the first violation of the issuer's name constraints. */
export function checkNames(
  issued: Pick<IssuedCertInfo, "dnsNames" | "ipAddresses">,
  issuer: Pick<IssuerInfo, "permitted" | "excluded">,
): string | undefined {
  for (const name of issued.dnsNames) {
    const quoted = `DNS name ${quoteGo(name)}`;
    const excluding = issuer.excluded.dnsNames.find((domain) => matchesDomain(name, domain));
    if (excluding !== undefined) return `${quoted} is excluded by constraint ${quoteGo(excluding)}`;
    const { dnsNames } = issuer.permitted;
    if (dnsNames.length > 0 && !dnsNames.some((domain) => matchesDomain(name, domain))) {
      return `${quoted} is not permitted by any constraint`;
    }
  }
  for (const ip of issued.ipAddresses) {
    const quoted = `IP address ${quoteGo(renderIp(ip))}`;
    const excluding = containing(issuer.excluded, ip);
    if (excluding !== undefined) return `${quoted} is excluded by constraint ${quoteGo(excluding)}`;
    const { networks } = issuer.permitted;
    if (networks.length > 0 && containing(issuer.permitted, ip) === undefined) {
      return `${quoted} is not permitted by any constraint`;
    }
  }
  return undefined;
}

/** Tests whether a name equals or is under a domain. A leading dot matches only subdomains. */
function matchesDomain(name: string, domain: string): boolean {
  const lowered = name.toLowerCase();
  const wanted = domain.toLowerCase();
  if (wanted === "") return true;
  return lowered === wanted || lowered.endsWith(wanted.startsWith(".") ? wanted : `.${wanted}`);
}

function containing(trees: NameTrees, ip: IpBytes): string | undefined {
  const found = trees.networks.find((network) => {
    // 0.0.0.0/0 matches only IPv4, and ::/0 only IPv6.
    const isForIpv4 = isIpv4(network.base) && network.bits >= 96;
    return isForIpv4 === isIpv4(ip) && networkContains(network, ip);
  });
  return found === undefined ? undefined : renderCidr(found);
}
