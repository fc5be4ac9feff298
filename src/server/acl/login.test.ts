/** Tests the login RPCs in primary and secondary datacenters. Messages were recorded from Consul 1.16.4. */
import { expect, spyOn, test } from "bun:test";
import { generateKeyPairSync, sign } from "node:crypto";
import type { AccessSettings } from "../../acl/access.ts";
import { allowAll } from "../../acl/authorizer.ts";
import { silentLog, type Log } from "../../lib/log.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { StateStore } from "../../state/store/store.ts";
import { aclOidcAuthUrl } from "../../wire/rpc/acl-login-methods.ts";
import * as methods from "../../wire/rpc/acl-methods.ts";
import { PermissionDeniedError, type Rpc, type RpcMethod } from "../../wire/rpc/method.ts";
import { AclAuthMethod, AclBindingRule, AclToken } from "../../wire/structs/acl.ts";
import { AclOidcAuthUrlRequest } from "../../wire/structs/acl-login.ts";
import type { Infer } from "../../wire/schema/codec.ts";
import type { AclLoginParams } from "../../wire/structs/acl-requests.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import type { RootContext } from "../context.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext, testPool, gated } from "../testing/kit.ts";
import { MethodValidators } from "./login-methods.ts";
import { loginEndpoints } from "./login.ts";
import { besideConsulServer } from "./testing/kit.ts";
import { stateMachine } from "../../fsm/state-machine.ts";

const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const Config = { JWTValidationPubKeys: [publicKey.export({ type: "spki", format: "pem" }).toString()] };
const noHttp = (): Promise<never> => Promise.reject(new Error("nobody is asked"));

const ownSettings: AccessSettings = {
  datacenter: "dc1",
  primaryDatacenter: "dc1",
  nodeName: "server-1",
  defaultPolicy: "deny",
  downPolicy: "extend-cache",
  keyListPolicy: false,
  tokenReplication: false,
  ttlMs: { token: 0, policy: 0, role: 0 },
};

interface Received {
  readonly consensus: InstantConsensus;
  /** Sends a request; omitted fields have their zero value. */
  call<Q, R>(method: RpcMethod<Q, R>, given: Partial<Q>): Promise<R>;
}

function serverWith(settings: Partial<AccessSettings> = {}, parts: Partial<RootContext> = {}): Received {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const access = {
    settings: { ...ownSettings, ...settings },
    authorizerNow: () => allowAll,
    authorizer: () => Promise.resolve(allowAll),
  };
  let idCount = 0;
  const uuid = (): string => `22222222-0000-4000-8000-${String((idCount += 1)).padStart(12, "0")}`;
  const context = {
    ...testContext(store, consensus),
    uuid,
    access,
    ...parts,
  };
  const server = new Server(gated(context), loginEndpoints(noHttp));
  return {
    consensus,
    call: (method, given) => server.call(method, { ...method.request.zero, ...given }),
  };
}

/** Signs a JWT for the auth method "q". */
function loginOf(sub: string): Infer<typeof AclLoginParams> {
  const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString("base64url");
  const text = `${encode({ alg: "ES256" })}.${encode({ sub, iat: 1_699_999_999 })}`;
  const signature = sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" });
  return { AuthMethod: "q", BearerToken: `${text}.${signature.toString("base64url")}`, Meta: null };
}

const invalid = "Invalid Auth Method: ";

test.each<[Partial<AclAuthMethod>, string]>([
  [{ Name: "" }, `${invalid}no Name is set`],
  [
    { TokenNameFormat: "${" },
    `${invalid}invalid TokenNameFormat: parse error at 1:3: expected expression but found end of string`,
  ],
  [{ Name: "a b" }, `${invalid}invalid Name. Only alphanumeric characters, '-' and '_' are allowed`],
  [{ Name: "new", Type: "" }, `${invalid}Type should be one of: [aws-iam jwt kubernetes]`],
  [{ Type: "kubernetes" }, "the Type field of an Auth Method is immutable"],
  [{ MaxTokenTTL: 10e9 }, "MaxTokenTTL 10s cannot be less than 1m0s"],
  [{ TokenLocality: "moon" }, `${invalid}TokenLocality should be one of 'local' or 'global'`],
  [{ Config: { ...Config, X: 1 } }, `${invalid}error decoding config: 1 error(s) decoding:`],
])("a method with %j is refused", async (given, text) => {
  const server = serverWith();
  const known = AclAuthMethod.make({ Name: "q", Type: "jwt", Config });
  await server.call(methods.aclAuthMethodSet, { AuthMethod: known });
  const made = server.call(methods.aclAuthMethodSet, { AuthMethod: { ...known, ...given } });
  expect(await rejection(made)).toThrow(text);
});

