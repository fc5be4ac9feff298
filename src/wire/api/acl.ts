/** ACL token, policy and role endpoints. */
import { list, map } from "../schema/collections.ts";
import { bool } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import { str } from "../schema/scalars.ts";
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
import { area, flag, text } from "./operation.ts";
import { datacenter, reads } from "./parameters.ts";

/** Optional caller-supplied secret for the initial management token. */
export const AclBootstrapBody = struct("api.BootstrapRequest", { BootstrapSecret: str });

const write = { permissions: ["acl:write"] } as const;
const read = { permissions: ["acl:read"], query: reads } as const;

export const aclTokenApi = area(
  "Tokens",
  "A request that presents a token's secret has the permissions of the token's policies and roles; see [ACLs](../secure/acl.md).",
  {
    "/v1/acl/bootstrap": {
      PUT: {
        summary: "Creates the initial management token. Works only once per cluster.",
        permissions: [],
        body: AclBootstrapBody,
        response: AclBootstrapReply,
        example: "curl -X PUT http://127.0.0.1:8500/v1/acl/bootstrap",
      },
    },
    "/v1/acl/tokens": {
      GET: {
        summary: "Lists tokens. Secrets are redacted unless the caller has `acl:write`.",
        ...read,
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
      },
    },
    "/v1/acl/token": {
      PUT: {
        summary: "Creates a token. Omitted IDs are generated.",
        details: tokenDetails,
        ...write,
        body: AclToken,
        response: AclToken,
        example: `curl -X PUT -H "X-Consul-Token: $TOKEN" http://127.0.0.1:8500/v1/acl/token \\
  -d '{"Policies":[{"Name":"builtin/global-read-only"}]}'`,
      },
    },
    "/v1/acl/token/self": {
      GET: { summary: "Reads the request's own token.", permissions: [], query: reads, response: AclToken },
    },
    "/v1/acl/token/{accessor}": {
      GET: {
        summary: "Reads a token by accessor ID. The secret is redacted unless the caller has `acl:write`.",
        ...read,
        query: {
          ...reads,
          expanded: flag("Includes the full policies and roles that apply to the token.", AclTokenExpanded),
        },
        response: AclToken,
      },
      PUT: {
        summary: "Replaces a token's permissions, name and description.",
        ...write,
        body: AclToken,
        response: AclToken,
      },
      DELETE: { summary: "Deletes a token.", ...write, response: bool },
    },
    "/v1/acl/token/{accessor}/clone": {
      PUT: {
        summary: "Clones a token. The body may set a new `Name` and `Description`.",
        ...write,
        body: AclToken,
        response: AclToken,
      },
    },
    "/v1/internal/acl/authorize": {
      POST: {
        summary: "Checks up to 64 permissions of the request's token.",
        permissions: [],
        query: datacenter,
        body: list(AclAuthorizationRequest),
        response: list(AclAuthorizationResponse),
      },
    },
    "/v1/acl/replication": {
      GET: {
        summary: "Reads the ACL replication status of a secondary datacenter.",
        permissions: [],
        query: reads,
        response: AclReplicationStatus,
      },
    },
  },
);

export const aclPolicyApi = area(
  "Policies and roles",
  "A policy is a set of ACL rules. A role is a set of policies that tokens can share.",
  {
    "/v1/acl/policies": {
      GET: { summary: "Lists policies, without their rules.", ...read, response: list(AclPolicyListStub) },
    },
    "/v1/acl/policy": {
      PUT: {
        summary: "Creates a policy.",
        details: policyDetails,
        ...write,
        body: AclPolicy,
        response: AclPolicy,
        example: `curl -X PUT -H "X-Consul-Token: $TOKEN" http://127.0.0.1:8500/v1/acl/policy \\
  -d '{"Name":"readers","Rules":"key_prefix \\"\\" { policy = \\"read\\" }"}'`,
      },
    },
    "/v1/acl/policy/{id}": {
      GET: { summary: "Reads a policy.", ...read, response: AclPolicy },
      PUT: { summary: "Replaces a policy.", ...write, body: AclPolicy, response: AclPolicy },
      DELETE: {
        summary: "Deletes a policy. Tokens and roles lose its permissions.",
        ...write,
        response: bool,
      },
    },
    "/v1/acl/policy/name/{name}": {
      GET: { summary: "Reads a policy by name.", ...read, response: AclPolicy },
    },
    "/v1/acl/roles": {
      GET: {
        summary: "Lists roles.",
        ...read,
        query: { ...reads, policy: text("Filters by policy ID.") },
        response: list(AclRole),
      },
    },
    "/v1/acl/role": { PUT: { summary: "Creates a role.", ...write, body: AclRole, response: AclRole } },
    "/v1/acl/role/{id}": {
      GET: { summary: "Reads a role.", ...read, response: AclRole },
      PUT: { summary: "Replaces a role.", ...write, body: AclRole, response: AclRole },
      DELETE: { summary: "Deletes a role. Tokens lose its permissions.", ...write, response: bool },
    },
    "/v1/acl/role/name/{name}": {
      GET: { summary: "Reads a role by name.", ...read, response: AclRole },
    },
  },
);

export const aclTemplateApi = area(
  "Templated policies",
  "A templated policy is a built-in set of rules that tokens and roles list in `TemplatedPolicies`; see [ACLs](../secure/acl.md#templated-policies).",
  {
    "/v1/acl/templated-policies": {
      GET: {
        summary: "Lists the templates by name.",
        permissions: ["acl:read"],
        response: map(AclPolicyTemplate),
      },
    },
    "/v1/acl/templated-policy/name/{name}": {
      GET: {
        summary: "Reads a template, such as `builtin/service`.",
        permissions: ["acl:read"],
        response: AclPolicyTemplate,
      },
    },
    "/v1/acl/templated-policy/preview/{name}": {
      POST: {
        summary: "Renders the policy that a template yields for the variables in the body. Stores nothing.",
        permissions: ["acl:read"],
        body: AclTemplateVariables,
        response: AclPolicy,
        example: `curl -H "X-Consul-Token: $TOKEN" http://127.0.0.1:8500/v1/acl/templated-policy/preview/builtin/service \\
  -d '{"Name":"web"}'`,
      },
    },
  },
);
