/** Test helpers: CAs, certificate files and agent TLS configurations. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { CertificatePair } from "../../../cli/host.ts";
import type { Config } from "../../../config/config.ts";
import { testLoad } from "../../../config/testing/kit.ts";
import { issueCertificate, readCertificate } from "../../../wire/x509/issue.ts";
import { encodeSubject } from "../../../wire/x509/names.ts";
import { keyTools } from "../../certificates/keys.ts";
import { createAuthority, createCertificate } from "../../cli/certificates.ts";

const dayMs = 86_400_000;

/** A CA that writes its certificates to a directory. */ import { emptyName } from "../../../wire/x509/requests.ts";
import type { CertificateSpec } from "../../../wire/x509/write-certificate.ts";

export interface TestAuthority {
  readonly caFile: string;
  /** Issues a one-day certificate for these names. `daysAgo` backdates it, to make it expired. */
  issue(names: readonly string[], daysAgo?: number): Promise<IssuedFiles>;
  /** Issues a certificate like the mesh CA's: URI SANs and no subject. */
  issueFor(uris: readonly string[]): Promise<CertificatePair>;
}

export interface IssuedFiles extends CertificatePair {
  readonly certFile: string;
  readonly keyFile: string;
}

const yearMs = 365 * dayMs;

/** Creates a CA that is one year old. With `isIntermediate`, it is signed by a root that is then discarded. */
export async function testAuthority(folder: string, isIntermediate = false): Promise<TestAuthority> {
  mkdirSync(folder, { recursive: true });
  const nowMs = Date.now();
  const nameless = { commonName: "", permittedDnsNames: [], uris: [] };
  const root = await createAuthority({ ...nameless, days: 730, nowMs: nowMs - yearMs });
  const authority = isIntermediate ? await signedBy(root, nowMs) : root;
  const caFile = join(folder, "ca.pem");
  writeFileSync(caFile, authority.cert);

  let count = 0;
  return {
    caFile,
    issueFor: (uris) =>
      signedBy(authority, nowMs, { subject: emptyName, isAuthority: false, roles: ["client"], uris }),
    issue: async (names, daysAgo = 0) => {
      const made = await createCertificate({
        authority,
        days: 1,
        nowMs: nowMs - daysAgo * dayMs,
        commonName: names[0] ?? "",
        dnsNames: [...names],
        ipAddresses: [],
        roles: ["server", "client"],
      });

      count += 1;
      const certFile = join(folder, `cert-${count}.pem`);
      const keyFile = join(folder, `key-${count}.pem`);
      writeFileSync(certFile, made.cert);
      writeFileSync(keyFile, made.key);
      return { ...made, certFile, keyFile };
    },
  };
}

/** Returns a server configuration with these keys in `tls.internal_rpc`. */
export function tlsConfig(
  internalRpc: Readonly<Record<string, string | boolean>>,
  flags = "-server",
): Config {
  const file = { tls: { internal_rpc: internalRpc } };
  return testLoad(`${flags} -config-file f.json`, { "f.json": file }).config;
}

/** Issues an intermediate CA, unless `leaf` says otherwise. */
export async function signedBy(
  root: CertificatePair,
  nowMs: number,
  leaf: Partial<CertificateSpec> = {},
): Promise<CertificatePair> {
  const { subject, subjectKeyId } = readCertificate(root.cert);
  const key = await keyTools.generate({ type: "ec", bits: 256 });
  const { publicKey } = keyTools.open(key);

  const cert = issueCertificate(keyTools.open(root.key), {
    serial: Uint8Array.of(7),
    issuer: subject,
    subject: encodeSubject({ organization: "Test", commonName: "Intermediate" }),
    notBeforeMs: nowMs - yearMs,
    notAfterMs: nowMs + yearMs / 2,
    publicKey,
    isAuthority: true,
    roles: [],
    subjectKeyId: keyTools.sha1(publicKey),
    authorityKeyId: subjectKeyId,
    dnsNames: [],
    ipAddresses: [],
    uris: [],
    permittedDnsNames: [],
    ...leaf,
  });
  return { cert, key };
}
