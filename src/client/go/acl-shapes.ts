/**
 * JSON output of the `acl` commands: the differences of Consul's Go client from our structs. Source: its `api` package,
 * observed. Builds replace this module with its values.
 */
import { AclTokenExpanded } from "../../wire/structs/acl-requests.ts";
import * as acl from "../../wire/structs/acl.ts";
import { goList, goShapeOf, goStructOf, goText } from "./go-shape.ts";

const rest = { "...": true } as const;
const indexes = { CreateIndex: true, ModifyIndex: true } as const;
const tenancy = { "Namespace?": true, "Partition?": goText } as const;
const hashedTail = { Hash: goText, ...indexes, ...tenancy } as const;
const templatedPolicies = goList(goStructOf(acl.AclTemplatedPolicy, { ...rest, TemplateID: false }));

const tokenHead = {
  ...indexes,
  "Name?": true,
  ...rest,
  "TemplatedPolicies?": templatedPolicies,
  Local: true,
  "AuthMethod?": true,
  "ExpirationTime?": true,
  CreateTime: true,
} as const;
const tokenTail = { ...tenancy, "AuthMethodNamespace?": true } as const;
const token = { ...tokenHead, ExpirationTTL: false, "Hash?": goText, ...tokenTail } as const;
export const aclTokenShape = goStructOf(acl.AclToken, token);
export const aclTokenEntryShape = goStructOf(acl.AclTokenListStub, {
  ...tokenHead,
  Hash: goText,
  ...tokenTail,
});

export const aclPolicyShape = goStructOf(acl.AclPolicy, { ...rest, Datacenters: true, ...hashedTail });
export const aclPolicyEntryShape = goStructOf(acl.AclPolicyListStub, { ...rest, ...hashedTail });
export const aclPolicyTemplateShape = goShapeOf(acl.AclPolicyTemplate);

export const aclRoleShape = goStructOf(acl.AclRole, {
  ...rest,
  "TemplatedPolicies?": templatedPolicies,
  ...hashedTail,
});

export const expandedAclTokenShape = goStructOf(AclTokenExpanded, {
  ExpandedPolicies: goList(aclPolicyShape),
  ExpandedRoles: goList(aclRoleShape),
  NamespaceDefaultPolicyIDs: true,
  NamespaceDefaultRoleIDs: true,
  AgentACLDefaultPolicy: true,
  AgentACLDownPolicy: true,
  ResolvedByAgent: true,
  ...token,
});

export const aclBindingRuleShape = goStructOf(acl.AclBindingRule, { ...rest, ...tenancy });

const methodHead = { "MaxTokenTTL?": goText, ...rest } as const;
export const aclAuthMethodShape = goStructOf(acl.AclAuthMethod, {
  ...methodHead,
  "NamespaceRules?": true,
  ...tenancy,
  "TokenNameFormat?": true,
});
export const aclAuthMethodEntryShape = goStructOf(acl.AclAuthMethodListStub, { ...methodHead, ...tenancy });
