/** The `jwt` auth method: verifies a token's signature and claims. */
import { checkClaims, selectClaims } from "../../acl/jwt/claims.ts";
import { JwtError } from "../../acl/jwt/jwt.ts";
import type { Identity, BindingSchema } from "../../acl/login/identity.ts";
import { ClaimIdentities, claimRules, jwtSettings, type JwtSettings } from "../../acl/login/jwt-settings.ts";
import { LoginError } from "../../acl/login/method-error.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { claimsSignedBy, fetchedKeys, fixedKeys, type KeySource } from "../jwt/key-source.ts";
import { textReader } from "./login-http.ts";
import { IdentityProvider } from "./login-provider.ts";
import { checkCaCert, type LoginDeps, type Validator } from "./login-validator.ts";

export class JwtValidator implements Validator {
  readonly bindingSchema: BindingSchema;
  readonly #identities: ClaimIdentities;
  readonly #settings: JwtSettings;
  readonly #deps: LoginDeps;
  readonly #provider: IdentityProvider | undefined;
  readonly #keys: KeySource;

  /** Throws `LoginError` or `JwtError` for an invalid `Config`. */
  constructor(deps: LoginDeps, config: JsonObject | null) {
    const settings = jwtSettings(config);
    this.#deps = deps;
    this.#settings = settings;
    this.#identities = new ClaimIdentities(settings);
    this.bindingSchema = this.#identities.bindingSchema;
    this.#provider = settings.OIDCDiscoveryURL === "" ? undefined : new IdentityProvider(deps, settings);
    this.#keys = this.#provider?.keys ?? keysOf(deps, settings);
  }

  async probe(): Promise<void> {
    if (this.#provider !== undefined) return this.#provider.probe();
    try {
      await this.#keys.current();
    } catch (error) {
      if (!(error instanceof JwtError)) throw error;
      throw new LoginError(`error checking JWKSURL: ${error.message}`, { cause: error });
    }
  }

  async identify(token: string): Promise<Identity> {
    if (token === "") throw new LoginError("missing jwt");
    const { JWTSupportedAlgs, BoundAudiences, ClaimMappings, ListClaimMappings } = this.#settings;
    let claims: JsonObject;
    if (this.#provider === undefined) {
      claims = await claimsSignedBy(this.#keys, token, JWTSupportedAlgs);
      checkClaims(claims, claimRules(this.#settings), this.#deps.clock.wallMs() / 1000);
    } else claims = await this.#provider.claimsOf(token, BoundAudiences);
    const selected = selectClaims(claims, { values: ClaimMappings, lists: ListClaimMappings });
    return this.#identities.of(selected, claims["sub"]);
  }
}

function keysOf({ clock, http }: LoginDeps, settings: JwtSettings): KeySource {
  const { JWTValidationPubKeys, JWKSURL, JWKSCACert } = settings;
  if (JWTValidationPubKeys.length > 0) return fixedKeys(JWTValidationPubKeys);
  checkCaCert(JWKSCACert, "JWKSCACert");
  const read = textReader(http, JWKSCACert);
  return fetchedKeys(clock, () => read(JWKSURL));
}
