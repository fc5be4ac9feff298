/** Response types of tokens, policies, roles, auth methods and binding rules. */
import * as wireAcl from "../../wire/structs/acl.ts";
import * as wireAclRequests from "../../wire/structs/acl-requests.ts";
import { anyObject, listOf, maybe, text, type Read } from "../json/reader.ts";
import { pickOf, readerOf } from "../json/derive.ts";

/** Link from a token or role to a policy or role. Requests may omit either ID or name. */
export type AclLink = Partial<AclToken["Policies"][number]>;

/** Grants a service's permissions. Without datacenters, it is valid in all. */
export type ServiceIdentity = AclToken["ServiceIdentities"][number];

/** Grants the permissions of a node's agent. */
export type NodeIdentity = AclToken["NodeIdentities"][number];

const toVariables = maybe(readerOf(wireAcl.AclTemplateVariables));

const toTemplatedPolicy = pickOf(wireAcl.AclTemplatedPolicy, {
  TemplateName: true,
  TemplateVariables: toVariables,
  Datacenters: true,
});
/** Grants the rules of a built-in template. Without datacenters, it is valid in all. */
export type TemplatedPolicy = Read<typeof toTemplatedPolicy>;

export const toAclPolicyTemplate = readerOf(wireAcl.AclPolicyTemplate);
export type AclPolicyTemplate = Read<typeof toAclPolicyTemplate>;

export const toAclToken = readerOf(wireAcl.AclToken, {
  TemplatedPolicies: listOf(toTemplatedPolicy),
  ExpirationTime: text,
  CreateTime: text,
  Hash: maybe(text),
  Partition: text,
  ExpirationTTL: false,
});
export type AclToken = Read<typeof toAclToken>;

export const toAclPolicy = readerOf(wireAcl.AclPolicy, {
  Datacenters: maybe(listOf(text)),
  Hash: maybe(text),
  Partition: text,
  HasBlocks: false,
});
export type AclPolicy = Read<typeof toAclPolicy>;

/** A policy in a list: without its rules. */
export const toAclPolicyEntry = readerOf(wireAcl.AclPolicyListStub, {
  Datacenters: maybe(listOf(text)),
  Hash: maybe(text),
  Partition: text,
  HasBlocks: false,
});
export type AclPolicyEntry = Read<typeof toAclPolicyEntry>;

export const toAclRole = readerOf(wireAcl.AclRole, {
  TemplatedPolicies: listOf(toTemplatedPolicy),
  Hash: maybe(text),
  Partition: text,
});
export type AclRole = Read<typeof toAclRole>;

/** A token with its policies and roles expanded. */
export const toExpandedAclToken = readerOf(wireAclRequests.AclTokenExpanded, {
  TemplatedPolicies: listOf(toTemplatedPolicy),
  ExpirationTime: text,
  CreateTime: text,
  Hash: maybe(text),
  Partition: text,
  ExpandedPolicies: maybe(listOf(toAclPolicy)),
  ExpandedRoles: maybe(listOf(toAclRole)),
  NamespaceDefaultPolicyIDs: maybe(listOf(text)),
  NamespaceDefaultRoleIDs: maybe(listOf(text)),
  ExpirationTTL: false,
});
export type ExpandedAclToken = Read<typeof toExpandedAclToken>;

export const toAclBindingRule = readerOf(wireAcl.AclBindingRule, {
  BindVars: toVariables,
  Partition: text,
});
export type AclBindingRule = Read<typeof toAclBindingRule>;

export const toAclAuthMethod = readerOf(wireAcl.AclAuthMethod, {
  /** Such as "10m0s"; "" for no limit. */
  MaxTokenTTL: text,
  Partition: text,
  Config: maybe(anyObject),
});
export type AclAuthMethod = Read<typeof toAclAuthMethod>;

/** An auth method in a list: without its settings. */
export const toAclAuthMethodEntry = readerOf(wireAcl.AclAuthMethodListStub, {
  /** Such as "10m0s"; "" for no limit. */
  MaxTokenTTL: text,
  Partition: text,
});
export type AclAuthMethodEntry = Read<typeof toAclAuthMethodEntry>;
