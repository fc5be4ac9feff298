/** Parses the certificate fields needed to sign with a CA and to check the result. */
import { AsnConvert } from "@peculiar/asn1-schema";
import {
  AuthorityKeyIdentifier,
  BasicConstraints,
  Certificate,
  ExtendedKeyUsage,
  KeyUsage,
  KeyUsageFlags,
  NameConstraints,
  SubjectAlternativeName,
  SubjectKeyIdentifier,
  id_ce_authorityKeyIdentifier,
  id_ce_basicConstraints,
  id_ce_extKeyUsage,
  id_ce_keyUsage,
  id_ce_nameConstraints,
  id_ce_subjectAltName,
  id_ce_subjectKeyIdentifier,
  id_kp_serverAuth,
  anyExtendedKeyUsage,
  type GeneralSubtrees,
} from "@peculiar/asn1-x509";
import { DecodeError, ProconsulError } from "../../lib/errors.ts";
import { parseCidr, type IpNetwork } from "../../lib/ip.ts";
import type { SignedBytes } from "./keys.ts";
import { shortName } from "./names.ts";
import { schemeOfAlgorithm } from "./write-certificate.ts";

/** Subtrees of a name constraint. */
export interface NameTrees {
  readonly dnsNames: readonly string[];
  readonly networks: readonly IpNetwork[];
}

/** Fields of an issuing certificate. */
export interface IssuerInfo {
  /** Subject name in DER. */
  readonly subject: Uint8Array;
  /** Display name. */
  readonly shortName: string;
  /** Empty if absent. */
  readonly subjectKeyId: Uint8Array;
  /** Milliseconds since 1970. */
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** It may sign certificates. */
  readonly maySign: boolean;
  /** Its extended key usage permits TLS server certificates. */
  readonly allowsServers: boolean;
  readonly permitted: NameTrees;
  readonly excluded: NameTrees;
}

/** Any certificate. */
export interface CertificateInfo extends IssuerInfo {
  /** Big-endian, without leading zeros. */
  readonly serial: Uint8Array;
  /** SubjectPublicKeyInfo in DER. */
  readonly publicKey: Uint8Array;
  readonly uris: readonly string[];
  /** Empty if absent. */
  readonly authorityKeyId: Uint8Array;
}

/** Reads a certificate in DER. Throws `DecodeError`, "x509: malformed certificate". */
export function readIssuer(der: Uint8Array): CertificateInfo {
  try {
    return factsOf(AsnConvert.parse(der, Certificate));
  } catch (error) {
    // The library has no error class of its own.
    if (!(error instanceof Error) || error instanceof ProconsulError) throw error;
    throw new DecodeError("x509: malformed certificate", { cause: error });
  }
}

/** Returns the TBSCertificate and its signature, or `undefined` for an unsupported algorithm. */
export function readSigned(der: Uint8Array): SignedBytes | undefined {
  const { tbsCertificateRaw: body, signatureAlgorithm, signatureValue } = AsnConvert.parse(der, Certificate);
  const scheme = schemeOfAlgorithm(new Uint8Array(AsnConvert.serialize(signatureAlgorithm)));
  if (scheme === undefined || body === undefined) return undefined;
  return { scheme, body: new Uint8Array(body), signature: new Uint8Array(signatureValue) };
}

function factsOf({ tbsCertificate }: Certificate): CertificateInfo {
  const extensions = new Map(
    (tbsCertificate.extensions ?? []).map(({ extnID, extnValue }) => [extnID, extnValue.buffer]),
  );
  const read = <Value>(id: string, type: new () => Value): Value | undefined => {
    const bytes = extensions.get(id);
    return bytes === undefined ? undefined : AsnConvert.parse(bytes, type);
  };

  const basic = read(id_ce_basicConstraints, BasicConstraints);
  const usage = read(id_ce_keyUsage, KeyUsage);
  const purposes = read(id_ce_extKeyUsage, ExtendedKeyUsage);
  const constraints = read(id_ce_nameConstraints, NameConstraints);
  // Certificates before version 3 have no extensions, so they are assumed to be CAs.
  const isAuthority = tbsCertificate.version < 2 || basic?.cA === true;

  return {
    serial: withoutZeros(new Uint8Array(tbsCertificate.serialNumber)),
    publicKey: new Uint8Array(AsnConvert.serialize(tbsCertificate.subjectPublicKeyInfo)),
    uris: (read(id_ce_subjectAltName, SubjectAlternativeName) ?? []).flatMap(
      ({ uniformResourceIdentifier: uri }) => (uri === undefined ? [] : [uri]),
    ),
    authorityKeyId: new Uint8Array(
      read(id_ce_authorityKeyIdentifier, AuthorityKeyIdentifier)?.keyIdentifier?.buffer ?? [],
    ),
    subject: new Uint8Array(AsnConvert.serialize(tbsCertificate.subject)),
    shortName: shortName(tbsCertificate.subject),
    subjectKeyId: new Uint8Array(read(id_ce_subjectKeyIdentifier, SubjectKeyIdentifier)?.buffer ?? []),
    notBeforeMs: tbsCertificate.validity.notBefore.getTime().getTime(),
    notAfterMs: tbsCertificate.validity.notAfter.getTime().getTime(),
    maySign: isAuthority && (usage === undefined || (usage.toNumber() & KeyUsageFlags.keyCertSign) !== 0),
    allowsServers:
      purposes === undefined || purposes.includes(id_kp_serverAuth) || purposes.includes(anyExtendedKeyUsage),
    permitted: treesOf(constraints?.permittedSubtrees),
    excluded: treesOf(constraints?.excludedSubtrees),
  };
}

function withoutZeros(digits: Uint8Array): Uint8Array {
  const first = digits.findIndex((digit) => digit > 0);
  return first < 0 ? new Uint8Array() : digits.subarray(first);
}

function treesOf(trees: GeneralSubtrees | undefined): NameTrees {
  const bases = (trees ?? []).map(({ base }) => base);
  return {
    dnsNames: bases.flatMap(({ dNSName }) => (dNSName === undefined ? [] : [dNSName])),
    networks: bases.flatMap(({ iPAddress }) => (iPAddress === undefined ? [] : [networkOf(iPAddress)])),
  };
}

/** Parses the library's CIDR notation, such as "10.0.0.0/8". */
function networkOf(text: string): IpNetwork {
  const network = parseCidr(text);
  if (network === undefined) throw new DecodeError("x509: IP constraint contained invalid mask");
  return network;
}
