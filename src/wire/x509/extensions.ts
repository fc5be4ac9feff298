/** Encodes certificate extensions in Consul's order. Source: RFC 5280 section 4.2. */
import { DecodeError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { isIpv4, type IpBytes } from "../../lib/ip.ts";
import { der, contextTag, tag } from "./der.ts";

/** Extended key usage: TLS server or client authentication. */
export type TlsRole = "server" | "client";

export interface ExtensionSpec {
  /** Maximum number of CAs below this one; unlimited if absent. */
  readonly pathLength?: number;
  /** Adds the data encipherment and key agreement usages, as Consul's mesh does. */
  readonly isForMesh?: boolean;
  /** A CA signs certificates and CRLs. Others get digital signature and key encipherment. */
  readonly isAuthority: boolean;
  /** Encoded in this order; empty allows any purpose. */
  readonly roles: readonly TlsRole[];
  readonly subjectKeyId: Uint8Array;
  /** The issuer's; left out if empty. */
  readonly authorityKeyId: Uint8Array;
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly IpBytes[];
  readonly uris: readonly string[];
  /** Name constraints of a CA; empty for none. */
  readonly permittedDnsNames: readonly string[];
}

/** Extension OIDs (2.5.29.x) as DER hex. */
export const extensionIds = {
  subjectKeyId: "551d0e",
  keyUsage: "551d0f",
  subjectAltName: "551d11",
  basicConstraints: "551d13",
  nameConstraints: "551d1e",
  authorityKeyId: "551d23",
  extendedKeyUsage: "551d25",
} as const;

/** OIDs 1.3.6.1.5.5.7.3.x. */
export const roleIds: Readonly<Record<TlsRole, string>> = {
  server: "2b06010505070301",
  client: "2b06010505070302",
};

/**
 * KeyUsage bit strings as [unused bit count, bits]. From the left: digitalSignature, nonRepudiation, keyEncipherment,
 * dataEncipherment, keyAgreement, keyCertSign, cRLSign.
 */
const usages = { authority: [1, 0x86], mesh: [3, 0xb8], tls: [5, 0xa0] } as const;

/**
 * Encodes the extensions as DER. Marks the SANs critical if there is no subject. Throws `DecodeError` for a non-ASCII
 * name or URI.
 */
export function encodeExtensions(spec: ExtensionSpec, hasSubject = true): Uint8Array {
  const usage = usages[spec.isAuthority ? "authority" : spec.isForMesh === true ? "mesh" : "tls"];
  const roles = spec.roles.map((role) => der(tag.oid, Uint8Array.fromHex(roleIds[role])));
  const hasNames = spec.dnsNames.length + spec.ipAddresses.length + spec.uris.length > 0;
  const all = [
    extension("keyUsage", der(tag.bitString, Uint8Array.from(usage)), true),
    ...(roles.length === 0 ? [] : [extension("extendedKeyUsage", der(tag.sequence, ...roles))]),
    constraintsExtension(spec),
    extension("subjectKeyId", der(tag.octetString, spec.subjectKeyId)),
    ...(spec.authorityKeyId.length === 0 ? [] : [issuerExtension(spec.authorityKeyId)]),
    ...(hasNames ? [namesExtension(spec, !hasSubject)] : []),
    ...(spec.permittedDnsNames.length === 0 ? [] : [nameConstraintsExtension(spec.permittedDnsNames)]),
  ];
  return der(tag.sequence, ...all);
}

/** Subject alternative names (SANs). */
export type AlternativeNames = Pick<ExtensionSpec, "dnsNames" | "ipAddresses" | "uris">;

/** Throws `DecodeError` for a name that is not ASCII. */
export function namesExtension(
  { dnsNames, ipAddresses, uris }: AlternativeNames,
  critical: boolean,
): Uint8Array {
  const names = [
    ...dnsNames.map((name) => der(contextTag(2, false), ascii(name))),
    ...ipAddresses.map((ip) => der(contextTag(7, false), isIpv4(ip) ? ip.subarray(12) : ip)),
    ...uris.map((uri) => der(contextTag(6, false), ascii(uri))),
  ];
  return extension("subjectAltName", der(tag.sequence, ...names), critical);
}

/** Encodes the basicConstraints extension. */
export function constraintsExtension({
  isAuthority,
  pathLength,
}: Pick<ExtensionSpec, "isAuthority" | "pathLength">): Uint8Array {
  const parts = [
    ...(isAuthority ? [yes] : []),
    ...(pathLength === undefined ? [] : [der(tag.integer, Uint8Array.of(pathLength))]),
  ];
  return extension("basicConstraints", der(tag.sequence, ...parts), true);
}

/** Encodes the authorityKeyIdentifier extension. */
export function issuerExtension(keyId: Uint8Array): Uint8Array {
  return extension("authorityKeyId", der(tag.sequence, der(contextTag(0, false), keyId)));
}

function nameConstraintsExtension(domains: readonly string[]): Uint8Array {
  const trees = domains.map((domain) => der(tag.sequence, der(contextTag(2, false), ascii(domain))));
  return extension("nameConstraints", der(tag.sequence, der(contextTag(0), ...trees)), true);
}

const yes = Uint8Array.of(tag.boolean, 1, 0xff);

function extension(id: keyof typeof extensionIds, value: Uint8Array, critical = false): Uint8Array {
  const parts = [
    der(tag.oid, Uint8Array.fromHex(extensionIds[id])),
    ...(critical ? [yes] : []),
    der(tag.octetString, value),
  ];
  return der(tag.sequence, ...parts);
}

function ascii(text: string): Uint8Array {
  if (!/^[\0-\x7f]*$/u.test(text)) {
    throw new DecodeError(`x509: ${quoteGo(text)} cannot be encoded as an IA5String`);
  }
  return new TextEncoder().encode(text);
}
