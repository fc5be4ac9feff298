import { expect, test } from "bun:test";
import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { crossSign, issueCertificate, readCertificate } from "../../wire/x509/issue.ts";
import { encodeSubject } from "../../wire/x509/names.ts";
import { signingKey } from "./keys.ts";

const serial = Uint8Array.of(1);

function authority(commonName: string, notAfterMs: number) {
  const key = signingKey(generateKeyPairSync("ec", { namedCurve: "P-256" }).privateKey);
  const subject = encodeSubject({ commonName });
  const keyId = Buffer.from(commonName);
  const pem = issueCertificate(key, {
    serial,
    issuer: subject,
    subject,
    notBeforeMs: 0,
    notAfterMs,
    publicKey: key.publicKey,
    isAuthority: true,
    subjectKeyId: keyId,
    authorityKeyId: keyId,
    roles: [],
    dnsNames: [],
    ipAddresses: [],
    uris: [],
    permittedDnsNames: [],
  });
  return { key, pem };
}

// From 2050, a certificate's dates have another ASN.1 type.
test.each(["2049-12-31T23:59:59Z", "2050-01-01T00:00:00Z", "2127-06-01T00:00:00Z"])(
  "a root is cross-signed until %s",
  (end) => {
    const notAfterMs = Date.parse(end);
    const [former, next] = [authority("former", notAfterMs), authority("next", notAfterMs)];
    const issuer = readCertificate(former.pem);
    const signed = new X509Certificate(
      crossSign(former.key, next.pem, { issuer, serial, notBeforeMs: 0, notAfterMs }),
    );

    expect([signed.subject, signed.issuer]).toEqual(["CN=next", "CN=former"]);
    expect([issuer.notAfterMs, Date.parse(signed.validTo)]).toEqual([notAfterMs, notAfterMs]);
    expect(signed.verify(new X509Certificate(former.pem).publicKey)).toBe(true);
  },
);
