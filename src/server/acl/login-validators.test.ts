/** Tests the auth method validators against local mock servers. */
import { describe, expect, test } from "bun:test";
import { generateKeyPairSync, sign } from "node:crypto";
import { startMockKubernetes, podToken } from "../../../test/support/mocks/mock-kubernetes.ts";
import { MockOidcProvider } from "../../../test/support/mocks/mock-oidc-provider.ts";
import {
  callerXml,
  detailsHeaders,
  roleXml,
  awsBearerToken,
  signature,
} from "../../acl/login/testing/kit.ts";
import { silentLog, type Log } from "../../lib/log.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { loginHttp } from "../../runtime/certificates/login-http.ts";
import { systemClock } from "../../runtime/clock.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { AwsValidator } from "./login-aws.ts";
import { JwtValidator } from "./login-jwt.ts";
import { messageOf } from "../../lib/errors.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { testCertificates } from "../../runtime/testing/certificates.ts";
import type { LoginHttp } from "./login-http.ts";
import { KubernetesValidator } from "./login-kubernetes.ts";
import { OidcValidator } from "./login-oidc.ts";

const deps = { clock: systemClock, log: silentLog, http: loginHttp, rng: { below: () => 0 } };

const ownKeys = generateKeyPairSync("ec", { namedCurve: "P-256" });
const pem = ownKeys.publicKey.export({ type: "spki", format: "pem" }).toString();
const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");

function ownToken(claims: JsonObject): string {
  const text = `${encode({ alg: "ES256" })}.${encode({ iat: 1_600_000_000, exp: 4_102_444_800, ...claims })}`;
  const signed = sign("sha256", Buffer.from(text), { key: ownKeys.privateKey, dsaEncoding: "ieee-p1363" });
  return `${text}.${signed.toString("base64url")}`;
}

test("jwt: a token signed by a configured key yields its identity", async () => {
  const method = new JwtValidator(deps, {
    JWTValidationPubKeys: [pem],
    ClaimMappings: { sub: "who", "/org/unit": "unit", mail: "mail" },
    ListClaimMappings: { groups: "groups" },
  });
  const ann = await method.identify(ownToken({ sub: "ann", org: { unit: "pay" }, groups: ["dev"] }));
  expect(ann.variables).toEqual({ "value.who": "ann", "value.unit": "pay", "value.mail": "" });
  expect(ann.subject).toBe("ann");
  expect((await method.identify(ownToken({ mail: "ann@example.com" }))).subject).toBeUndefined();
  expect(ann.matches('value.unit == pay and "dev" in list.groups')).toBe(true);
  expect(await rejection(method.identify(""))).toThrow("missing jwt");
  expect(await rejection(method.identify(ownToken({ sub: "ann", aud: "x" })))).toThrow(
    "error validating claims: audience claim found in JWT but no audiences are bound",
  );
});

test("jwt: keys can come from a JWKS URL or OIDC discovery", async () => {
  using provider = new MockOidcProvider();
  const shared = { ClaimMappings: { sub: "who" } };
  const bySet = new JwtValidator(deps, {
    ...shared,
    JWKSURL: `${provider.url}/keys`,
    BoundAudiences: ["consul"],
  });
  const byProvider = new JwtValidator(deps, { ...shared, OIDCDiscoveryURL: provider.url });
  for (const method of [bySet, byProvider]) {
    await method.probe();
    expect((await method.identify(provider.token())).variables).toEqual({ "value.who": "ann" });
    expect(await rejection(method.identify(ownToken({ iss: provider.url })))).toThrow(
      /no known key|not accepted/u,
    );
  }
  expect(await rejection(byProvider.identify(provider.token({ iss: "x" })))).toThrow("invalid issuer");
});

