/** Reads PKCS #12 (.pfx) files, for which `node:crypto` has no API. */
import forge from "node-forge";
import { messageOf } from "../../lib/errors.ts";

/** Returns all RSA keys and certificates as PEM, unencrypted. Throws for a malformed file or a wrong password. */
export function pkcs12ToPem(bytes: Uint8Array, password: string): string {
  return decrypt(Buffer.from(bytes).toString("latin1"), password)
    .safeContents.flatMap(({ safeBags }) => safeBags)
    .map(
      ({ key, cert }) =>
        (key ? forge.pki.privateKeyToPem(key) : "") + (cert ? forge.pki.certificateToPem(cert) : ""),
    )
    .join("");
}

/**
 * The MAC and the legacy ciphers take the password in UTF-16 (RFC 7292), but PBES2, OpenSSL 3's default, takes it in
 * UTF-8 (RFC 8018). The library passes one string to both, so a non-ASCII password needs a second pass for PBES2.
 * An empty password is two zero bytes to OpenSSL, but no bytes (`undefined`) to Windows and Azure Key Vault.
 */
function decrypt(der: string, password: string | undefined): forge.pkcs12.Pkcs12Pfx {
  try {
    return forge.pkcs12.pkcs12FromAsn1(forge.asn1.fromDer(der), password);
  } catch (error) {
    if (password === "") return decrypt(der, undefined);
    const utf8 = Buffer.from(password ?? "").toString("latin1");
    if (utf8 === password || messageOf(error).includes("MAC")) throw error;
    // The first pass has verified the MAC, which is the third field.
    const file = forge.asn1.fromDer(der);
    return forge.pkcs12.pkcs12FromAsn1({ ...file, value: file.value.slice(0, 2) }, utf8);
  }
}
