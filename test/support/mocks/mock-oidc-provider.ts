/**
 * Mock OIDC provider (authorization code flow with PKCE) with a single user.
 *
 * As with real providers, a code is single-use and bound to its client, redirect URI and verifier.
 */
import { createHash, generateKeyPairSync, randomUUID, sign, verify, type KeyObject } from "node:crypto";
import type { JsonObject } from "../../../src/wire/schema/codec.ts";

interface Granted {
  readonly redirectUri: string;
  readonly challenge: string;
  readonly nonce: string;
}

const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");

/** One key pair per process: generating it takes longer than a login. */
const keys = generateKeyPairSync("rsa", { modulusLength: 2048 });

export class MockOidcProvider implements Disposable {
  readonly clientId = "consul";
  readonly clientSecret = "a secret: with + and %";
  /** Claims that extend or override the defaults. */
  claims: JsonObject = {};
  /** If set, the user does not consent, for this reason. */
  refusal: string | undefined;
  /** Response of the userinfo endpoint. */
  userInfo: JsonObject = { sub: "ann" };
  /** If set, the client authenticates with a JWT that this key verifies, and not with its secret. */
  clientKey: KeyObject | undefined;
  /** If false, the provider rejects the parameters of PKCE. */
  hasPkce = true;
  /** If true, the client is registered for `client_secret_post`. */
  takesSecretInBody = false;
  readonly #granted = new Map<string, Granted>();
  readonly #accessTokens = new Set<string>();
  readonly #server = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    fetch: (request): Response | Promise<Response> => this.#respond(request),
  });

  get url(): string {
    return `http://127.0.0.1:${this.#server.port}`;
  }

  /** Returns a signed JWT. */
  token(claims: JsonObject = {}): string {
    const now = Math.floor(Date.now() / 1000);
    const defaults = { iss: this.url, aud: this.clientId, sub: "ann", iat: now, exp: now + 300 };
    const text = `${encode({ alg: "RS256" })}.${encode({ ...defaults, ...claims, ...this.claims })}`;
    return `${text}.${sign("sha256", Buffer.from(text), keys.privateKey).toString("base64url")}`;
  }

  /** Visits `address` like a browser and returns the redirect target. */
  async visit(address: string): Promise<URL> {
    const response = await fetch(address, { redirect: "manual" });
    const back = response.headers.get("location");
    if (back === null) throw new Error(`no way back: ${response.status} ${await response.text()}`);
    return new URL(back);
  }

  [Symbol.dispose](): void {
    void this.#server.stop(true);
  }

  #respond(request: Request): Response | Promise<Response> {
    const { url } = this;
    const { pathname, searchParams } = new URL(request.url);
    switch (pathname) {
      case "/.well-known/openid-configuration":
        return Response.json({
          issuer: url,
          jwks_uri: `${url}/keys`,
          authorization_endpoint: `${url}/authorize`,
          token_endpoint: `${url}/token`,
          userinfo_endpoint: `${url}/userinfo`,
        });
      case "/keys":
        return Response.json({ keys: [keys.publicKey.export({ format: "jwk" })] });
      case "/authorize":
        return this.#authorize(searchParams);
      case "/token":
        return this.#exchange(request);
      case "/userinfo": {
        const bearer = request.headers.get("authorization")?.replace("Bearer ", "") ?? "";
        return this.#accessTokens.has(bearer)
          ? Response.json(this.userInfo)
          : new Response("", { status: 401 });
      }
      default:
        return new Response("", { status: 404 });
    }
  }

  #authorize(query: URLSearchParams): Response {
    const isAsked =
      query.get("client_id") === this.clientId &&
      query.get("response_type") === "code" &&
      query.get("code_challenge_method") === (this.hasPkce ? "S256" : null) &&
      query.get("scope")?.split(" ").includes("openid") === true;
    if (!isAsked) return new Response("invalid_request", { status: 400 });
    const code = randomUUID();
    const redirectUri = query.get("redirect_uri") ?? "";
    const [challenge, nonce] = [query.get("code_challenge") ?? "", query.get("nonce") ?? ""];
    this.#granted.set(code, { redirectUri, challenge, nonce });
    const back = new URL(redirectUri);
    if (this.refusal === undefined) back.searchParams.set("code", code);
    else {
      back.searchParams.set("error", "access_denied");
      back.searchParams.set("error_description", this.refusal);
    }
    back.searchParams.set("state", query.get("state") ?? "");
    return new Response(null, { status: 302, headers: { Location: back.href } });
  }

  #isClient(authorization: string | null, form: URLSearchParams): boolean {
    const { clientId, clientSecret, clientKey } = this;
    if (this.takesSecretInBody) return authorization === null && form.get("client_secret") === clientSecret;
    const basic = `${encodeURIComponent(clientId)}:${encodeURIComponent(clientSecret)}`;
    if (clientKey === undefined) return authorization === `Basic ${Buffer.from(basic).toString("base64")}`;
    const [header, body = "", signature = ""] = (form.get("client_assertion") ?? "").split(".");
    if (!verify("sha256", Buffer.from(`${header}.${body}`), clientKey, Buffer.from(signature, "base64url")))
      return false;
    const { iss, sub, aud, exp } = JSON.parse(Buffer.from(body, "base64url").toString()) as JsonObject;
    return (
      authorization === null &&
      form.get("client_assertion_type") === "urn:ietf:params:oauth:client-assertion-type:jwt-bearer" &&
      iss === clientId &&
      sub === clientId &&
      aud === this.url &&
      Number(exp) > Date.now() / 1000
    );
  }

  async #exchange(request: Request): Promise<Response> {
    const form = new URLSearchParams(await request.text());
    if (!this.#isClient(request.headers.get("authorization"), form))
      return Response.json({ error: "invalid_client" }, { status: 401 });
    const code = form.get("code") ?? "";
    const grant = this.#granted.get(code);
    this.#granted.delete(code);
    const verifier = form.get("code_verifier");
    const challenge = verifier === null ? "" : createHash("sha256").update(verifier).digest("base64url");
    if (grant?.challenge !== challenge || grant.redirectUri !== form.get("redirect_uri"))
      return Response.json({ error: "invalid_grant", error_description: "no such code" }, { status: 400 });
    const access = randomUUID();
    this.#accessTokens.add(access);
    const idToken = this.token({ nonce: grant.nonce });
    return Response.json({ access_token: access, token_type: "Bearer", id_token: idToken });
  }
}