test("jwt: an unavailable key source is reported when the method is created", async () => {
  using provider = new MockOidcProvider();
  const missing = new JwtValidator(deps, { JWKSURL: `${provider.url}/none` });
  expect(await rejection(missing.probe())).toThrow(
    `error checking JWKSURL: ${provider.url}/none returned status 404`,
  );
  const foreign = new JwtValidator(deps, { OIDCDiscoveryURL: `${provider.url}/` });
  expect(await rejection(foreign.probe())).toThrow("error checking OIDCDiscoveryURL: the provider at");
});

test("kubernetes: TokenReview identifies the account, and an annotation can override its name", async () => {
  using cluster = startMockKubernetes();
  const method = new KubernetesValidator(deps, cluster.config);
  cluster.users.set(podToken("web"), { username: "system:serviceaccount:shop:web", uid: "u1" });
  cluster.users.set(podToken("node"), { username: "system:node:n1", uid: "u2" });
  cluster.accounts.set("shop/web", {});
  const web = await method.identify(`${podToken("web")}\n`);
  expect(web.variables).toEqual({
    "serviceaccount.namespace": "shop",
    "serviceaccount.name": "web",
    "serviceaccount.uid": "u1",
  });
  expect(web.matches("serviceaccount.namespace==shop and serviceaccount.name!=api")).toBe(true);
  cluster.accounts.set("shop/web", { "consul.hashicorp.com/service-name": "front" });
  expect(await method.identify(podToken("web"))).toMatchObject({
    variables: { "serviceaccount.name": "front" },
    subject: "system:serviceaccount:shop:web",
  });
  cluster.accounts.clear();
  const refusals: readonly (readonly [string, string])[] = [
    [podToken("web"), 'annotation lookup failed: Kubernetes refused: serviceaccounts "web" not found'],
    [podToken("who"), "lookup failed: invalid bearer token"],
    [podToken("node"), "lookup failed: unexpected username format"],
    ["x", "failed to parse and validate JWT: it is not a compact JWS with three parts"],
  ];
  for (const [token, text] of refusals) expect(await rejection(method.identify(token))).toThrow(text);
});

test("a truncated CA certificate is rejected immediately", () => {
  using cluster = startMockKubernetes();
  const cut = cluster.config.CACert.replace(/\n.*\n/u, "\n");
  expect(() => new KubernetesValidator(deps, { ...cluster.config, CACert: cut })).toThrow(
    "error parsing kubernetes ca cert",
  );
  expect(() => new JwtValidator(deps, { JWKSURL: "https://a", JWKSCACert: cut })).toThrow(
    "error checking JWKSCACert: could not parse CA PEM value successfully",
  );
});

test("kubernetes: an API server certificate from another CA is rejected", async () => {
  using cluster = startMockKubernetes();
  using other = startMockKubernetes();
  const method = new KubernetesValidator(deps, { ...cluster.config, CACert: other.config.CACert });
  expect(await rejection(method.identify(podToken("web")))).toThrow(/certificate/iu);
});

interface Aws extends Disposable {
  readonly url: string;
  readonly hosts: (string | null)[];
  failures: number;
  contentType: string;
}

/** Mocks STS and IAM at one address. */
function awsStandIn(): Aws {
  const server = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    fetch: async (request) => {
      state.hosts.push(request.headers.get("host"));
      if (state.failures > 0) {
        state.failures -= 1;
        return new Response("", { status: 503 });
      }
      const isRole = (await request.text()).startsWith("Action=GetRole");
      return new Response(isRole ? roleXml : callerXml, { headers: { "Content-Type": state.contentType } });
    },
  });
  const url = `http://127.0.0.1:${server.port}`;
  const state: Aws = {
    url,
    hosts: [],
    failures: 0,
    contentType: "text/xml",
    [Symbol.dispose]: () => void server.stop(true),
  };
  return state;
}

