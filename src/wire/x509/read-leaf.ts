/** Fast parser for the few fields that are read from every issued leaf certificate. */
import { byteString } from "../../lib/bytes/byte-string.ts";
import { DecodeError } from "../../lib/errors.ts";
import { DerReader, contextTag, tag } from "./der.ts";
import { extensionIds } from "./extensions.ts";
import { certificateBytes } from "./pem-certificate.ts";

export interface LeafCertInfo {
  /** Big-endian, without leading zeros. */
  readonly serial: Uint8Array;
  /** Milliseconds since 1970. */
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly uris: readonly string[];
  readonly names: ParsedSans | undefined;
  /** Empty if absent. */
  readonly subjectKeyId: Uint8Array;
  /** Empty if absent. */
  readonly authorityKeyId: Uint8Array;
}

/** Parses the first PEM certificate. Throws `DecodeError`. */
export function readLeaf(pem: string): LeafCertInfo {
  return readLeafDer(certificateBytes(pem));
}

/** Throws `DecodeError`. */
export function readLeafDer(der: Uint8Array): LeafCertInfo {
  const body = new DerReader(der).inside().inside();
  body.maybe(contextTag(0));
  const serial = body.next(tag.integer).content;
  body.next(tag.sequence);
  body.next(tag.sequence);
  const validity = body.inside();
  const notBeforeMs = timeOf(validity);
  const notAfterMs = timeOf(validity);

  let extensions = new Map<string, Uint8Array>();
  while (!body.atEnd) {
    const { type, content } = body.next();
    if (type === contextTag(3)) extensions = readExtensions(new DerReader(content));
  }

  const encodedNames = extensions.get(extensionIds.subjectAltName);
  const names = encodedNames && readNames(encodedNames);
  return {
    serial: serial.subarray(
      Math.max(
        0,
        serial.findIndex((digit) => digit > 0),
      ),
    ),
    notBeforeMs,
    notAfterMs,
    uris: names?.uris ?? [],
    names,
    subjectKeyId: ownKeyIdOf(extensions.get(extensionIds.subjectKeyId)),
    authorityKeyId: keyIdOf(extensions.get(extensionIds.authorityKeyId)),
  };
}

/** Returns extension values by OID in hex. Throws `DecodeError`. */
export function readExtensions(reader: DerReader): Map<string, Uint8Array> {
  return new Map(listExtensions(reader).map(({ id, value }) => [id, value]));
}

interface Extension {
  /** OID in hex. */
  readonly id: string;
  readonly isCritical: boolean;
  readonly value: Uint8Array;
}

/** Throws `DecodeError`. */
export function listExtensions(reader: DerReader): readonly Extension[] {
  const all = reader.inside();
  const found: Extension[] = [];
  while (!all.atEnd) {
    const one = all.inside();
    const id = one.next(tag.oid).content.toHex();
    const isCritical = (one.maybe(tag.boolean)?.content[0] ?? 0) !== 0;
    found.push({ id, isCritical, value: one.next(tag.octetString).content });
  }
  return found;
}

/** Parsed subject alternative names, by type. */
export interface ParsedSans {
  readonly uris: readonly string[];
  readonly dnsNames: readonly string[];
  readonly emailAddresses: readonly string[];
  /** 4 or 16 bytes each. */
  readonly addresses: readonly Uint8Array[];
}

/** Throws `DecodeError`. */
export function readNames(bytes: Uint8Array): ParsedSans {
  const all = new DerReader(bytes).inside();
  const found = { uris: [] as string[], dnsNames: [] as string[], emailAddresses: [] as string[] };
  const addresses: Uint8Array[] = [];
  while (!all.atEnd) {
    const { type, content } = all.next();
    if (type === contextTag(1, false)) found.emailAddresses.push(asciiOf(content));
    else if (type === contextTag(2, false)) found.dnsNames.push(asciiOf(content));
    else if (type === contextTag(6, false)) found.uris.push(asciiOf(content));
    else if (type === contextTag(7, false)) addresses.push(content);
  }
  return { ...found, addresses };
}

function asciiOf(bytes: Uint8Array): string {
  if (bytes.some((byte) => byte > 0x7f)) throw new DecodeError("x509: a name that is not ASCII");
  return byteString(bytes);
}

function ownKeyIdOf(bytes: Uint8Array | undefined): Uint8Array {
  return bytes === undefined ? new Uint8Array() : new DerReader(bytes).next(tag.octetString).content;
}

function keyIdOf(bytes: Uint8Array | undefined): Uint8Array {
  if (bytes === undefined) return new Uint8Array();
  return new DerReader(bytes).inside().maybe(contextTag(0, false))?.content ?? new Uint8Array();
}

/** UTCTime has two digits for the year, 1950 to 2049; GeneralizedTime has four. */
function timeOf(reader: DerReader): number {
  const { type, content } = reader.next();
  const text = asciiOf(content);
  const digits = type === tag.utcTime ? `${Number(text.slice(0, 2)) < 50 ? "20" : "19"}${text}` : text;
  const [, year, month, day, hour, minute, second] =
    /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/u.exec(digits) ?? [];
  // oxlint-disable-next-line no-restricted-globals -- reads the text, not the present.
  const atMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
  if (Number.isNaN(atMs)) throw new DecodeError("x509: invalid time");
  return atMs;
}