test("a binding rule belongs to one auth method, which cannot change", async () => {
  const server = serverWith();
  for (const Name of ["q", "p"]) {
    const AuthMethod = AclAuthMethod.make({ Name, Type: "jwt", Config });
    await server.call(methods.aclAuthMethodSet, { AuthMethod });
  }
  const rule = AclBindingRule.make({ AuthMethod: "q", BindType: "service", BindName: "x" });
  const set = (given: Partial<AclBindingRule>): Promise<AclBindingRule> =>
    server.call(methods.aclBindingRuleSet, { BindingRule: { ...rule, ...given } });
  const { ID } = await set({});
  expect(await set({ ID, AuthMethod: "", BindName: "y" })).toMatchObject({ AuthMethod: "q", BindName: "y" });
  const id = "33333333-0000-4000-8000-000000000003";
  for (const [given, text] of [
    [{ AuthMethod: "" }, "Invalid Binding Rule: no AuthMethod is set"],
    [{ AuthMethod: "z" }, 'cannot find auth method with name "z"'],
    [{ ID, AuthMethod: "p" }, "the AuthMethod field of an Binding Rule is immutable"],
    [{ ID: id }, `cannot find binding rule ${id}`],
    [{ ID: "x" }, "Binding Rule ID invalid UUID"],
  ] as const) {
    expect(await rejection(set(given))).toThrow(text);
  }
  const list = await server.call(methods.aclBindingRuleList, { AuthMethod: "p" });
  expect(list.BindingRules).toEqual([]);
});

test("only OIDC methods provide an authorization URL", async () => {
  const server = serverWith();
  await server.call(methods.aclAuthMethodSet, {
    AuthMethod: AclAuthMethod.make({ Name: "q", Type: "jwt", Config }),
  });
  const send = (AuthMethod: string): Promise<unknown> =>
    server.call(aclOidcAuthUrl, AclOidcAuthUrlRequest.make({ AuthMethod }));
  expect(await rejection(send("q"))).toThrow('auth method "q" is not of type "oidc"');
  expect(await rejection(send("z"))).toThrow('ACL not found: auth method "z" not found');
});

test("a login without bindings is denied, and its identity and missing links are logged", async () => {
  const lines: unknown[] = [];
  const log: Log = {
    ...silentLog,
    named: () => log,
    debug: (text, fields) => void lines.push([text, fields]),
  };
  const server = serverWith({}, { log });
  const AuthMethod = AclAuthMethod.make({
    Name: "q",
    Type: "jwt",
    Config: { ...Config, ClaimMappings: { sub: "who" } },
  });
  await server.call(methods.aclAuthMethodSet, { AuthMethod });
  const Auth = loginOf("ann");
  expect(await rejection(server.call(methods.aclLogin, { Auth }))).toThrow(new PermissionDeniedError());
  expect(lines).toEqual([["no binding rule matches the login", { method: "q", who: '{"value.who":"ann"}' }]]);

  for (const [BindType, Selector] of [
    ["role", ""],
    ["policy", ""],
    ["role", 'value.who == "bob"'],
  ] as const) {
    const rule = { AuthMethod: "q", BindType, BindName: "jobs-${value.who}", Selector };
    await server.call(methods.aclBindingRuleSet, { BindingRule: AclBindingRule.make(rule) });
  }
  expect(await rejection(server.call(methods.aclLogin, { Auth }))).toThrow(new PermissionDeniedError());
  expect(lines.at(-1)).toEqual([
    "the login's binding rules name only missing roles or policies",
    {
      method: "q",
      who: '{"value.who":"ann"}',
      namespace: "default",
      missing: "policy jobs-ann, role jobs-ann",
    },
  ]);
});

/** Creates the auth method "q" with one binding rule. */
async function withRule(
  server: Received,
  TokenNameFormat: string,
  rule: Partial<AclBindingRule>,
): Promise<void> {
  const settings = { ...Config, ClaimMappings: { sub: "who" } };
  const AuthMethod = AclAuthMethod.make({ Name: "q", Type: "jwt", Config: settings, TokenNameFormat });
  await server.call(methods.aclAuthMethodSet, { AuthMethod });
  await server.call(methods.aclBindingRuleSet, {
    BindingRule: AclBindingRule.make({ AuthMethod: "q", ...rule }),
  });
}

const templateRule = {
  BindType: "templated-policy",
  BindName: "builtin/service",
  BindVars: { Name: "${value.who}" },
};

test.each([
  ["${auth_method_type}-${auth_method_name} of ${value.who}", "jwt-q of Ann"],
  ["${value.unmapped}", ""],
  ["", ""],
])("a login with only a templated policy, and the TokenNameFormat %j", async (format, Name) => {
  const server = serverWith();
  await withRule(server, format, templateRule);
  expect(await server.call(methods.aclLogin, { Auth: loginOf("Ann") })).toMatchObject({
    Name,
    TemplatedPolicies: [{ TemplateName: "builtin/service", TemplateVariables: { Name: "ann" } }],
  });
});