test("aws-iam: the request goes to the configured endpoint with the signed host", async () => {
  using aws = awsStandIn();
  aws.failures = 1;
  const method = new AwsValidator(deps, {
    BoundIAMPrincipalARNs: ["arn:aws:iam::123456789012:role/teams/*"],
    EnableIAMEntityDetails: true,
    IAMEntityTags: ["team"],
    MaxRetries: 1,
    STSEndpoint: aws.url,
    IAMEndpoint: aws.url,
  });
  const shown = awsBearerToken({ headers: { ...signature, ...detailsHeaders() } });
  const web = await method.identify(shown);
  expect(web.variables).toMatchObject({ entity_name: "web", "entity_tags.team": "R&D" });
  expect(web.subject).toBe("arn:aws:iam::123456789012:role/teams/web");
  expect(aws.hosts).toEqual([
    "sts.us-east-1.amazonaws.com",
    "sts.us-east-1.amazonaws.com",
    "iam.amazonaws.com",
  ]);
  aws.contentType = "text/html";
  expect(await rejection(method.identify(shown))).toThrow("response body is invalid");
});

test("aws-iam: an unbound principal is not trusted", async () => {
  using aws = awsStandIn();
  const method = new AwsValidator(deps, {
    BoundIAMPrincipalARNs: ["arn:aws:iam::123456789012:role/other"],
    STSEndpoint: aws.url,
  });
  expect(await rejection(method.identify(awsBearerToken()))).toThrow(
    "IAM principal arn:aws:iam::123456789012:role/web is not trusted",
  );
});

const callback = "http://localhost:8550/oidc/callback";

function browserMethod(
  provider: MockOidcProvider,
  name = "people",
  more: { readonly log?: Log; readonly config?: JsonObject } = {},
): OidcValidator {
  return new OidcValidator({ ...deps, ...(more.log === undefined ? {} : { log: more.log }) }, name, {
    OIDCDiscoveryURL: provider.url,
    OIDCClientID: provider.clientId,
    OIDCClientSecret: provider.clientSecret,
    OIDCScopes: ["groups"],
    AllowedRedirectURIs: [callback],
    ClaimMappings: { sub: "who", team: "team" },
    ListClaimMappings: { groups: "groups" },
    ...more.config,
  });
}

async function logIn(provider: MockOidcProvider, config: JsonObject): Promise<unknown> {
  const method = browserMethod(provider, "people", { config });
  const url = await method.begin({ redirectUri: callback, clientNonce: "", meta: null });
  const { state = "", code = "" } = Object.fromEntries((await provider.visit(url)).searchParams);
  const { identity } = await method.finish({ state, code, clientNonce: "" });
  expect(identity.subject).toBe("ann");
  return identity.variables["value.who"];
}

test("oidc: accepts the unset fields of newer Go clients, and can turn PKCE off", async () => {
  using provider = new MockOidcProvider();
  const logout = { OIDCLogoutURL: "", OIDCPostLogoutRedirectURIs: null };
  expect(await logIn(provider, { OIDCClientAssertion: null, OIDCClientUsePKCE: null, ...logout })).toBe(
    "ann",
  );
  provider.hasPkce = false;
  expect(await logIn(provider, { OIDCClientUsePKCE: false })).toBe("ann");
});

test("oidc: sends the secret in the body if the provider refuses it in the header", async () => {
  using provider = new MockOidcProvider();
  provider.takesSecretInBody = true;
  expect(await logIn(provider, {})).toBe("ann");
  expect(await rejection(logIn(provider, { OIDCClientSecret: "wrong" }))).toThrow("invalid_client");
});

test("oidc: a client assertion replaces the secret", async () => {
  using provider = new MockOidcProvider();
  const { publicKey, privateKey } = generateKeyPairSync("rsa", { modulusLength: 1024 });
  provider.clientKey = publicKey;
  const PrivateKey = { PemKey: privateKey.export({ type: "pkcs8", format: "pem" }).toString() };
  const withAssertion = (OIDCClientAssertion: JsonObject, OIDCClientSecret = ""): Promise<unknown> =>
    logIn(provider, { OIDCClientSecret, OIDCClientAssertion });
  expect(await withAssertion({ PrivateKey })).toBe("ann");
  expect(await rejection(withAssertion({ PrivateKey, Audience: ["other"] }))).toThrow("invalid_client");
  expect(await rejection(withAssertion({ PrivateKey }, "s"))).toThrow("only one of");
  expect(await rejection(withAssertion({ PrivateKey: { PemKey: pem } }))).toThrow("an RSA private key");
  expect(await rejection(withAssertion({ PrivateKey, KeyAlgorithm: "ES256" }))).toThrow("must be RS256");
});

