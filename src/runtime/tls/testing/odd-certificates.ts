/** Builds certificates that the product's own CA never issues. */
import { constants, createHash, generateKeyPairSync, sign, type KeyObject } from "node:crypto";
import { renderPem } from "../../../lib/tls/pem.ts";
import { contextTag, der, tag } from "../../../wire/x509/der.ts";
import { extensionIds } from "../../../wire/x509/extensions.ts";
import { validityBytes } from "../../../wire/x509/write-certificate.ts";

interface Keys {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

export interface OddSpec {
  readonly name?: string;
  /** Default: self-signed. */
  readonly issuer?: OddCertificate;
  readonly keys?: Keys;
  readonly serial?: number;
  /** Validity in days from now. */
  readonly days?: readonly [from: number, to: number];
  /** Default: SHA-256. The others need an RSA issuer. */
  readonly scheme?: "md5" | "sha1" | "pss";
  /** Without any, the certificate has version 1. */
  readonly extensions?: readonly Uint8Array[];
}

export interface OddCertificate {
  readonly cert: string;
  readonly key: string;
  readonly keys: Keys;
  readonly name: string;
}

const algorithms: Readonly<Record<string, string>> = {
  ec: "300a06082a8648ce3d040302",
  ed25519: "300506032b6570",
  rsa: "300d06092a864886f70d01010b0500",
  md5: "300d06092a864886f70d0101040500",
  sha1: "300d06092a864886f70d0101050500",
  pss:
    "304106092a864886f70d01010a3034a00f300d06096086480165030402010500" +
    "a11c301a06092a864886f70d010108300d06096086480165030402010500a203020120",
};
const yes = der(tag.boolean, Uint8Array.of(0xff));
const sequence = (...parts: readonly Uint8Array[]): Uint8Array => der(tag.sequence, ...parts);
const integer = (value: number): Uint8Array => der(tag.integer, Uint8Array.of(value));
const oid = (hex: string): Uint8Array => der(tag.oid, Uint8Array.fromHex(hex));
const nameOf = (name: string): Uint8Array =>
  name === "" ? sequence() : sequence(der(tag.set, sequence(oid("550403"), der(0x0c, Buffer.from(name)))));
const keyId = (label: string): Uint8Array => createHash("sha1").update(label).digest();
const extension = (id: string, value: Uint8Array, isCritical = false): Uint8Array =>
  sequence(oid(id), ...(isCritical ? [yes] : []), der(tag.octetString, value));

/** Encodes an IPv4 address with an optional mask, `CN=…`, `UPN=…`, `EMAIL=…`, `URI=…`, a URL or a DNS name. */
function generalName(name: string): Uint8Array {
  const [form, value = ""] = name.split("=");
  if (form === "CN") return der(contextTag(4), nameOf(value));
  if (form === "UPN") {
    return der(contextTag(0), oid("2b060104018237140203"), der(contextTag(0), der(0x0c, Buffer.from(value))));
  }
  if (form === "EMAIL" || form === "URI") {
    return der(contextTag(form === "URI" ? 6 : 1, false), Buffer.from(value));
  }
  if (/^[\d./]+$/u.test(name)) return der(contextTag(7, false), Uint8Array.from(name.split(/[./]/u), Number));
  return der(contextTag(name.includes("://") ? 6 : 2, false), Buffer.from(name));
}

const subtrees = (kind: number, names: readonly string[]): Uint8Array =>
  extension(
    extensionIds.nameConstraints,
    sequence(der(contextTag(kind), ...names.map((name) => sequence(generalName(name))))),
    true,
  );
const purposes = { server: "2b06010505070301", client: "2b06010505070302", any: "551d2500" };

export const ext = {
  raw: (id: string, hex: string, isCritical = false) => extension(id, Uint8Array.fromHex(hex), isCritical),
  authority: (...pathLength: readonly number[]) =>
    extension(extensionIds.basicConstraints, sequence(yes, ...pathLength.map(integer)), true),
  usage: (bits: number) => extension(extensionIds.keyUsage, der(tag.bitString, Uint8Array.of(0, bits))),
  purposes: (...names: readonly (keyof typeof purposes)[]) =>
    extension(extensionIds.extendedKeyUsage, sequence(...names.map((name) => oid(purposes[name])))),
  names: (...names: readonly string[]) =>
    extension(extensionIds.subjectAltName, sequence(...names.map(generalName))),
  permits: (...names: readonly string[]) => subtrees(0, names),
  excludes: (...names: readonly string[]) => subtrees(1, names),
  keyId: (label: string) => extension(extensionIds.subjectKeyId, der(tag.octetString, keyId(label))),
  issuerKeyId: (label: string) =>
    extension(extensionIds.authorityKeyId, sequence(der(contextTag(0, false), keyId(label)))),
  issuerSerial: (name: string, serial: number) =>
    extension(
      extensionIds.authorityKeyId,
      sequence(
        der(contextTag(1), der(contextTag(4), nameOf(name))),
        der(contextTag(2, false), Uint8Array.of(serial)),
      ),
    ),
};

export function oddCertificate(spec: OddSpec): OddCertificate {
  const { name = "leaf", serial = 1, days = [-1, 300], extensions = [], scheme } = spec;
  const keys = spec.keys ?? generateKeyPairSync("ec", { namedCurve: "P-256" });
  const issuer = spec.issuer ?? { name, keys };
  const key = issuer.keys.privateKey;
  const algorithm = Uint8Array.fromHex(algorithms[scheme ?? key.asymmetricKeyType ?? ""] ?? "");

  const atMs = (day: number): number => Date.now() + day * 86_400_000;
  const body = sequence(
    ...(extensions.length === 0 ? [] : [der(contextTag(0), integer(2))]),
    integer(serial),
    algorithm,
    nameOf(issuer.name),
    validityBytes({ notBeforeMs: atMs(days[0]), notAfterMs: atMs(days[1]) }),
    nameOf(name),
    keys.publicKey.export({ type: "spki", format: "der" }),
    ...(extensions.length === 0 ? [] : [der(contextTag(3), sequence(...extensions))]),
  );

  const signature =
    scheme === "pss"
      ? sign("sha256", body, { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: 32 })
      : sign(key.asymmetricKeyType === "ed25519" ? null : (scheme ?? "sha256"), body, key);
  const cert = renderPem(
    "CERTIFICATE",
    sequence(body, algorithm, der(tag.bitString, Uint8Array.of(0), signature)),
  );
  return { cert, key: String(keys.privateKey.export({ type: "pkcs8", format: "pem" })), keys, name };
}
