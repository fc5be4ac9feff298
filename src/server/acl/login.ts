/**
 * `ACL.Login`, `ACL.Logout` and the OIDC endpoints.
 *
 * A login creates a token from the auth method's matching binding rules, and is denied if they bind nothing. Source:
 * Consul's acl_endpoint.go and auth package.
 */
import { unknownToken } from "../../acl/access.ts";
import { evaluateBindingRules } from "../../acl/login/bind.ts";
import type { Identity } from "../../acl/login/identity.ts";
import { providerKind } from "../../acl/login/jwt-settings.ts";
import { LoginError } from "../../acl/login/method-error.ts";
import { loginNamespace } from "../../acl/login/namespace-rules.ts";
import { loginTokenName } from "../../acl/login/token-name.ts";
import { aclAuthMethods, aclPolicies, aclRoles, findTokenBySecret } from "../../state/acl/tables.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import { namespaceText } from "../../domain/namespaces.ts";
import { HilError } from "../../domain/hil/parse.ts";
import { aclBrowserMethods, aclOidcAuthUrl, aclOidcCallback } from "../../wire/rpc/acl-login-methods.ts";
import { aclLogin, aclLogout } from "../../wire/rpc/acl-methods.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import { map } from "../../wire/schema/collections.ts";
import { str } from "../../wire/schema/scalars.ts";
import { AclToken, type AclAuthMethod, type AclLoginReply } from "../../wire/structs/acl.ts";
import { blockingRead, withIndex } from "../blocking.ts";
import {
  type AnyEndpoint,
  endpoint,
  type ScopedContext,
  type ServerContext,
  forStrangersToo,
} from "../context.ts";
import { consensusIn } from "../namespaces/binding.ts";
import { authMethodEndpoints, methodNamed } from "./auth-method.ts";
import { bindingRuleEndpoints, rulesOf } from "./binding-rule.ts";
import { aclNotFound, callPrimary, isPrimary, timed } from "./common.ts";
import { requireLogins } from "./login-access.ts";
import type { LoginHttp } from "./login-http.ts";
import { MethodValidators } from "./login-methods.ts";
import { OidcValidator } from "./login-oidc.ts";
import { createToken } from "./token-writer.ts";
import { unlessRefused } from "../refused.ts";
import { isForeign } from "../federation/guard/provenance.ts";
import { revokeForeignToken } from "../federation/guard/revocation.ts";
import { features } from "../../wire/gossip/features.ts";

type Meta = Readonly<Record<string, string>> | null;

/** Returns all auth method, binding rule and login endpoints. `http` reaches the identity providers. */
export function loginEndpoints(http: LoginHttp): readonly AnyEndpoint[] {
  const known = new MethodValidators(http);
  return [
    ...authMethodEndpoints(known),
    ...bindingRuleEndpoints(known),
    ...forStrangersToo([login(known), logout, browserMethods, authUrl(known), callback(known)]),
  ];
}

const login = (known: MethodValidators): AnyEndpoint =>
  endpoint({
    method: aclLogin,
    handle: async (server, { Auth: auth, Token }, { scope }) => {
      requireLogins(server);
      if (auth === null) throw new RpcError("Invalid Login request: Missing auth parameters");
      if (Token !== "") throw new RpcError("do not provide a token when logging in");

      let method = methodNamed(scope, auth.AuthMethod);
      return timed(server, "login", async () => {
        for (;;) {
          const identity = await known.of({ server, scope }, method).identify(auth.BearerToken);

          // An update while the provider was asked may have withdrawn the trust in this token.
          const current = methodNamed(scope, auth.AuthMethod);
          if (current.ModifyIndex === method.ModifyIndex) {
            return tokenFor({ server, scope }, { method, identity, meta: auth.Meta });
          }
          method = current;
        }
      });
    },
  });

