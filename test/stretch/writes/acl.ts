import { bearerToken, holderSecret, jwtConfig } from "../base.ts";
import { Meta, type Sample } from "../sample.ts";

/** These compile the permissions of the base token, which has the base role and so the base policy. */
export const holderReads = ["catalog/services", "agent/services"].map(
  (path) => `${path}?token=${holderSecret}`,
);

const grants = {
  Description: "d",
  Policies: [{ Name: "base" }],
  ServiceIdentities: [{ ServiceName: "s#", Datacenters: ["dc1"] }],
  NodeIdentities: [{ NodeName: "n#", Datacenter: "dc1" }],
  TemplatedPolicies: [{ TemplateName: "builtin/service", TemplateVariables: { Name: "t#" } }],
};
const policy = { Description: "d", Rules: " ", Datacenters: ["d#"] };
const method = {
  Type: "jwt",
  DisplayName: "d",
  Description: "d",
  MaxTokenTTL: "1h",
  Config: { ...jwtConfig, BoundAudiences: ["a#"] },
};
const rule = {
  AuthMethod: "base",
  BindType: "service",
  BindName: "s",
  Selector: "value.sub!=a",
  Description: "d",
};

export const aclSamples: readonly Sample[] = [
  {
    route: "PUT /v1/acl/policy",
    body: { Name: "p", ...policy },
    reads: ["acl/policies"],
    removal: ["DELETE acl/policy/<id>"],
  },
  {
    route: "PUT /v1/acl/policy/{id}",
    path: { id: "<policy>" },
    body: { Name: "base", ...policy },
    reads: holderReads,
  },
  {
    route: "PUT /v1/acl/role",
    body: { Name: "r", Description: "d" },
    reads: ["acl/roles"],
    removal: ["DELETE acl/role/<id>"],
  },
  {
    route: "PUT /v1/acl/role/{id}",
    path: { id: "<role>" },
    body: { Name: "base", ...grants },
    reads: ["acl/roles", ...holderReads],
    removal: ["DELETE acl/policy/<policy>"],
  },
  {
    route: "PUT /v1/acl/token",
    body: { Name: "t", Description: "d", ExpirationTTL: "1h" },
    reads: ["acl/tokens"],
    removal: ["DELETE acl/token/<id>"],
  },
  {
    route: "PUT /v1/acl/token/{accessor}",
    path: { accessor: "<token>" },
    body: { Roles: [{ Name: "base" }], ...grants },
    reads: ["acl/tokens", "acl/token/<token>?expanded", ...holderReads],
    removal: ["DELETE acl/token/<token>"],
  },
  {
    route: "PUT /v1/acl/token/{accessor}/clone",
    path: { accessor: "<token>" },
    body: { Description: "d" },
    reads: ["acl/tokens"],
  },
  { route: "PUT /v1/acl/auth-method", body: { Name: "m", ...method }, reads: ["acl/auth-methods"] },
  {
    route: "PUT /v1/acl/auth-method/{name}",
    path: { name: "base" },
    fixed: { Type: "jwt", Config: jwtConfig },
    body: { Description: "d", TokenNameFormat: "t" },
    reads: ["acl/auth-method/base"],
    removal: ["DELETE acl/auth-method/base"],
  },
  {
    route: "PUT /v1/acl/binding-rule",
    body: rule,
    reads: ["acl/binding-rules"],
    removal: ["DELETE acl/binding-rule/<id>"],
  },
  {
    route: "PUT /v1/acl/binding-rule/{id}",
    path: { id: "<rule>" },
    fixed: rule,
    body: { Description: "d" },
    reads: ["acl/binding-rules"],
  },
  {
    route: "POST /v1/acl/login",
    body: { AuthMethod: "base", BearerToken: bearerToken("app"), Meta },
    reads: ["acl/tokens"],
  },
  {
    route: "POST /v1/acl/explain",
    query: { accessor: "<token>" },
    body: [{ Right: "key:read", Name: "k#" }],
  },
  { route: "POST /v1/internal/acl/authorize", body: [{ Resource: "key", Segment: "k#", Access: "read" }] },
  {
    route: "POST /v1/acl/templated-policy/preview/{name}",
    path: { name: "builtin/service" },
    body: { Name: "s" },
  },
  {
    route: "PUT /v1/namespace",
    body: {
      Name: "n",
      Description: "d",
      Meta,
      ACLs: { PolicyDefaults: [{ Name: "base" }], RoleDefaults: [{ Name: "base" }] },
    },
    reads: ["namespaces"],
    removal: ["DELETE namespace/n"],
  },
  {
    route: "PUT /v1/namespace/{name}",
    path: { name: "team" },
    body: { Description: "d" },
    reads: ["namespaces"],
  },
];
