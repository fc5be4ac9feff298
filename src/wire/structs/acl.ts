/** Stored ACL tokens, policies, roles, binding rules and auth methods. Source: Consul's structs/acl.go. */
import { DecodeError } from "../../lib/errors.ts";
import { jsonMethods, type Codec, type Infer } from "../schema/codec.ts";
import { any, list, map, ptr } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bareName, bool, bytes, durationNs, durationText, str } from "../schema/scalars.ts";
import { rare, added, field, struct } from "../schema/struct.ts";
import { exactTime } from "../schema/time.ts";
import { raftIndex } from "./common.ts";
import { features } from "../gossip/features.ts";

const maybe = { omitEmptyJson: true } as const;
const ofNamespaces = added("proconsul", features.namespaces.level);

/** Reference to a policy or role: by ID or, in requests, by name. */
export const AclLink = struct("ACLTokenPolicyLink", { ID: str, Name: str });
export type AclLink = Infer<typeof AclLink>;

/** Grants the standard permissions of a service. Without `Datacenters`, applies in all. */
export const AclServiceIdentity = struct("ACLServiceIdentity", {
  ServiceName: bareName,
  Datacenters: field(list(str), maybe),
});
export type AclServiceIdentity = Infer<typeof AclServiceIdentity>;

/** Grants the standard permissions of a node's agent. */
export const AclNodeIdentity = struct("ACLNodeIdentity", { NodeName: str, Datacenter: str });
export type AclNodeIdentity = Infer<typeof AclNodeIdentity>;

const storedVariables = struct("ACLTemplatedPolicyVariables", { Name: str });
const jsonVariables = struct(storedVariables.name, { Name: str, name: str });

/**
 * Variables of a templated policy. JSON has both spellings: Consul responds with `name`, and its Go client writes
 * `Name`. Input in which they differ is rejected, because it does not show which of the two was edited.
 */
export const AclTemplateVariables: Codec<Infer<typeof storedVariables>> = {
  ...storedVariables,
  encode: (writer, value) => storedVariables.encode(writer, value),
  decode: (reader) => storedVariables.decode(reader),
  ...jsonMethods((writer, { Name }) => jsonVariables.writeJson(writer, { Name, name: Name })),
  fromJson: (value, path, origin) => {
    const { Name, name } = jsonVariables.fromJson(value, path, origin);
    if (Name !== "" && name !== "" && Name !== name) {
      throw new DecodeError('the template variables "Name" and "name" differ: send only one of them');
    }
    return { Name: Name || name };
  },
};
export type AclTemplateVariables = Infer<typeof AclTemplateVariables>;

/** Grants the rules of a built-in template. Without `Datacenters`, applies in all. */
export const AclTemplatedPolicy = struct("ACLTemplatedPolicy", {
  /** Set by the servers. */
  TemplateID: field(str, maybe),
  TemplateName: str,
  TemplateVariables: field(ptr(AclTemplateVariables), maybe),
  Datacenters: field(list(str), maybe),
});
export type AclTemplatedPolicy = Infer<typeof AclTemplatedPolicy>;

/** A template as the HTTP API describes it. */
export const AclPolicyTemplate = struct("ACLTemplatedPolicyResponse", {
  TemplateName: str,
  /** JSON Schema of the variables; "" without any. */
  Schema: str,
  /** Rules with `{{.Name}}` for the variable. */
  Template: str,
  Description: str,
});
export type AclPolicyTemplate = Infer<typeof AclPolicyTemplate>;

/** Identities and templated policies, shared by tokens and roles. */
const identities = {
  ServiceIdentities: field(list(ptr(AclServiceIdentity)), maybe),
  NodeIdentities: field(list(ptr(AclNodeIdentity)), maybe),
  TemplatedPolicies: field(list(ptr(AclTemplatedPolicy)), added("1.17")),
} as const;

const tokenHead = {
  /** Public identifier of the token. */
  AccessorID: str,
  SecretID: str,
  /** Optional, and not unique. */
  Name: field(str, added("2.0")),
  Description: str,
  Policies: field(list(AclLink), maybe),
  Roles: field(list(AclLink), maybe),
  ...identities,
  /** Valid only in its own datacenter. */
  Local: bool,
  AuthMethod: field(str, maybe),
  /** Set only if the token is outside the default namespace. */
  AuthMethodNamespace: field(str, ofNamespaces),
  ExpirationTime: field(ptr(exactTime), maybe),
} as const;