test("beside a Consul server, logins get no name, and the added bind types are refused", async () => {
  let pool = testPool;
  const server = serverWith({}, { pool: { ...testPool, members: () => pool.members() } });
  await withRule(server, "named", { BindType: "service", BindName: "web", BindVars: { Name: "" } });
  pool = besideConsulServer;
  expect(await server.call(methods.aclLogin, { Auth: loginOf("ann") })).toMatchObject({ Name: "" });
  expect(await rejection(withRule(server, "", { BindType: "policy", BindName: "p" }))).toThrow(
    'The BindType "policy" requires all servers to run a current Proconsul: consul-1 does not',
  );
});

test("a datacenter without local tokens rejects logins", async () => {
  const server = serverWith({ primaryDatacenter: "dc0" });
  expect(await rejection(server.call(methods.aclAuthMethodList, {}))).toThrow(
    "Token replication is required for auth methods to function",
  );
});

test("global tokens are handled by the primary datacenter", async () => {
  const requests: unknown[] = [];
  const primary: Rpc = {
    call: (method, request) => {
      requests.push([method.name, request]);
      return Promise.resolve(true as never);
    },
  };
  const server = serverWith({ primaryDatacenter: "dc0", tokenReplication: true }, { primary });
  const AuthMethod = AclAuthMethod.make({ Name: "q", Type: "jwt", Config, TokenLocality: "global" });
  expect(await rejection(server.call(methods.aclAuthMethodSet, { AuthMethod }))).toThrow(
    "TokenLocality 'global' can only be used in the primary datacenter",
  );
  const ids = { AccessorID: "a", SecretID: "s", AuthMethod: "far" };
  await proposeAcl(server.consensus, aclWrites.setTokens, {
    Tokens: [AclToken.make(ids)],
    FromReplication: true,
    AllowMissingLinks: true,
  });
  expect(await server.call(methods.aclLogout, { Token: "s", Datacenter: "dc1" })).toBe(true);
  expect(requests).toEqual([["ACL.Logout", { Token: "s", Datacenter: "dc0" }]]);
});

test("a validator is reused, and recreated when a snapshot replaces its method", () => {
  const store = new StateStore();
  const server = testContext(store, new InstantConsensus(stateMachine(store)));
  const context = { server, scope: store.cluster };
  const known = new MethodValidators(noHttp);
  const method = AclAuthMethod.make({ Name: "q", Type: "jwt", Config, ModifyIndex: 7 });
  const first = known.of(context, method);
  expect(known.of(context, { ...method })).toBe(first);
  const other = { ...Config, ClaimMappings: { sub: "who" } };
  expect(known.of(context, { ...method, Config: other }).bindingSchema.variables).toEqual(
    new Set(["value.who"]),
  );
  expect(() => known.of(context, { ...method, Config: {} })).toThrow(
    'auth method validator for "q" could not be initialized: exactly one of',
  );
});

test("the validator of a method that another leader deleted is dropped, and the others stay", async () => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const context = { server: testContext(store, consensus), scope: store.cluster };
  const known = new MethodValidators(noHttp);
  const named = (Name: string): AclAuthMethod => AclAuthMethod.make({ Name, Type: "jwt", Config });
  await proposeAcl(consensus, aclWrites.setAuthMethods, { AuthMethods: ["a", "b", "c"].map(named) });
  const [deleted, stored] = [known.of(context, named("a")), known.of(context, named("b"))];
  await proposeAcl(consensus, aclWrites.deleteAuthMethods, { AuthMethodNames: ["a"] });
  known.of(context, named("c"));
  expect(known.of(context, named("b"))).toBe(stored);
  expect(known.of(context, named("a"))).not.toBe(deleted);
});

test("a login that waits for its provider is judged by an update of its method", async () => {
  const server = serverWith();
  const AuthMethod = AclAuthMethod.make({ Name: "q", Type: "jwt", Config });
  await server.call(methods.aclAuthMethodSet, { AuthMethod });
  await server.call(methods.aclBindingRuleSet, {
    BindingRule: AclBindingRule.make({ AuthMethod: "q", BindType: "service", BindName: "x" }),
  });

  const narrowed = { ...AuthMethod, Config: { ...Config, BoundIssuer: "another" } };
  using _ = spyOn(MethodValidators.prototype, "of").mockImplementationOnce(function (
    this: MethodValidators,
    ...given
  ) {
    const validator = this.of(...given);
    const identify = async (token: string) => {
      await server.call(methods.aclAuthMethodSet, { AuthMethod: narrowed });
      return validator.identify(token);
    };
    return { ...validator, identify };
  });

  expect(await rejection(server.call(methods.aclLogin, { Auth: loginOf("a") }))).toThrow("issuer");
});
