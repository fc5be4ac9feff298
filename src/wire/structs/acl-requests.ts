/** Requests and responses of the `ACL.*` RPCs, and bodies of log commands. Source: Consul's structs/acl.go. */
import { features } from "../gossip/features.ts";
import type { Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bareName, bool, str, uint } from "../schema/scalars.ts";
import { added, field, rare, struct } from "../schema/struct.ts";
import { time } from "../schema/time.ts";
import {
  AclAuthMethod,
  AclAuthMethodListStub,
  AclBindingRule,
  AclPolicy,
  AclPolicyListStub,
  AclRole,
  AclToken,
  AclTokenListStub,
  aclTokenFields,
} from "./acl.ts";
import { queryMeta, queryOptions } from "./common.ts";
import { tenancy } from "./tenancy.ts";
import { AclRuleChanges, stampMember } from "./activity/records.ts";

const write = { Datacenter: str, Token: str } as const;
const read = { Datacenter: str, ...queryOptions } as const;
/** Fields for the activity timeline. Consul and older releases ignore them. */
const policyStamp = { ...stampMember, RuleChanges: rare(AclRuleChanges) } as const;

// Tokens.
export const AclBootstrapRequest = struct("ACLInitialTokenBootstrapRequest", {
  BootstrapSecret: str,
  ...read,
});
/** Body of log command 11. */
export const AclTokenBootstrap = struct("ACLTokenBootstrapRequest", {
  Token: AclToken,
  ResetIndex: uint,
  ...stampMember,
});
export const AclTokenSetRequest = struct("ACLTokenSetRequest", {
  ACLToken: AclToken,
  Create: bool,
  /** Without it, an update with an empty name keeps the stored one. */
  RemoveName: field(bool, added("proconsul", features.tokenNameRemoval.level)),
  ...write,
});
/** TokenIDType: `secret` or `accessor`. */
export const AclTokenGetRequest = struct("ACLTokenGetRequest", {
  TokenID: str,
  TokenIDType: str,
  Expanded: bool,
  /** Without it, a token that is read by its secret has only its permissions in the default namespace. */
  KnowsNamespaces: field(bool, { omitEmptyWire: true }),
  ...read,
});
export const AclTokenDeleteRequest = struct("ACLTokenDeleteRequest", { TokenID: str, ...write });
export const AclTokenListRequest = struct("ACLTokenListRequest", {
  IncludeLocal: bool,
  IncludeGlobal: bool,
  Policy: str,
  Role: str,
  AuthMethod: str,
  AuthMethodNamespace: field(str, { omitEmptyWire: true }),
  ServiceName: bareName,
  ...read,
});
export const AclTokenListResponse = struct("ACLTokenListResponse", {
  Tokens: list(ptr(AclTokenListStub)),
  ...queryMeta,
});
export const AclTokenBatchGetRequest = struct("ACLTokenBatchGetRequest", { AccessorIDs: list(str), ...read });
export const AclTokenBatchResponse = struct("ACLTokenBatchResponse", {
  Tokens: list(ptr(AclToken)),
  Redacted: bool,
  Removed: bool,
  ...queryMeta,
});

/** All sources of a token's permissions. */
const expandedToken = {
  ExpandedPolicies: list(ptr(AclPolicy)),
  ExpandedRoles: list(ptr(AclRole)),
  NamespaceDefaultPolicyIDs: list(str),
  NamespaceDefaultRoleIDs: list(str),
  AgentACLDefaultPolicy: str,
  AgentACLDownPolicy: str,
  ResolvedByAgent: str,
} as const;
export const ExpandedTokenInfo = struct("ExpandedTokenInfo", expandedToken);
export type ExpandedTokenInfo = Infer<typeof ExpandedTokenInfo>;
/** An expanded token as the HTTP API returns it. */
export const AclTokenExpanded = namespacedStruct("ACLTokenExpanded", { ...aclTokenFields, ...expandedToken });
export const AclTokenResponse = struct("ACLTokenResponse", {
  Token: ptr(AclToken),
  Redacted: bool,
  SourceDatacenter: str,
  ...expandedToken,
  ...queryMeta,
});
export type AclTokenResponse = Infer<typeof AclTokenResponse>;

