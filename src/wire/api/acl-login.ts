/** Auth method, binding rule and login endpoints. */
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
import { area, text } from "./operation.ts";
import { datacenter, reads } from "./parameters.ts";

export const aclLoginApi = area(
  "Login and auth methods",
  "Issues tokens to applications and users that authenticate through an auth method; see [Auth methods](../secure/auth-methods.md).",
  {
    "/v1/acl/login": {
      POST: {
        summary: "Exchanges an auth method's bearer token for an ACL token.",
        permissions: [],
        query: datacenter,
        body: AclLoginParams,
        response: AclToken,
        example: `curl -X POST http://127.0.0.1:8500/v1/acl/login \\
  -d '{"AuthMethod": "pods", "BearerToken": "eyJhbGciOi…"}'`,
      },
    },
    "/v1/acl/logout": {
      POST: {
        summary: "Deletes the request's token, which must have been created by a login.",
        permissions: [],
        query: datacenter,
        response: bool,
      },
    },
    "/v1/acl/oidc/auth-url": {
      POST: {
        summary: "Returns the OIDC provider's authorization URL for a browser login.",
        permissions: [],
        query: datacenter,
        body: AclOidcAuthUrlRequest,
        response: AclOidcAuthUrlResponse,
      },
    },
    "/v1/acl/oidc/callback": {
      POST: {
        summary: "Exchanges an OIDC authorization code for an ACL token.",
        permissions: [],
        query: datacenter,
        body: AclOidcCallbackRequest,
        response: AclToken,
      },
    },
    "/v1/internal/ui/oidc-auth-methods": {
      GET: {
        summary: "Lists the OIDC auth methods, for login pages. It needs no token.",
        permissions: [],
        query: reads,
        response: list(AclBrowserMethod),
      },
    },
    "/v1/acl/auth-methods": {
      GET: {
        summary: "Lists auth methods, without their configuration.",
        permissions: ["acl:read"],
        query: reads,
        response: list(ptr(AclAuthMethodListStub)),
      },
    },
    "/v1/acl/auth-method": {
      PUT: {
        summary: "Creates or replaces an auth method.",
        details: authMethodDetails,
        permissions: ["acl:write"],
        query: datacenter,
        body: AclAuthMethod,
        response: AclAuthMethod,
      },
    },
    "/v1/acl/auth-method/{name}": {
      GET: {
        summary: "Reads an auth method.",
        permissions: ["acl:read"],
        query: reads,
        response: AclAuthMethod,
      },
      PUT: {
        summary: "Replaces an auth method.",
        permissions: ["acl:write"],
        query: datacenter,
        body: AclAuthMethod,
        response: AclAuthMethod,
      },
      DELETE: {
        summary: "Deletes an auth method, its binding rules and the tokens that it issued.",
        permissions: ["acl:write"],
        query: datacenter,
        response: bool,
      },
    },
    "/v1/acl/binding-rules": {
      GET: {
        summary: "Lists binding rules.",
        permissions: ["acl:read"],
        query: { ...reads, authmethod: text("Filters by auth method name.") },
        response: list(ptr(AclBindingRule)),
      },
    },
    "/v1/acl/binding-rule": {
      PUT: {
        summary: "Creates a binding rule.",
        permissions: ["acl:write"],
        query: datacenter,
        body: AclBindingRule,
        response: AclBindingRule,
      },
    },
    "/v1/acl/binding-rule/{id}": {
      GET: {
        summary: "Reads a binding rule.",
        permissions: ["acl:read"],
        query: reads,
        response: AclBindingRule,
      },
      PUT: {
        summary: "Replaces a binding rule.",
        permissions: ["acl:write"],
        query: datacenter,
        body: AclBindingRule,
        response: AclBindingRule,
      },
      DELETE: {
        summary: "Deletes a binding rule.",
        permissions: ["acl:write"],
        query: datacenter,
        response: bool,
      },
    },
  },
);