export const aclTokenFields = {
  ...tokenHead,
  /** Lifetime of a new token. Only in requests. */
  ExpirationTTL: field(durationNs, maybe),
  CreateTime: exactTime,
  Hash: bytes,
  ...raftIndex,
} as const;
/** Snapshot record 17. */
export const AclToken = namespacedStruct("ACLToken", aclTokenFields);
export type AclToken = Infer<typeof AclToken>;

/** The token of a login. `Subject` is only for the audit log, and is absent from an older server's reply. */
export const AclLoginReply = namespacedStruct("ACLLoginReply", { ...aclTokenFields, Subject: rare(str) });
export type AclLoginReply = Infer<typeof AclLoginReply>;

/** Accepts any value. A declared field is skipped faster than an unknown one, whose name is decoded and recorded. */
const skipped: Codec<string> = {
  ...str,
  decode: (reader) => {
    reader.skip();
    return "";
  },
};
const otherFields = [...Object.keys(aclTokenFields), "ID"].map((name) => [name, skipped] as const);

/** The fields of a token or role that link it to other rows. */
export const AclLinkFields = struct("ACLLinkFields", {
  ...(Object.fromEntries(otherFields) as object),
  Policies: tokenHead.Policies,
  Roles: tokenHead.Roles,
  ...identities,
  AuthMethod: tokenHead.AuthMethod,
});

/** The initial management token. `ID` is the legacy name of its secret. */
export const AclBootstrapReply = struct("aclBootstrapResponse", { ID: str, ...aclTokenFields });

/** A token as returned in lists. */
export const AclTokenListStub = namespacedStruct("ACLTokenListStub", {
  ...tokenHead,
  CreateTime: exactTime,
  Hash: bytes,
  ...raftIndex,
});
export type AclTokenListStub = Infer<typeof AclTokenListStub>;

/** Request body for updating an agent token. */
export const AgentToken = struct("api.AgentToken", { Token: str });

const policyHead = { ID: str, Name: str, Description: str } as const;

/** The namespace and partition blocks in a policy's rules count. Servers without namespaces stored and ignored them. */
const HasBlocks = field(bool, { ...ofNamespaces, json: null });

/** Snapshot record 19. */
export const AclPolicy = namespacedStruct("ACLPolicy", {
  ...policyHead,
  Rules: str,
  HasBlocks,
  Datacenters: field(list(str), maybe),
  Hash: bytes,
  ...raftIndex,
});
export type AclPolicy = Infer<typeof AclPolicy>;

export const AclPolicyListStub = namespacedStruct("ACLPolicyListStub", {
  ...policyHead,
  HasBlocks,
  Datacenters: list(str),
  Hash: bytes,
  ...raftIndex,
});
export type AclPolicyListStub = Infer<typeof AclPolicyListStub>;

/** Snapshot record 23. */
export const AclRole = namespacedStruct("ACLRole", {
  ...policyHead,
  Policies: field(list(AclLink), maybe),
  ...identities,
  Hash: bytes,
  ...raftIndex,
});
export type AclRole = Infer<typeof AclRole>;

/** Determines the permissions of tokens from an auth method. Snapshot record 25. */
export const AclBindingRule = namespacedStruct("ACLBindingRule", {
  ID: str,
  Description: str,
  AuthMethod: str,
  Selector: str,
  BindType: str,
  BindName: str,
  /** Only for the bind type `templated-policy`. */
  BindVars: field(ptr(AclTemplateVariables), added("1.17")),
  ...raftIndex,
});
export type AclBindingRule = Infer<typeof AclBindingRule>;

const methodHead = {
  Name: str,
  Type: str,
  DisplayName: field(str, maybe),
  Description: field(str, maybe),
  MaxTokenTTL: field(durationText, maybe),
  TokenLocality: field(str, maybe),
} as const;

/** A trusted identity provider for logins. Snapshot record 27. */
export const AclAuthMethod = namespacedStruct("ACLAuthMethod", {
  ...methodHead,
  /** Template for the names of its tokens, such as `${auth_method_name}-${value.user}`. */
  TokenNameFormat: field(str, added("2.0")),
  Config: map(any),
  /** The first rule that matches a login selects the namespace of its token. */
  NamespaceRules: field(
    list(
      struct("ACLAuthMethodNamespaceRule", { Selector: field(str, maybe), BindNamespace: field(str, maybe) }),
    ),
    ofNamespaces,
  ),
  ...raftIndex,
});
export type AclAuthMethod = Infer<typeof AclAuthMethod>;

export const AclAuthMethodListStub = namespacedStruct("ACLAuthMethodListStub", {
  ...methodHead,
  ...raftIndex,
});
export type AclAuthMethodListStub = Infer<typeof AclAuthMethodListStub>;