/** Body of log command 17. */
export const AclTokenBatchSet = struct("ACLTokenBatchSetRequest", {
  Tokens: list(ptr(AclToken)),
  CAS: bool,
  AllowMissingLinks: bool,
  ProhibitUnprivileged: bool,
  FromReplication: bool,
  ...stampMember,
});
/** Body of log command 18. */
export const AclTokenBatchDelete = struct("ACLTokenBatchDeleteRequest", {
  TokenIDs: list(str),
  ...stampMember,
});

// Policies.
export const AclPolicySetRequest = struct("ACLPolicySetRequest", { Policy: AclPolicy, ...write });
export const AclPolicyDeleteRequest = struct("ACLPolicyDeleteRequest", { PolicyID: str, ...write });
export const AclPolicyGetRequest = struct("ACLPolicyGetRequest", { PolicyID: str, PolicyName: str, ...read });
export const AclPolicyListRequest = struct("ACLPolicyListRequest", read);
export const AclPolicyListResponse = struct("ACLPolicyListResponse", {
  Policies: list(ptr(AclPolicyListStub)),
  ...queryMeta,
});
export const AclPolicyResponse = struct("ACLPolicyResponse", { Policy: ptr(AclPolicy), ...queryMeta });
export const AclPolicyBatchGetRequest = struct("ACLPolicyBatchGetRequest", { PolicyIDs: list(str), ...read });
export const AclPolicyBatchResponse = struct("ACLPolicyBatchResponse", {
  Policies: list(ptr(AclPolicy)),
  ...queryMeta,
});
/** Body of log command 19. */
export const AclPolicyBatchSet = struct("ACLPolicyBatchSetRequest", {
  Policies: list(ptr(AclPolicy)),
  ...policyStamp,
});
/** Body of log command 20. */
export const AclPolicyBatchDelete = struct("ACLPolicyBatchDeleteRequest", {
  PolicyIDs: list(str),
  ...policyStamp,
});

// Roles.
export const AclRoleSetRequest = struct("ACLRoleSetRequest", { Role: AclRole, ...write });
export const AclRoleDeleteRequest = struct("ACLRoleDeleteRequest", { RoleID: str, ...write });
export const AclRoleGetRequest = struct("ACLRoleGetRequest", { RoleID: str, RoleName: str, ...read });
export const AclRoleListRequest = struct("ACLRoleListRequest", { Policy: str, ...read });
export const AclRoleListResponse = struct("ACLRoleListResponse", { Roles: list(ptr(AclRole)), ...queryMeta });
export const AclRoleResponse = struct("ACLRoleResponse", { Role: ptr(AclRole), ...queryMeta });
export const AclRoleBatchGetRequest = struct("ACLRoleBatchGetRequest", { RoleIDs: list(str), ...read });
export const AclRoleBatchResponse = struct("ACLRoleBatchResponse", {
  Roles: list(ptr(AclRole)),
  ...queryMeta,
});
/** Body of log command 23. */
export const AclRoleBatchSet = struct("ACLRoleBatchSetRequest", {
  Roles: list(ptr(AclRole)),
  AllowMissingLinks: bool,
  ...stampMember,
});
/** Body of log command 24. */
export const AclRoleBatchDelete = struct("ACLRoleBatchDeleteRequest", { RoleIDs: list(str), ...stampMember });

