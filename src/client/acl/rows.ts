/** Response types of tokens, policies, roles, auth methods and binding rules. */
import type * as wire from "../../wire/structs/acl.ts";
import { anyObject, flag, listOf, maybe, number, objectOf, text, type Read } from "../json/reader.ts";
import type { JsonRecord } from "../json/shape.ts";
import { rowOf, type Row } from "../wire-row.ts";

type Tenancy = Record<keyof typeof tenancy, string>;
interface Hashed {
  /** Base64. */
  Hash: string | undefined;
}

const indexes = { CreateIndex: number, ModifyIndex: number } as const;
/** "" where the response omits them. */
const tenancy = { Namespace: text, Partition: text } as const;

const toAclLink = rowOf<Row<wire.AclLink>>({ ID: text, Name: text });
/** Link from a token or role to a policy or role. Requests may omit either ID or name. */
export type AclLink = Partial<Row<wire.AclLink>>;

const toServiceIdentity = rowOf<ServiceIdentity>({ ServiceName: text, Datacenters: listOf(text) });
/** Grants a service's permissions. Without datacenters, it is valid in all. */
export type ServiceIdentity = Row<wire.AclServiceIdentity>;

const toNodeIdentity = rowOf<NodeIdentity>({ NodeName: text, Datacenter: text });
/** Grants the permissions of a node's agent. */
export type NodeIdentity = Row<wire.AclNodeIdentity>;

const toVariables = maybe(rowOf<TemplateVariables>({ Name: text }));
type TemplateVariables = Row<wire.AclTemplateVariables>;

const toTemplatedPolicy = rowOf<TemplatedPolicy>({
  TemplateName: text,
  TemplateVariables: toVariables,
  Datacenters: listOf(text),
});
/** Grants the rules of a built-in template. Without datacenters, it is valid in all. */
export type TemplatedPolicy = Row<
  Omit<wire.AclTemplatedPolicy, "TemplateID">,
  { TemplateVariables: TemplateVariables | undefined }
>;
interface Templated {
  TemplatedPolicies: readonly TemplatedPolicy[];
}

export const toAclPolicyTemplate = rowOf<AclPolicyTemplate>({
  TemplateName: text,
  Schema: text,
  Template: text,
  Description: text,
});
export type AclPolicyTemplate = Row<wire.AclPolicyTemplate>;

const identities = {
  ServiceIdentities: listOf(toServiceIdentity),
  NodeIdentities: listOf(toNodeIdentity),
  TemplatedPolicies: listOf(toTemplatedPolicy),
} as const;

const token = {
  ...indexes,
  AccessorID: text,
  /** `<hidden>` if the caller may not read it. */
  SecretID: text,
  Name: text,
  Description: text,
  Policies: listOf(toAclLink),
  Roles: listOf(toAclLink),
  ...identities,
  Local: flag,
  AuthMethod: text,
  AuthMethodNamespace: text,
  ExpirationTime: text,
  CreateTime: text,
  /** Base 64. */
  Hash: maybe(text),
  ...tenancy,
} as const;

export const toAclToken = rowOf<AclToken>(token);
export type AclToken = Row<
  Omit<wire.AclToken, "ExpirationTTL">,
  Hashed & Templated & Tenancy & { AuthMethodNamespace: string; ExpirationTime: string; CreateTime: string }
>;

const policy = {
  ID: text,
  Name: text,
  Description: text,
  Datacenters: maybe(listOf(text)),
  Hash: maybe(text),
  ...indexes,
  ...tenancy,
} as const;

export const toAclPolicy = rowOf<AclPolicy>({ ...policy, Rules: text });
export type AclPolicy = Row<
  Omit<wire.AclPolicy, "HasBlocks">,
  Hashed & Tenancy & { Datacenters: readonly string[] | undefined }
>;

/** A policy in a list: without its rules. */
export const toAclPolicyEntry = rowOf<AclPolicyEntry>(policy);
export type AclPolicyEntry = Omit<AclPolicy, "Rules">;

export const toAclRole = rowOf<AclRole>({
  ID: text,
  Name: text,
  Description: text,
  Policies: listOf(toAclLink),
  ...identities,
  Hash: maybe(text),
  ...indexes,
  ...tenancy,
});
export type AclRole = Row<wire.AclRole, Hashed & Templated & Tenancy>;

/** A token with its policies and roles expanded. */
export const toExpandedAclToken = objectOf({
  ...token,
  ExpandedPolicies: maybe(listOf(toAclPolicy)),
  ExpandedRoles: maybe(listOf(toAclRole)),
  NamespaceDefaultPolicyIDs: maybe(listOf(text)),
  NamespaceDefaultRoleIDs: maybe(listOf(text)),
  AgentACLDefaultPolicy: text,
  AgentACLDownPolicy: text,
  ResolvedByAgent: text,
});
export type ExpandedAclToken = Read<typeof toExpandedAclToken>;

export const toAclBindingRule = rowOf<AclBindingRule>({
  ID: text,
  Description: text,
  AuthMethod: text,
  Selector: text,
  BindType: text,
  BindName: text,
  BindVars: toVariables,
  ...indexes,
  ...tenancy,
});
export type AclBindingRule = Row<wire.AclBindingRule, Tenancy & { BindVars: TemplateVariables | undefined }>;

const authMethod = {
  Name: text,
  Type: text,
  DisplayName: text,
  Description: text,
  /** Such as "10m0s"; "" for no limit. */
  MaxTokenTTL: text,
  /** `local`, `global`, or "" for local. */
  TokenLocality: text,
  ...indexes,
  ...tenancy,
} as const;

export const toAclAuthMethod = rowOf<AclAuthMethod>({
  ...authMethod,
  TokenNameFormat: text,
  Config: maybe(anyObject),
  NamespaceRules: listOf(objectOf({ Selector: text, BindNamespace: text })),
});
export type AclAuthMethod = Row<
  wire.AclAuthMethod,
  Tenancy & { MaxTokenTTL: string; Config: JsonRecord | undefined }
>;

/** An auth method in a list: without its settings. */
export const toAclAuthMethodEntry = rowOf<AclAuthMethodEntry>(authMethod);
export type AclAuthMethodEntry = Omit<AclAuthMethod, "Config" | "NamespaceRules" | "TokenNameFormat">;
