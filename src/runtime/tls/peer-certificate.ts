/** Inspects and verifies the certificate of a TLS peer. */
import { X509Certificate } from "node:crypto";
import type { PeerCertificate, TLSSocket } from "node:tls";
import { DecodeError, unlessThrown } from "../../lib/errors.ts";
import { parseSpiffeId, SpiffeError, type SpiffeId } from "../../domain/spiffe.ts";
import { readLeafDer } from "../../wire/x509/read-leaf.ts";
import { verifyErrorMessage } from "./error-messages.ts";
import { matchesHost } from "./host-names.ts";

/** The fields used here. The `node:tls` types omit that a peer may have no certificate. */
type PeerChain = Partial<Pick<PeerCertificate, "raw">> & { readonly issuerCertificate?: PeerChain };

function peerCertificate(socket: TLSSocket, isDetailed: boolean): PeerChain | undefined {
  const found = socket.getPeerCertificate(isDetailed) as PeerChain | undefined;
  return found?.raw === undefined ? undefined : found;
}

/** Returns the peer's common name or SANs for logging, or `undefined` without a certificate. */
export function certificateName(socket: TLSSocket): string | undefined {
  const found = peerCertificate(socket, false);
  if (found?.raw === undefined) return undefined;
  const { subject, subjectAltName } = new X509Certificate(found.raw);
  return /^CN=(?<name>.+)$/mu.exec(subject)?.groups?.["name"] ?? subjectAltName;
}

/** Returns why the peer's certificate is untrusted, or `undefined` if it is trusted. */
export function verificationProblem(socket: TLSSocket): string | undefined {
  // Node marks a resumed session as authorized even if it had no certificate.
  if (peerCertificate(socket, false) === undefined) return "tls: client didn't provide a certificate";
  if (socket.authorized) return undefined;
  const reason = verifyErrorMessage(socket.authorizationError);
  if (String(socket.authorizationError) !== noIssuerOfAuthority) return reason;
  return isChainValid(socket, Date.now()) ? undefined : verifyErrorMessage("CERT_HAS_EXPIRED");
}

/**
 * The chain ends at a trusted intermediate CA whose issuer is missing. Node's servers ignore `allowPartialTrustChain`
 * and report this error. OpenSSL reports it only if it found nothing else wrong, having checked all but that CA's
 * dates. Source: OpenSSL, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT.
 */
const noIssuerOfAuthority = "UNABLE_TO_GET_ISSUER_CERT";

function isChainValid(socket: TLSSocket, nowMs: number): boolean {
  return chainOf(socket).every(({ raw }) => {
    const { validFrom, validTo } = new X509Certificate(raw);
    return Date.parse(validFrom) <= nowMs && nowMs <= Date.parse(validTo);
  });
}

type ChainCertificate = PeerChain & { readonly raw: Buffer };

/** Returns the known part of the peer's chain, leaf first. */
function chainOf(socket: TLSSocket): readonly ChainCertificate[] {
  const chain: ChainCertificate[] = [];
  for (let one = peerCertificate(socket, true); one?.raw !== undefined; one = one.issuerCertificate) {
    chain.push({ ...one, raw: one.raw });
    // A root is its own issuer.
    if (one.issuerCertificate === one) break;
  }
  return chain;
}

/** Checks that the peer has a certificate for `host` from one of `authorities` (DER). Returns the problem, if any. */
export function nameProblem(
  socket: TLSSocket,
  host: string,
  authorities: readonly Uint8Array[],
): string | undefined {
  const leaf = peerCertificate(socket, false);
  if (leaf?.raw === undefined) return "tls: client didn't provide a certificate";
  if (!matchesHost(host, leaf.raw)) {
    const names = new X509Certificate(leaf.raw).subjectAltName ?? "no name";
    return `the certificate is for ${names}, not for ${host}`;
  }
  if (isIssuedBy(socket, authorities)) return undefined;
  return `the certificate for ${host} is not signed by a configured CA`;
}

/**
 * Returns why a verified peer is not an agent, or `undefined` if it is. The mesh CA also signs for services, so its
 * certificates need an agent's SPIFFE ID. `authorities` are the configured CAs, in DER.
 */
export function agentProblem(socket: TLSSocket, authorities: readonly Uint8Array[]): string | undefined {
  const leaf = peerCertificate(socket, false);
  if (leaf?.raw === undefined) return "tls: client didn't provide a certificate";
  const kinds = urisOf(leaf.raw).flatMap(spiffeKind);
  const other = kinds.find((kind) => kind !== "agent" && kind !== "server");
  if (other !== undefined) return `tls: the certificate is for a ${other} of the mesh, not for an agent`;
  if (kinds.length > 0 || isIssuedBy(socket, authorities)) return undefined;
  return "tls: the certificate is signed by the mesh CA, but does not identify an agent";
}

/** Empty for an unparseable certificate, which the mesh CA never issues. */
function urisOf(raw: Uint8Array): readonly string[] {
  return unlessThrown(DecodeError, () => readLeafDer(raw).uris) ?? [];
}

/** Empty for a URI that is not a mesh SPIFFE ID. */
function spiffeKind(uri: string): readonly SpiffeId["kind"][] {
  return unlessThrown(SpiffeError, () => [parseSpiffeId(uri).kind]) ?? [];
}

/** Verifies each signature: the runtime links the chain by names alone, from certificates that the peer chose. */
function isIssuedBy(socket: TLSSocket, authorities: readonly Uint8Array[]): boolean {
  let below: X509Certificate | undefined;
  for (const { raw } of chainOf(socket)) {
    const certificate = new X509Certificate(raw);
    if (below?.verify(certificate.publicKey) === false) return false;
    if (authorities.some((authority) => Buffer.compare(authority, raw) === 0)) return true;
    below = certificate;
  }
  return false;
}
