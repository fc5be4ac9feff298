/** `/v1/acl/login`, logout, OIDC, auth methods and binding rules. Messages, statuses and headers match Consul. */
import { displayText } from "../../lib/bytes/byte-string.ts";
import { messageOf } from "../../lib/errors.ts";
import { aclLoginApi } from "../../wire/api/acl-login.ts";
import { aclBrowserMethods, aclOidcAuthUrl, aclOidcCallback } from "../../wire/rpc/acl-login-methods.ts";
import * as methods from "../../wire/rpc/acl-methods.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import { list, ptr } from "../../wire/schema/collections.ts";
import { AclAuthMethod, AclAuthMethodListStub, AclBindingRule, AclToken } from "../../wire/structs/acl.ts";
import {
  AclBrowserMethod,
  AclOidcAuthUrlRequest,
  AclOidcAuthUrlResponse,
  AclOidcCallbackRequest,
} from "../../wire/structs/acl-login.ts";
import { AclLoginParams } from "../../wire/structs/acl-requests.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { parseAclBody } from "./acl-bodies.ts";
import { callServer } from "../catalog/discovery.ts";
import { readHeaders } from "../read-headers.ts";
import { datacenterOf, readParams, tokenOf } from "../read-params.ts";
import { jsonResponse, renderJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import {
  decodePath,
  HttpError,
  type HttpContext,
  type HttpResponse,
  type Route,
  type RoutedRequest,
} from "../types.ts";

const browserMethodList = list(AclBrowserMethod);
const methodList = list(ptr(AclAuthMethodListStub));
const ruleList = list(ptr(AclBindingRule));

const undecoded = "Failed to decode request body";

async function login(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  // Login needs no token, so ignore one that the client sends anyway.
  const args = {
    Auth: await parseAclBody(request, AclLoginParams, undecoded),
    Datacenter: datacenterOf(request, context),
    Token: "",
  };
  return tokenResponse(request, await context.rpc.call(methods.aclLogin, args, request.signal));
}

function tokenResponse(request: RoutedRequest, token: AclToken): HttpResponse {
  return jsonResponse(request, renderJson(AclToken, token));
}

async function logout(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = { Datacenter: datacenterOf(request, context), Token: tokenOf(request) };
  if (args.Token === "") throw new HttpError(401, "Supplied token does not exist");
  await context.rpc.call(methods.aclLogout, args, request.signal);
  return jsonResponse(request, "true");
}

async function authUrl(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const wanted = await parseAclBody(request, AclOidcAuthUrlRequest, undecoded);
  const args = { ...wanted, Datacenter: datacenterOf(request, context) };
  const reply = await context.rpc.call(aclOidcAuthUrl, args, request.signal);
  return jsonResponse(request, renderJson(AclOidcAuthUrlResponse, reply));
}

async function callback(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const wanted = await parseAclBody(request, AclOidcCallbackRequest, undecoded);
  const args = { ...wanted, Datacenter: datacenterOf(request, context) };
  return tokenResponse(request, await context.rpc.call(aclOidcCallback, args, request.signal));
}

async function browserMethods(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = DCSpecificRequest.make(readParams(request, context));
  const reply = await callServer(request, context, { method: aclBrowserMethods, args });
  return jsonResponse(request, renderJson(browserMethodList, reply.Methods ?? []), readHeaders(reply));
}

async function authMethods(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = readParams(request, context);
  const reply = await callServer(request, context, { method: methods.aclAuthMethodList, args });
  return jsonResponse(request, renderJson(methodList, reply.AuthMethods ?? []), readHeaders(reply));
}

async function authMethod(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = {
    ...readParams(request, context),
    AuthMethodName: named(request, "Missing auth method name"),
  };
  const reply = await callServer(request, context, { method: methods.aclAuthMethodRead, args });
  if (reply.AuthMethod === null) throw missing("auth method", readHeaders(reply));
  return jsonResponse(request, renderJson(AclAuthMethod, reply.AuthMethod), readHeaders(reply));
}

async function setAuthMethod(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const name = nameIn(request);
  const body = await parseAclBody(request, AclAuthMethod, "AuthMethod decoding failed");
  if (name !== "" && body.Name !== "" && body.Name !== name)
    throw new HttpError(400, "AuthMethod Name in URL and payload do not match");
  const args = {
    AuthMethod: { ...body, Name: body.Name === "" ? name : body.Name },
    Datacenter: datacenterOf(request, context),
    Token: tokenOf(request),
  };
  const reply = await context.rpc.call(methods.aclAuthMethodSet, args, request.signal);
  return jsonResponse(request, renderJson(AclAuthMethod, reply));
}

function deleteAuthMethod(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const AuthMethodName = named(request, "Missing auth method name");
  const args = { AuthMethodName, Datacenter: datacenterOf(request, context), Token: tokenOf(request) };
  return remove(request, context, { method: methods.aclAuthMethodDelete, args, what: "auth method" });
}

async function bindingRules(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = { ...readParams(request, context), AuthMethod: request.query.get("authmethod") };
  const reply = await callServer(request, context, { method: methods.aclBindingRuleList, args });
  return jsonResponse(request, renderJson(ruleList, reply.BindingRules ?? []), readHeaders(reply));
}

async function bindingRule(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = { ...readParams(request, context), BindingRuleID: named(request, "Missing binding rule ID") };
  const reply = await callServer(request, context, { method: methods.aclBindingRuleRead, args });
  if (reply.BindingRule === null) throw missing("binding rule", readHeaders(reply));
  return jsonResponse(request, renderJson(AclBindingRule, reply.BindingRule), readHeaders(reply));
}

async function setBindingRule(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const id = nameIn(request);
  const body = await parseAclBody(request, AclBindingRule, "BindingRule decoding failed");
  if (body.ID !== "" && body.ID !== id)
    throw new HttpError(400, "BindingRule ID in URL and payload do not match");
  const args = {
    BindingRule: { ...body, ID: id },
    Datacenter: datacenterOf(request, context),
    Token: tokenOf(request),
  };
  const reply = await context.rpc.call(methods.aclBindingRuleSet, args, request.signal);
  return jsonResponse(request, renderJson(AclBindingRule, reply));
}

function deleteBindingRule(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const BindingRuleID = named(request, "Missing binding rule ID");
  const args = { BindingRuleID, Datacenter: datacenterOf(request, context), Token: tokenOf(request) };
  return remove(request, context, { method: methods.aclBindingRuleDelete, args, what: "binding rule" });
}

async function remove<Q>(
  request: RoutedRequest,
  { rpc }: HttpContext,
  { method, args, what }: { readonly method: RpcMethod<Q, boolean>; readonly args: Q; readonly what: string },
): Promise<HttpResponse> {
  try {
    await rpc.call(method, args, request.signal);
  } catch (error) {
    // An unknown request token also "does not exist", so match the resource name too.
    if (messageOf(error).includes(`${what} does not exist`))
      throw new HttpError(404, `Cannot find ${what} to delete`);
    throw error;
  }
  return jsonResponse(request, "true");
}

function missing(what: string, headers: Readonly<Record<string, string>>): HttpError {
  return new HttpError(404, `Requested ${what} does not exist: ACL not found`, headers);
}

/** Returns the decoded path after the route's prefix, or "". */
function nameIn({ rest }: RoutedRequest): string {
  return displayText(decodePath(rest));
}

function named(request: RoutedRequest, problem: string): string {
  const name = nameIn(request);
  if (name === "") throw new HttpError(400, problem);
  return name;
}

export const aclLoginRoutes: readonly Route[] = routesOf(aclLoginApi, {
  "/v1/acl/login": { POST: login },
  "/v1/acl/logout": { POST: logout },
  "/v1/acl/oidc/auth-url": { POST: authUrl },
  "/v1/acl/oidc/callback": { POST: callback },
  "/v1/internal/ui/oidc-auth-methods": { GET: browserMethods },
  "/v1/acl/auth-methods": { GET: authMethods },
  "/v1/acl/auth-method": { PUT: setAuthMethod },
  "/v1/acl/auth-method/{name}": { GET: authMethod, PUT: setAuthMethod, DELETE: deleteAuthMethod },
  "/v1/acl/binding-rules": { GET: bindingRules },
  "/v1/acl/binding-rule": { PUT: setBindingRule },
  "/v1/acl/binding-rule/{id}": { GET: bindingRule, PUT: setBindingRule, DELETE: deleteBindingRule },
});
