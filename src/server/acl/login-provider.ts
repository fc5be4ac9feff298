/** An OIDC provider: discovery and token verification. Source: OpenID Connect Core 1.0. */
import { checkOidcClaims } from "../../acl/jwt/claims.ts";
import { JwtError } from "../../acl/jwt/jwt.ts";
import type { ClaimSettings } from "../../acl/login/jwt-settings.ts";
import { LoginError } from "../../acl/login/method-error.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { CachedFetch } from "../jwt/cached-fetch.ts";
import {
  claimsSignedBy,
  discover,
  fetchedKeys,
  type KeySource,
  type ProviderMetadata,
  type ReadText,
} from "../jwt/key-source.ts";
import { textReader } from "./login-http.ts";
import { checkCaCert, type LoginDeps } from "./login-validator.ts";

export class IdentityProvider {
  readonly keys: KeySource;
  readonly #deps: LoginDeps;
  readonly #settings: ClaimSettings;
  readonly #read: ReadText;
  readonly #facts: CachedFetch<ProviderMetadata>;

  /** Throws `LoginError` for an invalid CA certificate. */
  constructor(deps: LoginDeps, settings: ClaimSettings) {
    checkCaCert(settings.OIDCDiscoveryCACert, "OIDCDiscoveryCACert");
    this.#deps = deps;
    this.#settings = settings;
    this.#read = textReader(deps.http, settings.OIDCDiscoveryCACert);
    this.#facts = new CachedFetch(deps.clock, () => discover(settings.OIDCDiscoveryURL, this.#read));
    this.keys = fetchedKeys(deps.clock, async () => this.#read((await this.facts()).keySetUrl));
  }

  /** Returns the cached discovery document. Rejects with `JwtError`; failures are not cached. */
  facts(): Promise<ProviderMetadata> {
    return this.#facts.current();
  }

  async probe(): Promise<void> {
    try {
      await this.facts();
    } catch (error) {
      if (!(error instanceof JwtError)) throw error;
      throw new LoginError(`error checking OIDCDiscoveryURL: ${error.message}`, { cause: error });
    }
  }

  /** Verifies a token and returns its claims. Empty `audiences` accepts any. Rejects with `JwtError`. */
  async claimsOf(token: string, audiences: readonly string[]): Promise<JsonObject> {
    const { OIDCDiscoveryURL: issuer, JWTSupportedAlgs: given } = this.#settings;
    const claims = await claimsSignedBy(this.keys, token, given.length === 0 ? ["RS256"] : given);
    checkOidcClaims(claims, { issuer, audiences }, this.#deps.clock.wallMs() / 1000);
    return claims;
  }
}
