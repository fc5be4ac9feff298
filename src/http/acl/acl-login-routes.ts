/** `/v1/acl/login`, logout, OIDC, auth methods and binding rules. Messages, statuses and headers match Consul. */
import { aclLoginApi } from "../../wire/api/acl-login.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import { AclAuthMethod, AclBindingRule } from "../../wire/structs/acl.ts";
import { AclOidcAuthUrlRequest, AclOidcCallbackRequest } from "../../wire/structs/acl-login.ts";
import { AclLoginParams } from "../../wire/structs/acl-requests.ts";
import { pathSuffix } from "../request-fields.ts";
import type { Parser } from "../rpc-handler.ts";
import { parseAclBody, parseAclObject } from "./acl-bodies.ts";
import { datacenterOf, tokenOf } from "../read-params.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type Route, type RoutedRequest } from "../types.ts";
import type { Addressed } from "../namespaces/tenancy.ts";

const undecoded = "Failed to decode request body";

/** Login needs no token, so one that the client sends anyway is ignored. */
async function parseLogin(
  request: RoutedRequest,
): Promise<Addressed<{ readonly Auth: typeof AclLoginParams.zero; readonly Token: "" }>> {
  return (await parseAclBody(request, AclLoginParams, undecoded)).map((Auth) => ({ Auth, Token: "" }));
}

function parseLogout(request: RoutedRequest): object {
  if (tokenOf(request) === "") throw new HttpError(401, "Supplied token does not exist");
  return {};
}

function oidcParser<T>(codec: Codec<T>): Parser<T> {
  return async (request, context) =>
    (await parseAclBody(request, codec, undecoded)).map((given) => ({
      ...given,
      Datacenter: datacenterOf(request, context),
    }));
}

async function parseAuthMethod(
  request: RoutedRequest,
): Promise<Addressed<{ readonly AuthMethod: AclAuthMethod }>> {
  const name = pathSuffix(request);
  const body = await parseAclBody(request, AclAuthMethod, "AuthMethod decoding failed");
  if (name !== "" && body.value.Name !== "" && body.value.Name !== name) {
    throw new HttpError(400, "AuthMethod Name in URL and payload do not match");
  }
  return body.map((given) => ({ AuthMethod: { ...given, Name: given.Name || name } }));
}

async function parseBindingRule(
  request: RoutedRequest,
): Promise<Addressed<{ readonly BindingRule: AclBindingRule }>> {
  return (await parseAclObject(request, AclBindingRule, "BindingRule")).map((BindingRule) => ({
    BindingRule,
  }));
}

export const aclLoginRoutes: readonly Route[] = routesOf(aclLoginApi, {
  "/v1/acl/login": { POST: { parse: parseLogin } },
  "/v1/acl/logout": { POST: { parse: parseLogout } },
  "/v1/acl/oidc/auth-url": { POST: { parse: oidcParser(AclOidcAuthUrlRequest) } },
  "/v1/acl/oidc/callback": { POST: { parse: oidcParser(AclOidcCallbackRequest) } },
  "/v1/acl/auth-method": { PUT: { parse: parseAuthMethod } },
  "/v1/acl/auth-method/{name}": { PUT: { parse: parseAuthMethod } },
  "/v1/acl/binding-rule": { PUT: { parse: parseBindingRule } },
  "/v1/acl/binding-rule/{id}": { PUT: { parse: parseBindingRule } },
});
