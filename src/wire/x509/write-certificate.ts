/** Encodes the TBSCertificate and the signed certificate. Source: RFC 5280 section 4.1. */
import { assert } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/errors.ts";
import { der, contextTag, tag } from "./der.ts";
import { encodeExtensions, type ExtensionSpec } from "./extensions.ts";

/** Signature algorithm: key type and hash. */
export type SignatureScheme = "ecdsa-sha256" | "ecdsa-sha384" | "ecdsa-sha512" | "rsa-sha256" | "ed25519";

/** A certificate before it is signed. */
export interface CertificateSpec extends ExtensionSpec {
  /** Big-endian, positive. */
  readonly serial: Uint8Array;
  /** DER of the names. */
  readonly issuer: Uint8Array;
  readonly subject: Uint8Array;
  /** Milliseconds since 1970; the certificate keeps whole seconds. */
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** SubjectPublicKeyInfo in DER. */
  readonly publicKey: Uint8Array;
  readonly scheme: SignatureScheme;
}

/** AlgorithmIdentifier in DER, as hex. RSA has a NULL in it, the others nothing: RFC 3279 and RFC 8410. */
const schemes: Readonly<Record<SignatureScheme, string>> = {
  "ecdsa-sha256": "300a06082a8648ce3d040302",
  "ecdsa-sha384": "300a06082a8648ce3d040303",
  "ecdsa-sha512": "300a06082a8648ce3d040304",
  "rsa-sha256": "300d06092a864886f70d01010b0500",
  ed25519: "300506032b6570",
};

const versionThree = 2;
const emptyNameLength = 2;
const utcYears = { first: 1950, last: 2049 };

/**
 * Encodes the TBSCertificate.
 *
 * Throws `DecodeError` for a non-ASCII name or an unrepresentable time.
 */
export function encodeToBeSigned(spec: CertificateSpec): Uint8Array {
  assert(
    spec.serial.some((byte) => byte > 0),
    "a serial number is positive",
  );
  const { subject } = spec;
  const extensions = encodeExtensions(spec, subject.length > emptyNameLength);
  return der(
    tag.sequence,
    der(contextTag(0), der(tag.integer, Uint8Array.of(versionThree))),
    der(tag.integer, new Uint8Array(toInteger(spec.serial))),
    algorithmBytes(spec.scheme),
    // Names are copied verbatim: the issuer must match the CA's subject byte for byte.
    spec.issuer,
    validityBytes(spec),
    subject,
    spec.publicKey,
    der(contextTag(3), extensions),
  );
}

/** Assembles the DER certificate from the TBSCertificate and its signature. */
export function encodeCertificate(
  toBeSigned: Uint8Array,
  scheme: SignatureScheme,
  signature: Uint8Array,
): Uint8Array {
  const bits = der(tag.bitString, Uint8Array.of(0), signature);
  return der(tag.sequence, toBeSigned, algorithmBytes(scheme), bits);
}

/** Returns the scheme's AlgorithmIdentifier in DER. */
export function algorithmBytes(scheme: SignatureScheme): Uint8Array {
  return Uint8Array.fromHex(schemes[scheme]);
}

/** Inverts `algorithmBytes`. Returns `undefined` for an unsupported algorithm. */
export function schemeOfAlgorithm(bytes: Uint8Array): SignatureScheme | undefined {
  const wanted = bytes.toHex();
  return (Object.keys(schemes) as SignatureScheme[]).find((one) => schemes[one] === wanted);
}

/** Encodes the validity period. Throws `DecodeError` for an unrepresentable time. */
export function validityBytes(period: Pick<CertificateSpec, "notBeforeMs" | "notAfterMs">): Uint8Array {
  return der(tag.sequence, timeBytes(period.notBeforeMs), timeBytes(period.notAfterMs));
}

/** Encodes the content of a positive INTEGER: strips leading zeros, but adds one if the top bit is set. */
export function toInteger(serial: Uint8Array): ArrayBuffer {
  const digits = serial.subarray(serial.findIndex((byte) => byte > 0));
  return Uint8Array.from((digits[0] ?? 0) > 0x7f ? [0, ...digits] : digits).buffer;
}

function timeBytes(epochMs: number): Uint8Array {
  // oxlint-disable-next-line no-restricted-globals -- names the second, not the present.
  const date = new Date(Math.floor(epochMs / 1000) * 1000);
  const year = date.getUTCFullYear();
  if (!(year >= 0 && year <= 9999)) {
    throw new DecodeError("asn1: structure error: cannot represent time as GeneralizedTime");
  }
  const digits = date.toISOString().replaceAll(/[-T:]|\.000/gu, "");
  const isShort = year >= utcYears.first && year <= utcYears.last;
  const text = new TextEncoder().encode(isShort ? digits.slice(2) : digits);
  return der(isShort ? tag.utcTime : tag.generalizedTime, text);
}
