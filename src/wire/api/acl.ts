/** ACL token, policy and role endpoints. */
import * as codes from "../../domain/errors/codes.ts";
import * as methods from "../rpc/acl-methods.ts";
import { list, map } from "../schema/collections.ts";
import { bool, str } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import {
  AclBootstrapReply,
  AclPolicy,
  AclPolicyListStub,
  AclPolicyTemplate,
  AclRole,
  AclTemplateVariables,
  AclToken,
  AclTokenListStub,
} from "../structs/acl.ts";
import {
  AclAuthorizationRequest,
  AclAuthorizationResponse,
  AclReplicationStatus,
  AclTokenExpanded,
} from "../structs/acl-requests.ts";
import { tokenDetails, policyDetails } from "./details/acl.ts";
import { keylessArea, flag, text } from "./operation.ts";
import { datacenter, reads } from "./parameters.ts";
import { parsedRpc, rpc, servedBy } from "./rpc-operation.ts";

/** Optional caller-supplied secret for the initial management token. */
export const AclBootstrapBody = struct("api.BootstrapRequest", { BootstrapSecret: str });

const absent = (what: string): string => `Requested ${what} ${codes.aclObjectMissing.text}`;
/** An unknown request token produces the same error as an unknown object. */
const deletion = (what: string) =>
  ({
    response: bool,
    reply: () => true,
    notFound: { code: codes.aclNotFound, message: `Cannot find ${what} to delete` },
  }) as const;
const withoutNulls = <T>(rows: readonly (T | null)[] | null): readonly T[] =>
  rows?.includes(null) === true ? rows.filter((row) => row !== null) : ((rows ?? []) as readonly T[]);

export const aclTokenApi = keylessArea(
  "Tokens",
  "A request that presents a token's secret has the permissions of the token's policies and roles; see [ACLs](../secure/acl.md).",
  {
    "/v1/acl/bootstrap": {
      PUT: {
        ...servedBy(methods.aclBootstrap),
        summary: "Creates the initial management token. Works only once per cluster.",
        body: AclBootstrapBody,
        response: AclBootstrapReply,
        example: "curl -X PUT http://127.0.0.1:8500/v1/acl/bootstrap",
      },
    },
    "/v1/acl/tokens": {
      GET: parsedRpc(methods.aclTokenList, {
        summary: "Lists tokens. Secrets are redacted unless the caller has `acl:write`.",
        query: {
          ...reads,
          policy: text("Filters by policy ID."),
          role: text("Filters by role ID."),
          servicename: text(
            "Filters by service identity, or by the `Name` of the templated policy `builtin/service`.",
          ),
          authmethod: text("Filters by the auth method that issued the token."),
        },
        response: list(AclTokenListStub),
        reply: ({ Tokens }) => withoutNulls(Tokens),
      }),
    },
    "/v1/acl/token": {
      PUT: parsedRpc(methods.aclTokenSet, {
        summary: "Creates a token. Omitted IDs are generated.",
        scheduling: "creation",
        details: tokenDetails,
        body: AclToken,
        response: AclToken,
        example: `curl -X PUT -H "X-Consul-Token: $TOKEN" http://127.0.0.1:8500/v1/acl/token \\
  -d '{"Policies":[{"Name":"builtin/global-read-only"}]}'`,
      }),
    },
    "/v1/acl/token/self": {
      GET: {
        summary: "Reads the request's own token.",
        permissions: [],
        tenancy: "namespace",
        query: reads,
        response: AclToken,
      },
    },
    "/v1/acl/token/{accessor}": {
      GET: {
        ...servedBy(methods.aclTokenRead),
        summary: "Reads a token by accessor ID. The secret is redacted unless the caller has `acl:write`.",
        query: {
          ...reads,
          expanded: flag("Includes the full policies and roles that apply to the token.", AclTokenExpanded),
        },
        response: AclToken,
      },
      PUT: parsedRpc(methods.aclTokenSet, {
        summary:
          "Replaces a token's permissions, name and description. An omitted `Name` stays, and an empty one is removed.",
        body: AclToken,
        response: AclToken,
      }),
      DELETE: rpc(methods.aclTokenDelete, {
        summary: "Deletes a token.",
        request: { TokenID: "{accessor}" },
        missing: "Missing token AccessorID",
        ...deletion("token"),
      }),
    },
    "/v1/acl/token/{accessor}/clone": {
      PUT: parsedRpc(methods.aclTokenClone, {
        summary: "Clones a token. The body may set a new `Name` and `Description`.",
        scheduling: "creation",
        body: AclToken,
        response: AclToken,
      }),
    },
    "/v1/internal/acl/authorize": {
      POST: {
        ...servedBy(methods.aclAuthorize),
        summary: "Checks up to 64 permissions of the request's token.",
        details: "The `Access` `read-any` asks if the token may read at least one name of the resource.",
        query: datacenter,
        body: list(AclAuthorizationRequest),
        response: list(AclAuthorizationResponse),
      },
    },
    "/v1/acl/replication": {
      GET: rpc(methods.aclReplicationStatus, {
        summary: "Reads the ACL replication status of a secondary datacenter.",
        query: reads,
        response: AclReplicationStatus,
      }),
    },
  },
);

