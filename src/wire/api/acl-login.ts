/** Auth method, binding rule and login endpoints. */
import * as codes from "../../domain/errors/codes.ts";
import { aclBrowserMethods, aclOidcAuthUrl, aclOidcCallback } from "../rpc/acl-login-methods.ts";
import * as methods from "../rpc/acl-methods.ts";
import { list, ptr } from "../schema/collections.ts";
import { bool } from "../schema/scalars.ts";
import { AclAuthMethod, AclAuthMethodListStub, AclBindingRule, AclToken } from "../structs/acl.ts";
import {
  AclBrowserMethod,
  AclOidcAuthUrlRequest,
  AclOidcAuthUrlResponse,
  AclOidcCallbackRequest,
} from "../structs/acl-login.ts";
import { AclLoginParams } from "../structs/acl-requests.ts";
import { authMethodDetails } from "./details/auth-method.ts";
import { keylessArea, text } from "./operation.ts";
import { datacenter, reads } from "./parameters.ts";
import { parsedRpc, rpc } from "./rpc-operation.ts";

export const aclLoginApi = keylessArea(
  "Login and auth methods",
  "Issues tokens to applications and users that authenticate through an auth method; see [Auth methods](../secure/auth-methods.md).",
  {
    "/v1/acl/login": {
      POST: parsedRpc(methods.aclLogin, {
        summary: "Exchanges an auth method's bearer token for an ACL token.",
        scheduling: "creation",
        query: datacenter,
        body: AclLoginParams,
        response: AclToken,
        example: `curl -X POST http://127.0.0.1:8500/v1/acl/login \\
  -d '{"AuthMethod": "pods", "BearerToken": "eyJhbGciOi…"}'`,
      }),
    },
    "/v1/acl/logout": {
      POST: parsedRpc(methods.aclLogout, {
        summary: "Deletes the request's token, which must have been created by a login.",
        query: datacenter,
        response: bool,
        reply: () => true,
      }),
    },
    "/v1/acl/oidc/auth-url": {
      POST: parsedRpc(aclOidcAuthUrl, {
        summary: "Returns the OIDC provider's authorization URL for a browser login.",
        query: datacenter,
        body: AclOidcAuthUrlRequest,
        response: AclOidcAuthUrlResponse,
      }),
    },
    "/v1/acl/oidc/callback": {
      POST: parsedRpc(aclOidcCallback, {
        summary: "Exchanges an OIDC authorization code for an ACL token.",
        query: datacenter,
        body: AclOidcCallbackRequest,
        response: AclToken,
      }),
    },
    "/v1/internal/ui/oidc-auth-methods": {
      GET: rpc(aclBrowserMethods, {
        summary: "Lists the OIDC auth methods, for login pages. It needs no token.",
        query: reads,
        response: list(AclBrowserMethod),
        reply: "Methods",
      }),
    },
    "/v1/acl/auth-methods": {
      GET: rpc(methods.aclAuthMethodList, {
        summary: "Lists auth methods, without their configuration.",
        query: reads,
        response: list(ptr(AclAuthMethodListStub)),
        reply: "AuthMethods",
      }),
    },
    "/v1/acl/auth-method": {
      PUT: parsedRpc(methods.aclAuthMethodSet, {
        summary: "Creates or replaces an auth method.",
        details: authMethodDetails,
        query: datacenter,
        body: AclAuthMethod,
        response: AclAuthMethod,
      }),
    },
    "/v1/acl/auth-method/{name}": {
      GET: rpc(methods.aclAuthMethodRead, {
        summary: "Reads an auth method.",
        query: reads,
        response: AclAuthMethod,
        request: { AuthMethodName: "{name}" },
        missing: "Missing auth method name",
        reply: "AuthMethod",
        absent: `Requested auth method ${codes.aclObjectMissing.text}`,
        absentHasHeaders: true,
      }),
      PUT: parsedRpc(methods.aclAuthMethodSet, {
        summary: "Replaces an auth method.",
        query: datacenter,
        body: AclAuthMethod,
        response: AclAuthMethod,
      }),
      DELETE: rpc(methods.aclAuthMethodDelete, {
        summary: "Deletes an auth method, its binding rules and the tokens that it issued.",
        query: datacenter,
        response: bool,
        request: { AuthMethodName: "{name}" },
        missing: "Missing auth method name",
        reply: () => true,
        notFound: { code: codes.authMethodMissing, message: "Cannot find auth method to delete" },
      }),
    },
    "/v1/acl/binding-rules": {
      GET: rpc(methods.aclBindingRuleList, {
        summary: "Lists binding rules.",
        query: { ...reads, authmethod: text("Filters by auth method name.") },
        response: list(ptr(AclBindingRule)),
        request: { AuthMethod: "?authmethod" },
        reply: "BindingRules",
      }),
    },
    "/v1/acl/binding-rule": {
      PUT: parsedRpc(methods.aclBindingRuleSet, {
        summary: "Creates a binding rule.",
        scheduling: "creation",
        query: datacenter,
        body: AclBindingRule,
        response: AclBindingRule,
      }),
    },
    "/v1/acl/binding-rule/{id}": {
      GET: rpc(methods.aclBindingRuleRead, {
        summary: "Reads a binding rule.",
        query: reads,
        response: AclBindingRule,
        request: { BindingRuleID: "{id}" },
        missing: "Missing binding rule ID",
        reply: "BindingRule",
        absent: `Requested binding rule ${codes.aclObjectMissing.text}`,
        absentHasHeaders: true,
      }),
      PUT: parsedRpc(methods.aclBindingRuleSet, {
        summary: "Replaces a binding rule.",
        query: datacenter,
        body: AclBindingRule,
        response: AclBindingRule,
      }),
      DELETE: rpc(methods.aclBindingRuleDelete, {
        summary: "Deletes a binding rule.",
        query: datacenter,
        response: bool,
        request: { BindingRuleID: "{id}" },
        missing: "Missing binding rule ID",
        reply: () => true,
        notFound: { code: codes.bindingRuleMissing, message: "Cannot find binding rule to delete" },
      }),
    },
  },
);
