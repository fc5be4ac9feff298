/**
 * The `oidc` auth method: browser login at an identity provider.
 *
 * The client requests an authorization URL (`begin`), the provider redirects the browser to the client with a code, and
 * the client submits the code (`finish`). Sources: OpenID Connect Core 1.0 (code flow), RFC 7636 (PKCE).
 */
import { selectClaims } from "../../acl/jwt/claims.ts";
import { JwtError } from "../../acl/jwt/jwt.ts";
import type { Identity, BindingSchema } from "../../acl/login/identity.ts";
import {
  ClaimIdentities,
  clientAssertionOf,
  isAllowedRedirect,
  oidcSettings,
  type OidcSettings,
} from "../../acl/login/jwt-settings.ts";
import { LoginError } from "../../acl/login/method-error.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { any } from "../../wire/schema/collections.ts";
import { jsonObject } from "../jwt/key-source.ts";
import { AssertionSigner } from "./login-assertion.ts";
import type { LoginReply } from "./login-http.ts";
import { IdentityProvider } from "./login-provider.ts";
import { challengeOf, freshNonce, openState, sealState, type LoginState } from "./login-state.ts";
import type { LoginDeps, Validator } from "./login-validator.ts";

/** Time allowed to complete a login at the provider. */
const loginMs = 10 * 60_000;
/** The metadata travels in a URL, whose length browsers limit. */
const metaLengthMax = 1_024;

export interface LoginBeginning {
  readonly redirectUri: string;
  readonly clientNonce: string;
  readonly meta: Readonly<Record<string, string>> | null;
}

export interface LoginEnd {
  readonly state: string;
  readonly code: string;
  readonly clientNonce: string;
}

export class OidcValidator implements Validator {
  readonly bindingSchema: BindingSchema;
  readonly #identities: ClaimIdentities;
  readonly #name: string;
  readonly #deps: LoginDeps;
  readonly #settings: OidcSettings;
  readonly #provider: IdentityProvider;
  readonly #signer: AssertionSigner | undefined;
  /** The client secret or the assertion's key, which also seals the state. */
  readonly #secret: string;
  /** Overrides discovery once the provider has accepted the other authentication method. */
  #sendsSecretInBody: boolean | undefined;

  /** Throws `LoginError` for an invalid `Config`. */
  constructor(deps: LoginDeps, name: string, config: JsonObject | null) {
    this.#name = name;
    this.#deps = deps;
    this.#settings = oidcSettings(config);
    const assertion = clientAssertionOf(this.#settings);
    this.#signer = assertion && new AssertionSigner(this.#settings.OIDCClientID, assertion);
    this.#secret = assertion?.pemKey ?? this.#settings.OIDCClientSecret;
    this.#identities = new ClaimIdentities(this.#settings);
    this.bindingSchema = this.#identities.bindingSchema;
    this.#provider = new IdentityProvider(deps, this.#settings);
  }

  probe(): Promise<void> {
    return this.#provider.probe();
  }

  identify(): Promise<Identity> {
    return Promise.reject(new LoginError('ClaimsFromJWT is incompatible with type "oidc"'));
  }

  /** Returns the authorization URL to open in a browser. */
  async begin({ redirectUri, clientNonce, meta }: LoginBeginning): Promise<string> {
    const { OIDCClientID, OIDCClientUsePKCE, OIDCScopes, OIDCACRValues } = this.#settings;
    if (redirectUri === "") throw new LoginError("missing redirect_uri");
    if (!isAllowedRedirect(redirectUri, this.#settings)) {
      throw new LoginError(`unauthorized redirect_uri: ${redirectUri}`);
    }
    if (JSON.stringify(meta).length > metaLengthMax) {
      throw new LoginError(`Meta is longer than ${metaLengthMax} characters`);
    }

    const { authorizationUrl } = await this.#provider.facts();
    if (!URL.canParse(authorizationUrl)) throw new LoginError("the provider has no authorization_endpoint");

    const nonce = freshNonce();
    const verifier = freshNonce();
    const until = this.#deps.clock.wallMs() + loginMs;
    const state = { until, redirectUri, nonce, verifier, clientNonce, meta };

    const url = new URL(authorizationUrl);
    const query = {
      client_id: OIDCClientID,
      nonce,
      redirect_uri: redirectUri,
      response_type: "code",
      scope: [...new Set(["openid", ...OIDCScopes])].join(" "),
      state: sealState(state, this.#secret, this.#name),
      ...(OIDCClientUsePKCE ? { code_challenge: challengeOf(verifier), code_challenge_method: "S256" } : {}),
      ...(OIDCACRValues.length === 0 ? {} : { acr_values: OIDCACRValues.join(" ") }),
    };
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
    return url.href;
  }

  /** Completes a login. Returns the identity and the metadata passed to `begin`. */
  async finish(end: LoginEnd): Promise<{ readonly identity: Identity; readonly meta: LoginState["meta"] }> {
    const failed = (reason: string): LoginError => new LoginError(`Provider login failed: ${reason}`);
    if (end.code === "") throw failed("OAuth code parameter not provided");
    const state = openState(end.state, {
      secret: this.#secret,
      method: this.#name,
      nowMs: this.#deps.clock.wallMs(),
    });
    if (state === undefined || state.clientNonce !== end.clientNonce) {
      throw failed("Expired or missing OAuth state.");
    }

    let tokens: JsonObject;
    try {
      tokens = await this.#exchange(end.code, state);
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      throw failed(`Error exchanging oidc code: ${error.message}`);
    }

    try {
      return { identity: await this.#identityOf(tokens, state), meta: state.meta };
    } catch (error) {
      if (!(error instanceof JwtError)) throw error;
      throw new LoginError(`Token verification failed: ${error.message}`, { cause: error });
    }
  }

  /** Exchanges the authorization code for tokens. */
  async #exchange(code: string, state: LoginState): Promise<JsonObject> {
    const isInBody = this.#sendsSecretInBody ?? (await this.#provider.facts()).takesSecretInBody;
    const { status, body } = await this.#requestTokens(code, state, isInBody);
    const found = jsonObject(body);
    if (status === 200) return found;
    // Discovery lists the provider's authentication methods, but not the one that this client is registered for.
    if (this.#signer === undefined && found["error"] !== "invalid_grant") {
      const retried = await this.#requestTokens(code, state, !isInBody);
      // A provider may have spent the code on the first attempt. The next login then succeeds.
      const tokens = jsonObject(retried.body);
      if (retried.status === 200 || tokens["error"] === "invalid_grant") this.#sendsSecretInBody = !isInBody;
      if (retried.status === 200) return tokens;
    }
    const cause = [found["error"], found["error_description"]].filter((one) => typeof one === "string");
    throw new LoginError(`the provider returned status ${status} ${cause.join(": ")}`.trimEnd());
  }

  async #requestTokens(
    code: string,
    { redirectUri, verifier }: LoginState,
    isSecretInBody: boolean,
  ): Promise<LoginReply> {
    const { OIDCClientID: id, OIDCClientSecret: secret, OIDCClientUsePKCE } = this.#settings;
    const { tokenUrl } = await this.#provider.facts();

    const inBody =
      this.#signer?.fields(this.#deps.clock.wallMs()) ??
      (isSecretInBody ? { client_id: id, client_secret: secret } : undefined);
    const form = new URLSearchParams({
      grant_type: "authorization_code",
      code,
      redirect_uri: redirectUri,
      ...(OIDCClientUsePKCE ? { code_verifier: verifier } : {}),
      ...inBody,
    });

    const credentials = Buffer.from(`${encodeURIComponent(id)}:${encodeURIComponent(secret)}`);
    return this.#send({
      method: "POST",
      url: tokenUrl,
      headers: {
        "Content-Type": "application/x-www-form-urlencoded",
        Accept: "application/json",
        ...(inBody !== undefined ? {} : { Authorization: `Basic ${credentials.toString("base64")}` }),
      },
      body: form.toString(),
    });
  }

