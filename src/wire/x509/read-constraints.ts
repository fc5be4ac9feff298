/** Parses the fields that decide whether a TLS peer accepts a certificate. Source: RFC 5280 section 4.2. */
import type { IpBytes, IpNetwork } from "../../lib/ip.ts";
import { DecodeError } from "../../lib/errors.ts";
import { DerReader, contextTag, tag, type DerValue } from "./der.ts";
import { extensionIds, roleIds, type TlsRole } from "./extensions.ts";
import type { NameTrees } from "./read-certificate.ts";
import { listExtensions, readNames } from "./read-leaf.ts";

/** A field is `undefined` if its extension is absent. */
export interface CertificateConstraints {
  readonly isVersionOne: boolean;
  readonly isAuthority: boolean | undefined;
  readonly pathLength: number | undefined;
  readonly usage: { readonly digitalSignature: boolean; readonly keyCertSign: boolean } | undefined;
  /** The roles that the extended key usage lists by name. */
  readonly roles: readonly TlsRole[] | undefined;
  /** OIDs of the critical extensions, in dotted form. */
  readonly critical: readonly string[];
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly IpBytes[];
  readonly permitted: NameTrees;
  readonly excluded: NameTrees;
  /** In DER. */
  readonly subject: Uint8Array;
  readonly altNames: readonly DerValue[];
  /** Name constraints of every form. */
  readonly bases: Readonly<Record<"permitted" | "excluded", readonly DerValue[]>>;
}

/** Reads a certificate in DER. Throws `DecodeError`. */
export function readConstraints(certificate: Uint8Array): CertificateConstraints {
  const fields = new DerReader(certificate).inside().inside().rest();
  const encoded = fields.find(({ type }) => type === contextTag(3));
  const extensions = encoded === undefined ? [] : listExtensions(new DerReader(encoded.content));
  const values = new Map(extensions.map(({ id, value }) => [id, value]));
  if (values.size < extensions.length) throw new DecodeError("x509: an extension is repeated");

  const open = (name: keyof typeof extensionIds): DerReader | undefined => {
    const value = values.get(extensionIds[name]);
    return value === undefined ? undefined : new DerReader(value);
  };

  const bits = open("keyUsage")?.next(tag.bitString).content;
  const hasBit = (mask: number): boolean => ((bits?.[1] ?? 0) & mask) !== 0;
  const purposes = open("extendedKeyUsage")
    ?.inside()
    .rest()
    .map(({ content }) => content.toHex());

  const names = readNames(values.get(extensionIds.subjectAltName) ?? Uint8Array.of(tag.sequence, 0));
  const trees = open("nameConstraints")?.inside();
  const permitted = basesOf(trees?.maybe(contextTag(0))?.content);
  const excluded = basesOf(trees?.maybe(contextTag(1))?.content);

  const isVersionOne = fields[0]?.type !== contextTag(0);
  return {
    isVersionOne,
    ...basicConstraintsOf(open("basicConstraints")?.inside()),
    usage: bits && { digitalSignature: hasBit(0x80), keyCertSign: hasBit(0x04) },
    roles: purposes && (["server", "client"] as const).filter((role) => purposes.includes(roleIds[role])),
    critical: extensions.filter(({ isCritical }) => isCritical).map(({ id }) => dotted(id)),
    dnsNames: names.dnsNames,
    ipAddresses: names.addresses.map(widen),
    permitted: treesOf(permitted),
    excluded: treesOf(excluded),
    subject: fields[isVersionOne ? 4 : 5]?.encoded ?? new Uint8Array(),
    altNames: open("subjectAltName")?.inside().rest() ?? [],
    bases: { permitted, excluded },
  };
}

function basicConstraintsOf(
  reader: DerReader | undefined,
): Pick<CertificateConstraints, "isAuthority" | "pathLength"> {
  if (reader === undefined) return { isAuthority: undefined, pathLength: undefined };
  const isAuthority = (reader.maybe(tag.boolean)?.content[0] ?? 0) !== 0;
  const pathLength = reader.maybe(tag.integer)?.content.reduce((sum, digit) => sum * 256 + digit, 0);
  if (!isAuthority && pathLength !== undefined) {
    throw new DecodeError("x509: basicConstraints has a pathlen without CA:TRUE");
  }
  return { isAuthority, pathLength };
}

function basesOf(encoded: Uint8Array = new Uint8Array()): readonly DerValue[] {
  return new DerReader(encoded).rest().map(({ content }) => new DerReader(content).next());
}

function treesOf(bases: readonly DerValue[]): NameTrees {
  const ofKind = (kind: number): readonly Uint8Array[] =>
    bases.filter(({ type }) => type === contextTag(kind, false)).map(({ content }) => content);
  return {
    dnsNames: ofKind(2).map((name) => new TextDecoder().decode(name)),
    networks: ofKind(7).map(networkOf),
  };
}

/** Parses an address that its mask follows. */
function networkOf(bytes: Uint8Array): IpNetwork {
  const half = bytes.length / 2;
  const hostBits = bytes.subarray(half).reduce((sum, byte) => sum + 32 - Math.clz32(byte ^ 0xff), 0);
  return { base: widen(bytes.subarray(0, half)), bits: 128 - hostBits };
}

/** Maps an IPv4 address into IPv6. */
function widen(address: Uint8Array): IpBytes {
  if (address.length === 16) return address;
  if (address.length !== 4) throw new DecodeError("x509: an IP address has an invalid length");
  return Uint8Array.of(...new Uint8Array(10), 0xff, 0xff, ...address);
}

function dotted(hex: string): string {
  const [first = 0, ...others] = (hex.match(/(?:[89a-f].)*[0-7]./gu) ?? []).map((arc) =>
    Uint8Array.fromHex(arc).reduce((sum, digit) => sum * 128 + (digit & 0x7f), 0),
  );
  const top = Math.min(2, Math.floor(first / 40));
  return [top, first - 40 * top, ...others].join(".");
}