async function tokenFor(
  { server, scope }: ScopedContext,
  {
    method,
    identity,
    meta,
  }: { readonly method: AclAuthMethod; readonly identity: Identity; readonly meta: Meta },
): Promise<AclLoginReply> {
  const home = scope.in(loginNamespace(method, identity));
  const missing: string[] = [];
  const linkedId = (type: "role" | "policy", name: string): string | undefined => {
    const row = (type === "role" ? aclRoles : aclPolicies).byAlias(home, name.toLowerCase());
    if (row === undefined) missing.push(`${type} ${name}`);
    return row?.ID;
  };
  const bindings = evaluateBindingRules(rulesOf(scope, method.Name), identity, {
    datacenter: server.settings.datacenter,
    roleId: (name) => linkedId("role", name),
    policyId: (name) => linkedId("policy", name),
  });
  if (Object.values({ ...bindings }).every((bound) => bound.length === 0)) {
    // The response gives no details, so log the identity for the operator.
    const log = server.log.named("acl");
    const facts = { method: method.Name, who: map(str).json(identity.variables) };
    if (missing.length === 0) log.debug("no binding rule matches the login", facts);
    else {
      log.debug("the login's binding rules name only missing roles or policies", {
        ...facts,
        namespace: namespaceText(home.namespace),
        missing: missing.join(", "),
      });
    }
    throw new PermissionDeniedError();
  }

  const baseDescription = "token created via login";
  const hasMeta = Object.keys(meta ?? {}).length > 0;
  const token = AclToken.make({
    ...bindings,
    Name: tokenName(server, method, identity),
    Description: hasMeta ? `${baseDescription}: ${map(str).json(meta)}` : baseDescription,
    Local: method.TokenLocality !== "global",
    AuthMethod: method.Name,
    AuthMethodNamespace: home.namespace === "" ? "" : scope.namespace || "default",
    ExpirationTTL: method.MaxTokenTTL,
  });

  const created = await createToken(
    {
      server:
        home.namespace === scope.namespace
          ? server
          : {
              ...server,
              consensus: consensusIn({ ...server, store: scope }, home.namespace),
            },
      scope: home,
    },
    token,
    { isLogin: true, subject: identity.subject },
  );
  return { ...created, Subject: identity.subject };
}

/** Returns "" rather than failing the login if the name cannot be computed or stored. */
function tokenName(server: ServerContext, method: AclAuthMethod, identity: Identity): string {
  if (method.TokenNameFormat === "" || !server.consensus.gate.has(features.addedValues)) return "";
  try {
    return loginTokenName(method, identity);
  } catch (error) {
    if (!(error instanceof HilError)) throw error;
    const facts = { method: method.Name, error: error.message };
    server.log.named("acl").warn("cannot apply TokenNameFormat, the token has no name", facts);
    return "";
  }
}

const logout = endpoint({
  method: aclLogout,
  handle: async (server, request, caller) => {
    requireLogins(server);
    const { Token: secret } = request;
    if (secret === "") throw aclNotFound("no valid token ID provided");
    const token = findTokenBySecret(caller.scope, secret);
    if (token === undefined) throw unknownToken();
    if (token.AuthMethod === "") throw new PermissionDeniedError("token wasn't created via login");
    // The primary datacenter owns global tokens.
    if (!token.Local && !isPrimary(server)) {
      const forward = (): Promise<boolean> => callPrimary({ server, caller }, aclLogout, request);
      if (!isForeign(caller.scope, "tokens", token.AccessorID)) return forward();
      await revokeForeignToken(server, token.AccessorID, { caller, forward });
      return true;
    }
    await timed(server, "logout", async () => {
      const body = { TokenIDs: [token.AccessorID] };
      const refusal = await proposeAcl(server.consensus, aclWrites.deleteTokens, body);
      unlessRefused(refusal, "Failed to apply token delete request: ");
    });
    return true;
  },
});

/** Lists the OIDC auth methods. Requires no token. */
const browserMethods = endpoint({
  method: aclBrowserMethods,
  handle: async (server, request, caller) => {
    requireLogins(server);
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
      const listing = aclAuthMethods.collect(scope, ({ Type, Name, DisplayName, Config }) =>
        Type === "oidc" ? { Name, DisplayName, Kind: providerKind(Config) } : undefined,
      );
      return withIndex(aclAuthMethods.index(scope), listing);
    });
    return { Methods: value, ...meta };
  },
});

/** Returns the named auth method and its validator. Throws unless its type is `oidc`. */
function browserMethod(
  { server, scope }: ScopedContext,
  known: MethodValidators,
  name: string,
): { readonly method: AclAuthMethod; readonly validator: OidcValidator } {
  requireLogins(server);
  const method = methodNamed(scope, name);
  const validator = known.of({ server, scope }, method);
  if (validator instanceof OidcValidator) return { method, validator };
  throw new LoginError(`auth method ${JSON.stringify(name)} is not of type "oidc"`);
}

const authUrl = (known: MethodValidators): AnyEndpoint =>
  endpoint({
    method: aclOidcAuthUrl,
    handle: async (server, { AuthMethod, RedirectURI, ClientNonce, Meta }, { scope }) => {
      const { validator } = browserMethod({ server, scope }, known, AuthMethod);
      const beginning = { redirectUri: RedirectURI, clientNonce: ClientNonce, meta: Meta };
      return { AuthURL: await validator.begin(beginning) };
    },
  });

const callback = (known: MethodValidators): AnyEndpoint =>
  endpoint({
    method: aclOidcCallback,
    handle: async (server, { AuthMethod, State, Code, ClientNonce }, { scope }) => {
      const { method, validator } = browserMethod({ server, scope }, known, AuthMethod);
      const end = { state: State, code: Code, clientNonce: ClientNonce };
      const { identity, meta } = await validator.finish(end);
      return tokenFor({ server, scope }, { method, identity, meta });
    },
  });
