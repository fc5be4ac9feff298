/** Signs the JWTs with which an `oidc` auth method authenticates to its provider. Source: RFC 7523, section 2.2. */
import { createPrivateKey, randomUUID, sign, type KeyObject } from "node:crypto";
import type { ClientAssertion } from "../../acl/login/jwt-settings.ts";
import { LoginError } from "../../acl/login/method-error.ts";

const lifetimeSeconds = 300;

const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");

function parseKey(pem: string): KeyObject | undefined {
  try {
    return createPrivateKey(pem);
  } catch {
    // Truncated, encrypted, or not a private key.
    return undefined;
  }
}

export class AssertionSigner {
  readonly #clientId: string;
  readonly #audience: readonly string[];
  readonly #key: KeyObject;

  /** Throws `LoginError` for an invalid key. */
  constructor(clientId: string, { audience, pemKey }: ClientAssertion) {
    const key = parseKey(pemKey);
    if (key?.asymmetricKeyType !== "rsa") {
      throw new LoginError("'OIDCClientAssertion.PrivateKey.PemKey' must be an RSA private key in PEM form");
    }
    this.#clientId = clientId;
    this.#audience = audience;
    this.#key = key;
  }

  /** Returns the form fields that authenticate one token request. */
  fields(nowMs: number): Readonly<Record<string, string>> {
    const id = this.#clientId;
    const now = Math.floor(nowMs / 1000);
    const aud = this.#audience.length === 1 ? this.#audience[0] : this.#audience;
    const claims = { iss: id, sub: id, aud, jti: randomUUID(), iat: now, exp: now + lifetimeSeconds };
    const text = `${encode({ alg: "RS256", typ: "JWT" })}.${encode(claims)}`;
    return {
      client_id: id,
      client_assertion_type: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
      client_assertion: `${text}.${sign("sha256", Buffer.from(text), this.#key).toString("base64url")}`,
    };
  }
}