  async #identityOf(tokens: JsonObject, { nonce }: LoginState): Promise<Identity> {
    const { OIDCClientID, BoundAudiences, ClaimMappings, ListClaimMappings } = this.#settings;
    const token = tokens["id_token"];
    if (typeof token !== "string") throw new JwtError("No id_token found in response.");
    const claims = await this.#provider.claimsOf(token, [OIDCClientID]);
    if (BoundAudiences.length > 0 && !BoundAudiences.some((one) => audiencesOf(claims).includes(one))) {
      throw new JwtError("error validating claims: aud claim does not match any bound audience");
    }
    if (claims["nonce"] !== nonce) throw new JwtError("Invalid ID token nonce.");
    const all = { ...claims, ...(await this.#userInfo(tokens["access_token"], claims["sub"])) };
    if (this.#settings.VerboseOIDCLogging) {
      this.#deps.log.debug("OIDC provider response", { method: this.#name, claims: any.json(all) });
    }
    const selected = selectClaims(all, { values: ClaimMappings, lists: ListClaimMappings });
    return this.#identities.of(selected, claims["sub"]);
  }

  /** Fetches additional claims from the UserInfo endpoint, if any. Errors do not fail the login. */
  async #userInfo(accessToken: unknown, subject: unknown): Promise<JsonObject> {
    const { userInfoUrl: url } = await this.#provider.facts();
    if (url === "" || typeof accessToken !== "string") return {};
    const log = this.#deps.log;
    try {
      const headers = { Authorization: `Bearer ${accessToken}`, Accept: "application/json" };
      const { status, body } = await this.#send({ method: "GET", url, headers, body: "" });
      const found = jsonObject(body);
      // Section 5.3.2: `sub` must match, or the claims may describe another user.
      if (status === 200 && found["sub"] === subject) return found;
      log.warn("error reading /userinfo endpoint", { method: this.#name, status });
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      log.warn("error reading /userinfo endpoint", { method: this.#name, error: messageOf(error) });
    }
    return {};
  }

  #send(request: Parameters<LoginDeps["http"]>[0]): Promise<LoginReply> {
    return this.#deps.http(request, this.#settings.OIDCDiscoveryCACert);
  }
}

function audiencesOf({ aud }: JsonObject): readonly unknown[] {
  return Array.isArray(aud) ? (aud as readonly unknown[]) : [aud];
}
