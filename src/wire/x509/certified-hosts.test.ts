import { expect, test } from "bun:test";
import { certifiedHosts } from "./certified-hosts.ts";
import { der, tag } from "./der.ts";
import { issueCertificate } from "./issue.ts";
import { encodeSubject } from "./names.ts";

const publicKey = der(tag.sequence);

function certificate(commonName: string, dnsNames: readonly string[]): string {
  const subject = encodeSubject({ organization: "shop.example", commonName });
  const nothing = new Uint8Array();
  return issueCertificate(
    { publicKey, scheme: "ed25519", sign: () => nothing },
    {
      issuer: subject,
      subject,
      publicKey,
      serial: Uint8Array.of(1),
      notBeforeMs: 0,
      notAfterMs: 1,
      isAuthority: false,
      roles: ["server"],
      subjectKeyId: nothing,
      authorityKeyId: nothing,
      dnsNames,
      ipAddresses: [],
      uris: [],
      permittedDnsNames: [],
    },
  );
}

test.each([
  {
    description: "names",
    commonName: "a.example",
    dnsNames: ["B.example", "*.c.example"],
    is: ["b.example", "*.c.example"],
  },
  { description: "only a common name", commonName: "A.example", dnsNames: [], is: ["a.example"] },
  { description: "only a name for people", commonName: "Our shop", dnsNames: [], is: [] },
])("a certificate that has $description", ({ commonName, dnsNames, is }) => {
  expect(certifiedHosts(certificate(commonName, dnsNames))).toEqual(is);
});