test("oidc: a login begun on one server can finish on another", async () => {
  using provider = new MockOidcProvider();
  provider.claims = { team: "pay" };
  provider.userInfo = { sub: "ann", groups: ["ops"] };
  const beginning = { redirectUri: callback, clientNonce: "n1", meta: { host: "a" } };
  const back = await provider.visit(await browserMethod(provider).begin(beginning));
  expect(`${back.origin}${back.pathname}`).toBe(callback);
  const [state, code] = ["state", "code"].map((name) => back.searchParams.get(name) ?? "") as [
    string,
    string,
  ];
  const other = browserMethod(provider);
  const wrong = "Provider login failed: Expired or missing OAuth state.";
  expect(await rejection(other.finish({ state, code, clientNonce: "n2" }))).toThrow(wrong);
  expect(await rejection(other.finish({ state: `${state}x`, code, clientNonce: "n1" }))).toThrow(wrong);
  expect(await rejection(browserMethod(provider, "x").finish({ state, code, clientNonce: "n1" }))).toThrow(
    wrong,
  );
  const { identity, meta } = await other.finish({ state, code, clientNonce: "n1" });
  expect(meta).toEqual({ host: "a" });
  expect(identity.variables).toEqual({ "value.who": "ann", "value.team": "pay" });
  expect(identity.matches('"ops" in list.groups')).toBe(true);
  // A code is single-use.
  expect(await rejection(other.finish({ state, code, clientNonce: "n1" }))).toThrow(
    "Provider login failed: Error exchanging oidc code: the provider returned status 400 invalid_grant: no such code",
  );
});

test.each([
  [{ aud: "other" }, "Token verification failed: error validating claims: aud claim does not match"],
  [{ nonce: "old" }, "Token verification failed: Invalid ID token nonce."],
  [{ exp: 1 }, "Token verification failed: error validating claims: token is expired (exp)"],
])("oidc: a token with %j is rejected", async (claims, text) => {
  using provider = new MockOidcProvider();
  const method = browserMethod(provider);
  const back = await provider.visit(
    await method.begin({ redirectUri: callback, clientNonce: "", meta: null }),
  );
  provider.claims = claims;
  const [state, code] = ["state", "code"].map((name) => back.searchParams.get(name) ?? "") as [
    string,
    string,
  ];
  expect(await rejection(method.finish({ state, code, clientNonce: "" }))).toThrow(text);
});

test("oidc: UserInfo claims for another subject are ignored", async () => {
  using provider = new MockOidcProvider();
  provider.userInfo = { sub: "bob", groups: ["ops"] };
  const method = browserMethod(provider);
  const back = await provider.visit(
    await method.begin({ redirectUri: callback, clientNonce: "", meta: null }),
  );
  const [state, code] = ["state", "code"].map((name) => back.searchParams.get(name) ?? "") as [
    string,
    string,
  ];
  const { identity } = await method.finish({ state, code, clientNonce: "" });
  expect(identity.matches('"ops" in list.groups')).toBe(false);
});

test("oidc: verbose logging includes the claims but never the tokens", async () => {
  using provider = new MockOidcProvider();
  const lines: string[] = [];
  const log = {
    ...silentLog,
    debug: (text: string, fields?: object) => void lines.push(text + JSON.stringify(fields)),
  };
  const method = browserMethod(provider, "people", { log, config: { VerboseOIDCLogging: true } });
  const back = await provider.visit(
    await method.begin({ redirectUri: callback, clientNonce: "", meta: null }),
  );
  const [state, code] = ["state", "code"].map((name) => back.searchParams.get(name) ?? "") as [
    string,
    string,
  ];
  await method.finish({ state, code, clientNonce: "" });
  expect(lines).toEqual([expect.stringContaining('\\"sub\\":\\"ann\\"')]);
  expect(lines.join("")).not.toContain("eyJ");
});

