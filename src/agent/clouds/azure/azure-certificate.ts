/** Client assertions signed with a certificate. Source: "Microsoft identity platform certificate credentials". */
import { createHash, createPrivateKey, randomUUID, X509Certificate, type KeyObject } from "node:crypto";
import { DiscoveryError, type CloudHost } from "../host.ts";
import { signedToken } from "../oauth.ts";
import { splitPlainCertificates } from "../../../lib/tls/pem.ts";

/** A file in PEM or PKCS #12 with a certificate and its RSA key. */
interface CertificateFile {
  readonly path: string;
  readonly password: string;
}

const assertionSeconds = 600;

/** `audience` is the URL of the token endpoint. Rejects with a `ProconsulError`. */
export async function certificateAssertion(
  file: CertificateFile,
  { client, audience }: { readonly client: string; readonly audience: string },
  host: CloudHost,
): Promise<string> {
  const { key, certificates } = await loadFile(file, host);
  const matching = certificates.find((one) => one.checkPrivateKey(key));
  if (matching === undefined) {
    throw new DiscoveryError(`${file.path}: no certificate matches the private key`);
  }

  const header = {
    x5t: createHash("sha1").update(matching.raw).digest("base64url"),
    // Subject name and issuer authentication needs the chain.
    x5c: [matching, ...certificates.filter((one) => one !== matching)].map(({ raw }) =>
      raw.toString("base64"),
    ),
  };

  const now = Math.floor(host.wallMs() / 1_000);
  const claims = {
    aud: audience,
    iss: client,
    sub: client,
    jti: randomUUID(),
    nbf: now,
    exp: now + assertionSeconds,
  };
  return signedToken(key.export({ type: "pkcs8", format: "pem" }).toString(), header, claims);
}

async function loadFile(
  { path, password }: CertificateFile,
  host: CloudHost,
): Promise<{ readonly key: KeyObject; readonly certificates: readonly X509Certificate[] }> {
  const bytes = await host.readBytes(path);
  try {
    const text = Buffer.from(bytes).toString("latin1");
    const pem = text.includes("-----BEGIN ")
      ? text
      : (await import("../pkcs12.ts")).pkcs12ToPem(bytes, password);
    return {
      key: createPrivateKey({ key: pem, passphrase: password }),
      certificates: splitPlainCertificates(pem).map((block) => new X509Certificate(block)),
    };
  } catch (cause) {
    throw new DiscoveryError(`${path}: no certificate and key in PEM or PKCS #12, or the password is wrong`, {
      cause,
    });
  }
}
