/**
 * Creates CAs and certificates with new P-256 keys, like Consul's `tlsutil/generate.go`.
 *
 * `wire/x509` does the encoding. This file generates keys, loads the CA's key, and signs.
 */
import {
  createHash,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  X509Certificate,
  type KeyObject,
} from "node:crypto";
import type { CaRequest, CertificatePair, CertificateRequest } from "../../cli/host.ts";
import { assert } from "../../lib/assert.ts";
import { withErrorPrefix, ProconsulError } from "../../lib/errors.ts";
import { CertificateError } from "../../lib/errors/certificate-error.ts";
import { parseIp, type IpBytes } from "../../lib/ip.ts";
import { checkIssued } from "../../wire/x509/check-issued.ts";
import { encodeSubject } from "../../wire/x509/names.ts";
import { certificateBytes } from "../../wire/x509/pem-certificate.ts";
import { encodePem } from "../../wire/x509/pem.ts";
import { readIssuer } from "../../wire/x509/read-certificate.ts";
import {
  encodeCertificate,
  encodeToBeSigned,
  type CertificateSpec,
} from "../../wire/x509/write-certificate.ts";
import { readPrivateKey, signingKey } from "../certificates/keys.ts";

const organization = "Proconsul";
const serialBytes = 16;
const dayMs = 86_400_000;
/** Consul's validity for zero days. Applies only to CAs. */
const authorityDaysIfZero = 365;

/** Creates a self-signed CA. Rejects with `CertificateError`. */
export async function createAuthority(request: CaRequest): Promise<CertificatePair> {
  const { nowMs } = request;
  const key = newKey();
  const serial = newSerial();
  const subject = encodeSubject({
    organization,
    commonName: request.commonName || `Proconsul Agent CA ${BigInt(`0x${serial.toString("hex")}`)}`,
  });

  const days = request.days === 0 ? authorityDaysIfZero : request.days;
  const keyId = keyIdOf(key.publicKey);
  const spec: Omit<CertificateSpec, "scheme"> = {
    serial,
    issuer: subject,
    subject,
    notBeforeMs: nowMs,
    notAfterMs: nowMs + days * dayMs,
    publicKey: key.publicKey,
    isAuthority: true,
    roles: [],
    subjectKeyId: keyId,
    authorityKeyId: keyId,
    dnsNames: [],
    ipAddresses: [],
    uris: request.uris,
    permittedDnsNames: request.permittedDnsNames,
  };

  const cert = explained("error generating CA certificate", () => signed(spec, key.privateKey));
  return { cert: encodePem({ label: "CERTIFICATE", bytes: cert }), key: key.pem };
}

/** Issues a certificate and verifies it as a client would. Rejects with `CertificateError`. */
export async function createCertificate(request: CertificateRequest): Promise<CertificatePair> {
  const { authority, nowMs, dnsNames, roles } = request;
  const signer = readPrivateKey(authority.key);
  const parentDer = explained("failed to parse CA", () => certificateBytes(authority.cert));
  const issuer = explained("failed to parse CA", () => readIssuer(parentDer));
  const parent = explained("failed to parse CA", () => openCertificate(parentDer));
  if (!parent.checkPrivateKey(signer)) {
    throw new CertificateError(
      "failed to create certificate: x509: provided PrivateKey doesn't match parent's PublicKey",
    );
  }

  const key = newKey();
  const ipAddresses = request.ipAddresses.map(readIp);
  const times = { notBeforeMs: nowMs, notAfterMs: nowMs + request.days * dayMs };
  const spec: Omit<CertificateSpec, "scheme"> = {
    ...times,
    serial: newSerial(),
    issuer: issuer.subject,
    subject: encodeSubject({ commonName: request.commonName }),
    publicKey: key.publicKey,
    isAuthority: false,
    roles,
    subjectKeyId: keyIdOf(key.publicKey),
    authorityKeyId: issuer.subjectKeyId,
    dnsNames,
    ipAddresses,
    uris: [],
    permittedDnsNames: [],
  };
  const cert = explained("failed to create certificate", () => signed(spec, signer));

  const problem = checkIssued({ ...times, dnsNames, ipAddresses }, issuer, nowMs);
  if (problem !== undefined) throw new CertificateError(problem);
  // An issuer name that does not round-trip byte for byte would break the chain, so fail here.
  if (!openCertificate(cert).checkIssued(parent)) {
    throw new CertificateError("x509: certificate signed by unknown authority");
  }
  return { cert: encodePem({ label: "CERTIFICATE", bytes: cert }), key: key.pem };
}

interface NewKey {
  readonly privateKey: KeyObject;
  /** SubjectPublicKeyInfo in DER. */
  readonly publicKey: Uint8Array;
  readonly pem: string;
}

function newKey(): NewKey {
  const { privateKey, publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return {
    privateKey,
    publicKey: publicKey.export({ type: "spki", format: "der" }),
    pem: privateKey.export({ type: "sec1", format: "pem" }).toString(),
  };
}

/** Returns a random, nonzero 128-bit serial number. */
function newSerial(): Buffer {
  for (;;) {
    const serial = randomBytes(serialBytes);
    if (serial.some((byte) => byte > 0)) return serial;
  }
}

/** The standard allows any unique value. This one matches Consul's. */
function keyIdOf(publicKey: Uint8Array): Uint8Array {
  return createHash("sha256").update(publicKey).digest();
}

function signed(spec: Omit<CertificateSpec, "scheme">, signer: KeyObject): Uint8Array {
  const { scheme, sign } = signingKey(signer);
  const body = encodeToBeSigned({ ...spec, scheme });
  const cert = encodeCertificate(body, scheme, sign(body));
  assert(
    openCertificate(cert).verify(createPublicKey(signer)),
    "a signer's public key verifies what it signed",
  );
  return cert;
}

function openCertificate(der: Uint8Array): X509Certificate {
  try {
    return new X509Certificate(der);
  } catch (error) {
    throw new CertificateError("x509: malformed certificate", { cause: error });
  }
}

function readIp(text: string): IpBytes {
  const ip = parseIp(text);
  // Consul writes an empty address, and then fails to parse its own certificate.
  if (ip === undefined) {
    throw new CertificateError(`failed to parse certificate: invalid IP address ${JSON.stringify(text)}`);
  }
  return ip;
}

/** Runs `work` and prefixes the message of any `ProconsulError` that it throws. */
function explained<Value>(prefix: string, work: () => Value): Value {
  return withErrorPrefix(prefix, { from: ProconsulError, to: CertificateError }, work);
}