test("oidc: only allowed redirect URIs are accepted", async () => {
  using provider = new MockOidcProvider();
  const method = browserMethod(provider);
  const begin = (redirectUri: string, meta = {}): Promise<string> =>
    method.begin({ redirectUri, clientNonce: "", meta });
  expect(await rejection(begin(""))).toThrow("missing redirect_uri");
  expect(await rejection(begin("https://evil.example.com/"))).toThrow(
    "unauthorized redirect_uri: https://evil",
  );
  expect(await rejection(begin(callback, { a: "x".repeat(2000) }))).toThrow("Meta is longer than 1024");
});

describe("kubernetes retries", () => {
  const { authority } = testCertificates(["api.test"]);
  const config = { Host: "https://api.test", CACert: authority.cert, ServiceAccountJWT: podToken("server") };
  const review = {
    status: { authenticated: true, user: { username: "system:serviceaccount:a:web", uid: "u" } },
  };
  const account = { metadata: { namespace: "a", name: "web" } };

  /** A status with its `Retry-After`, a broken connection, or the regular response. */
  type Step = readonly [status: number, retryAfter?: string] | "reset" | "ok";

  async function logIn(steps: readonly Step[]) {
    const clock = new ManualClock();
    const startMs = clock.monotonicMs();
    const sent: { readonly text: string; readonly endMs: number }[] = [];
    const http: LoginHttp = async ({ method, timeoutMs = 0 }) => {
      const step = steps[sent.length] ?? "ok";
      const atMs = clock.monotonicMs() - startMs;
      sent.push({ text: `${method} ${Math.floor(atMs / 1_000)}`, endMs: atMs + timeoutMs });
      if (step === "reset") {
        throw new NetworkError("EOF", { errno: "EOF", address: undefined, cause: undefined });
      }

      const [status, retryAfter] = step === "ok" ? [200] : step;
      const headers = retryAfter === undefined ? {} : { "retry-after": retryAfter };
      return { status, headers, contentType: "", body: JSON.stringify(method === "GET" ? account : review) };
    };

    const validator = new KubernetesValidator(
      { clock, log: silentLog, http, rng: { below: () => 0 } },
      config,
    );
    const outcome = validator.identify(podToken("web")).then(() => "ok", messageOf);
    await clock.pass(30_000);
    return { outcome: await outcome, sent };
  }

  test.each<[readonly Step[], readonly string[], string]>([
    [[[429, "1"], "ok", [429, "2"]], ["POST 0", "POST 1", "GET 1", "GET 3"], "ok"],
    [[[429]], ["POST 0", "POST 0", "GET 0"], "ok"],
    [[[503, "5"]], ["POST 0", "POST 5", "GET 5"], "ok"],
    [["ok", [429, "2"], "reset"], ["POST 0", "GET 0", "GET 2", "GET 2"], "ok"],
    [["reset"], ["POST 0"], "EOF"],
    [[[503]], ["POST 0"], "Kubernetes refused: status 503"],
    [[[403, "1"]], ["POST 0"], "Kubernetes refused: status 403"],
    [[[429, "10"]], ["POST 0"], "Kubernetes refused: status 429"],
  ])("after %j, sends at the seconds %j", async (steps, expected, outcome) => {
    const result = await logIn(steps);
    expect([result.sent.map(({ text }) => text), result.outcome]).toEqual([[...expected], outcome]);
  });

  test("all attempts end within ten seconds, and the last reply gives the reason", async () => {
    const { outcome, sent } = await logIn(Array.from({ length: 20 }, () => [429, "1"]));

    expect(outcome).toBe("Kubernetes refused: status 429");
    expect(sent.at(-1)?.text).toBe("POST 8");
    expect(new Set(sent.map(({ endMs }) => endMs))).toEqual(new Set([10_000]));
  });
});