// Binding rules.
export const AclBindingRuleSetRequest = struct("ACLBindingRuleSetRequest", {
  BindingRule: AclBindingRule,
  ...write,
});
export const AclBindingRuleDeleteRequest = struct("ACLBindingRuleDeleteRequest", {
  BindingRuleID: str,
  ...write,
});
export const AclBindingRuleGetRequest = struct("ACLBindingRuleGetRequest", { BindingRuleID: str, ...read });
export const AclBindingRuleListRequest = struct("ACLBindingRuleListRequest", { AuthMethod: str, ...read });
export const AclBindingRuleListResponse = struct("ACLBindingRuleListResponse", {
  BindingRules: list(ptr(AclBindingRule)),
  ...queryMeta,
});
export const AclBindingRuleResponse = struct("ACLBindingRuleResponse", {
  BindingRule: ptr(AclBindingRule),
  ...queryMeta,
});
/** Body of log command 25. */
export const AclBindingRuleBatchSet = struct("ACLBindingRuleBatchSetRequest", {
  BindingRules: list(ptr(AclBindingRule)),
  ...stampMember,
});
/** Body of log command 26. */
export const AclBindingRuleBatchDelete = struct("ACLBindingRuleBatchDeleteRequest", {
  BindingRuleIDs: list(str),
  ...stampMember,
});

// Auth methods.
export const AclAuthMethodSetRequest = struct("ACLAuthMethodSetRequest", {
  AuthMethod: AclAuthMethod,
  ...write,
});
export const AclAuthMethodDeleteRequest = struct("ACLAuthMethodDeleteRequest", {
  AuthMethodName: str,
  ...write,
});
export const AclAuthMethodGetRequest = struct("ACLAuthMethodGetRequest", { AuthMethodName: str, ...read });
export const AclAuthMethodListRequest = struct("ACLAuthMethodListRequest", read);
export const AclAuthMethodListResponse = struct("ACLAuthMethodListResponse", {
  AuthMethods: list(ptr(AclAuthMethodListStub)),
  ...queryMeta,
});
export const AclAuthMethodResponse = struct("ACLAuthMethodResponse", {
  AuthMethod: ptr(AclAuthMethod),
  ...queryMeta,
});
/** Body of log command 27. */
export const AclAuthMethodBatchSet = struct("ACLAuthMethodBatchSetRequest", {
  AuthMethods: list(ptr(AclAuthMethod)),
  ...stampMember,
});
/** Body of log command 28. */
export const AclAuthMethodBatchDelete = struct("ACLAuthMethodBatchDeleteRequest", {
  AuthMethodNames: list(str),
  ...stampMember,
});

export const AclLoginParams = struct("ACLLoginParams", {
  AuthMethod: str,
  BearerToken: str,
  Meta: field(map(str), { omitEmptyJson: true }),
});
export const AclLoginRequest = struct("ACLLoginRequest", { Auth: ptr(AclLoginParams), ...write });
export const AclLogoutRequest = struct("ACLLogoutRequest", write);

// An authorization check.
const requestFields = {
  Resource: str,
  Segment: field(str, { omitEmptyJson: true }),
  Access: str,
  Partition: tenancy.Partition,
} as const;
export const AclAuthorizationRequest = namespacedStruct("ACLAuthorizationRequest", requestFields);
export type AclAuthorizationRequest = Infer<typeof AclAuthorizationRequest>;
export const AclAuthorizationResponse = namespacedStruct("ACLAuthorizationResponse", {
  ...requestFields,
  Allow: bool,
});
export type AclAuthorizationResponse = Infer<typeof AclAuthorizationResponse>;
export const RemoteAclAuthorizationRequest = struct("RemoteACLAuthorizationRequest", {
  Requests: list(AclAuthorizationRequest),
  ...read,
});

/** ACL replication progress of a secondary datacenter. */
export const AclReplicationStatus = struct("ACLReplicationStatus", {
  Enabled: bool,
  Running: bool,
  SourceDatacenter: str,
  ReplicationType: str,
  ReplicatedIndex: uint,
  ReplicatedRoleIndex: uint,
  ReplicatedTokenIndex: uint,
  LastSuccess: time,
  LastError: time,
  LastErrorMessage: str,
});
export type AclReplicationStatus = Infer<typeof AclReplicationStatus>;
