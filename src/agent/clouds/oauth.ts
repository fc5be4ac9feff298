/** OAuth 2.0 token requests and JWT assertions. Sources: RFC 6749, RFC 7523. */
import { decodePem } from "../../wire/x509/pem.ts";
import { textAt } from "../../lib/text/json-path.ts";
import { isSecret } from "../../lib/text/secret-text.ts";
import { requestJson, DiscoveryError, type CloudHost } from "./host.ts";

/** Rejects with a `ProconsulError`. */
export async function requestToken(
  host: CloudHost,
  url: string,
  form: Readonly<Record<string, string>>,
): Promise<string> {
  const response = await requestJson(host, {
    method: "POST",
    url,
    headers: { "Content-Type": "application/x-www-form-urlencoded", Accept: "application/json" },
    body: new URLSearchParams(form).toString(),
    secrets: Object.entries(form).flatMap(([name, value]) => (isSecret(name) ? [value] : [])),
  });
  return parseAccessToken(response);
}

/** Throws `DiscoveryError`. */
export function parseAccessToken(response: unknown, field = "access_token"): string {
  const token = textAt(response, field);
  if (token === "") throw new DiscoveryError("the cloud provider returned no token");
  return token;
}

/** Signs a JWT (RS256) with a PKCS #8 key; `header` identifies the key. Rejects with `DiscoveryError`. */
export async function signedToken(pem: string, header: object, claims: object): Promise<string> {
  const algorithm = { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256" };
  const block = decodePem(pem);
  const key = await crypto.subtle
    .importKey("pkcs8", Uint8Array.from(block?.bytes ?? []), algorithm, false, ["sign"])
    .catch((cause: unknown) => {
      throw new DiscoveryError("the private key is not an RSA key in PKCS #8", { cause });
    });
  const utf8 = new TextEncoder();
  const parts = [{ alg: "RS256", typ: "JWT", ...header }, claims].map((part) =>
    base64Url(utf8.encode(JSON.stringify(part))),
  );
  const signature = await crypto.subtle.sign(algorithm.name, key, utf8.encode(parts.join(".")));
  return [...parts, base64Url(new Uint8Array(signature))].join(".");
}

function base64Url(bytes: Uint8Array): string {
  return bytes.toBase64({ alphabet: "base64url", omitPadding: true });
}
