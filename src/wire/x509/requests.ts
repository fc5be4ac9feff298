/** Certificate signing requests (CSRs). Source: RFC 2986. */
import { DecodeError } from "../../lib/errors.ts";
import { parseIp, type IpBytes } from "../../lib/ip.ts";
import { der, DerReader, contextTag, tag } from "./der.ts";
import { constraintsExtension, extensionIds, namesExtension, type AlternativeNames } from "./extensions.ts";
import type { SignedBytes, SigningKey } from "./keys.ts";
import { readExtensions, readNames } from "./read-leaf.ts";
import { decodePem, encodePem } from "./pem.ts";
import { algorithmBytes, schemeOfAlgorithm } from "./write-certificate.ts";

export interface ParsedCsr extends AlternativeNames {
  /** Subject name in DER; `emptyName` if there is none. */
  readonly subject: Uint8Array;
  /** SubjectPublicKeyInfo in DER. */
  readonly publicKey: Uint8Array;
  readonly emailAddresses: readonly string[];
  /** The CSR itself, for external signers. */
  readonly pem: string;
  /** The signed data and signature; `undefined` for an unsupported algorithm. */
  readonly signed: SignedBytes | undefined;
}

/** An empty distinguished name in DER. */
export const emptyName: Uint8Array = Uint8Array.of(tag.sequence, 0);

const label = "CERTIFICATE REQUEST";
/** PKCS #9's attribute that holds extensions, 1.2.840.113549.1.9.14. */
const extensionRequest = Uint8Array.of(0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x09, 0x0e);

/** Parses a PEM CSR. The caller must verify the signature. Throws `DecodeError`. */
export function readRequest(pem: string): ParsedCsr {
  const block = decodePem(pem);
  if (block === undefined) throw new DecodeError("no PEM-encoded data found");
  if (block.label !== label) throw new DecodeError(`first PEM-block should be ${label} type`);

  const request = new DerReader(block.bytes).inside();
  const info = request.next(tag.sequence);
  const algorithm = request.next(tag.sequence).encoded;
  // The first byte counts the unused bits of the last one: none.
  const signature = request.next(tag.bitString).content.subarray(1);

  const fields = new DerReader(info.content);
  fields.next(tag.integer);
  const subject = fields.next(tag.sequence).encoded;
  const publicKey = fields.next(tag.sequence).encoded;
  const names = requestedSans(fields);
  const scheme = schemeOfAlgorithm(algorithm);

  return {
    subject,
    publicKey,
    pem: encodePem(block),
    uris: names?.uris ?? [],
    dnsNames: names?.dnsNames ?? [],
    emailAddresses: names?.emailAddresses ?? [],
    ipAddresses: (names?.addresses ?? []).map(addressOf),
    signed: scheme === undefined ? undefined : { scheme, body: info.encoded, signature },
  };
}

function requestedSans(fields: DerReader): ReturnType<typeof readNames> | undefined {
  const attributes = new DerReader(fields.maybe(contextTag(0))?.content ?? new Uint8Array());
  while (!attributes.atEnd) {
    const attribute = attributes.inside();
    if (attribute.next(tag.oid).content.toHex() !== extensionRequest.toHex()) continue;
    const wanted = readExtensions(attribute.inside(tag.set)).get(extensionIds.subjectAltName);
    if (wanted !== undefined) return readNames(wanted);
  }
  return undefined;
}

function addressOf(bytes: Uint8Array): IpBytes {
  const ip = bytes.length === 4 ? parseIp(bytes.join(".")) : bytes.length === 16 ? bytes : undefined;
  if (ip === undefined) throw new DecodeError("x509: cannot parse IP address of certificate request");
  return ip;
}

/** Creates a PEM CSR. Throws `DecodeError` for a non-ASCII name. */
export function writeRequest(
  key: SigningKey,
  wanted: AlternativeNames & { readonly isAuthority?: boolean; readonly subject?: Uint8Array },
): string {
  const constraints = wanted.isAuthority === true ? [constraintsExtension({ isAuthority: true })] : [];
  const values = der(tag.set, der(tag.sequence, ...constraints, namesExtension(wanted, true)));
  const attribute = der(tag.sequence, der(tag.oid, extensionRequest), values);
  const info = der(
    tag.sequence,
    der(tag.integer, Uint8Array.of(0)),
    wanted.subject ?? emptyName,
    key.publicKey,
    der(contextTag(0), attribute),
  );
  const signature = der(tag.bitString, Uint8Array.of(0), key.sign(info));
  return encodePem({ label, bytes: der(tag.sequence, info, algorithmBytes(key.scheme), signature) });
}