export const aclPolicyApi = keylessArea(
  "Policies and roles",
  "A policy is a set of ACL rules. A role is a set of policies that tokens can share.",
  {
    "/v1/acl/policies": {
      GET: rpc(methods.aclPolicyList, {
        summary: "Lists policies, without their rules.",
        query: reads,
        response: list(AclPolicyListStub),
        reply: ({ Policies }) => withoutNulls(Policies),
      }),
    },
    "/v1/acl/policy": {
      PUT: parsedRpc(methods.aclPolicySet, {
        summary: "Creates a policy.",
        scheduling: "creation",
        details: policyDetails,
        body: AclPolicy,
        response: AclPolicy,
        example: `curl -X PUT -H "X-Consul-Token: $TOKEN" http://127.0.0.1:8500/v1/acl/policy \\
  -d '{"Name":"readers","Rules":"key_prefix \\"\\" { policy = \\"read\\" }"}'`,
      }),
    },
    "/v1/acl/policy/{id}": {
      GET: rpc(methods.aclPolicyRead, {
        summary: "Reads a policy.",
        query: reads,
        response: AclPolicy,
        request: { PolicyID: "{id}" },
        missing: "Missing policy ID",
        reply: "Policy",
        absent: absent("policy"),
      }),
      PUT: parsedRpc(methods.aclPolicySet, {
        summary: "Replaces a policy.",
        body: AclPolicy,
        response: AclPolicy,
      }),
      DELETE: rpc(methods.aclPolicyDelete, {
        summary: "Deletes a policy. Tokens and roles lose its permissions.",
        request: { PolicyID: "{id}" },
        missing: "Missing policy ID",
        ...deletion("policy"),
      }),
    },
    "/v1/acl/policy/name/{name}": {
      GET: parsedRpc(methods.aclPolicyRead, {
        summary: "Reads a policy by name.",
        query: reads,
        response: AclPolicy,
        reply: "Policy",
        absent: absent("policy"),
      }),
    },
    "/v1/acl/roles": {
      GET: rpc(methods.aclRoleList, {
        summary: "Lists roles.",
        query: { ...reads, policy: text("Filters by policy ID.") },
        response: list(AclRole),
        request: { Policy: "?policy" },
        reply: ({ Roles }) => withoutNulls(Roles),
      }),
    },
    "/v1/acl/role": {
      PUT: parsedRpc(methods.aclRoleSet, {
        summary: "Creates a role.",
        scheduling: "creation",
        body: AclRole,
        response: AclRole,
      }),
    },
    "/v1/acl/role/{id}": {
      GET: rpc(methods.aclRoleRead, {
        summary: "Reads a role.",
        query: reads,
        response: AclRole,
        request: { RoleID: "{id}" },
        missing: "Missing role ID",
        reply: "Role",
        absent: absent("role"),
      }),
      PUT: parsedRpc(methods.aclRoleSet, {
        summary: "Replaces a role.",
        body: AclRole,
        response: AclRole,
      }),
      DELETE: rpc(methods.aclRoleDelete, {
        summary: "Deletes a role. Tokens lose its permissions.",
        request: { RoleID: "{id}" },
        missing: "Missing role ID",
        ...deletion("role"),
      }),
    },
    "/v1/acl/role/name/{name}": {
      GET: rpc(methods.aclRoleRead, {
        summary: "Reads a role by name.",
        query: reads,
        response: AclRole,
        request: { RoleName: "{name}" },
        missing: "Missing role Name",
        reply: "Role",
        absent: absent("role"),
      }),
    },
  },
);

export const aclTemplateApi = keylessArea(
  "Templated policies",
  "A templated policy is a built-in set of rules that tokens and roles list in `TemplatedPolicies`; see [ACLs](../secure/acl.md#templated-policies).",
  {
    "/v1/acl/templated-policies": {
      GET: {
        summary: "Lists the templates by name.",
        permissions: ["acl:read"],
        tenancy: "namespace",
        response: map(AclPolicyTemplate),
      },
    },
    "/v1/acl/templated-policy/name/{name}": {
      GET: {
        summary: "Reads a template, such as `builtin/service`.",
        permissions: ["acl:read"],
        tenancy: "namespace",
        response: AclPolicyTemplate,
      },
    },
    "/v1/acl/templated-policy/preview/{name}": {
      POST: {
        summary: "Renders the policy that a template yields for the variables in the body. Stores nothing.",
        permissions: ["acl:read"],
        tenancy: "namespace",
        body: AclTemplateVariables,
        response: AclPolicy,
        example: `curl -H "X-Consul-Token: $TOKEN" http://127.0.0.1:8500/v1/acl/templated-policy/preview/builtin/service \\
  -d '{"Name":"web"}'`,
      },
    },
  },
);
