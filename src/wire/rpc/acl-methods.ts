/** ACL RPCs. Source: Consul's acl_endpoint.go. */
import { list } from "../schema/collections.ts";
import { bool, str } from "../schema/scalars.ts";
import { AclAuthMethod, AclBindingRule, AclPolicy, AclRole, AclToken } from "../structs/acl.ts";
import * as acl from "../structs/acl-requests.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import { idempotent, limitedAs, read, requiring, withRestrictions, write } from "./method.ts";

export const aclBootstrap = limitedAs(
  "read",
  write("ACL.BootstrapTokens", acl.AclBootstrapRequest, AclToken),
);
export const aclTokenRead = read("ACL.TokenRead", acl.AclTokenGetRequest, acl.AclTokenResponse);
export const aclTokenBatchRead = read(
  "ACL.TokenBatchRead",
  acl.AclTokenBatchGetRequest,
  acl.AclTokenBatchResponse,
);
export const aclTokenClone = limitedAs("read", write("ACL.TokenClone", acl.AclTokenSetRequest, AclToken));
export const aclTokenSet = write("ACL.TokenSet", acl.AclTokenSetRequest, AclToken);
export const aclTokenDelete = write("ACL.TokenDelete", acl.AclTokenDeleteRequest, str);
export const aclTokenList = read("ACL.TokenList", acl.AclTokenListRequest, acl.AclTokenListResponse);

export const aclPolicyRead = requiring(
  "acl:read",
  read("ACL.PolicyRead", acl.AclPolicyGetRequest, acl.AclPolicyResponse),
);
export const aclPolicyBatchRead = read(
  "ACL.PolicyBatchRead",
  acl.AclPolicyBatchGetRequest,
  acl.AclPolicyBatchResponse,
);
/** Returns the caller's own policies; requires no permission. */
export const aclPolicyResolve = read(
  "ACL.PolicyResolve",
  acl.AclPolicyBatchGetRequest,
  acl.AclPolicyBatchResponse,
);
export const aclPolicySet = write("ACL.PolicySet", acl.AclPolicySetRequest, AclPolicy);
export const aclPolicyDelete = write("ACL.PolicyDelete", acl.AclPolicyDeleteRequest, str);
export const aclPolicyList = requiring(
  "acl:read",
  read("ACL.PolicyList", acl.AclPolicyListRequest, acl.AclPolicyListResponse),
);

export const aclRoleRead = requiring(
  "acl:read",
  read("ACL.RoleRead", acl.AclRoleGetRequest, acl.AclRoleResponse),
);
export const aclRoleBatchRead = read(
  "ACL.RoleBatchRead",
  acl.AclRoleBatchGetRequest,
  acl.AclRoleBatchResponse,
);
/** Returns the caller's own roles; requires no permission. */
export const aclRoleResolve = read("ACL.RoleResolve", acl.AclRoleBatchGetRequest, acl.AclRoleBatchResponse);
export const aclRoleSet = write("ACL.RoleSet", acl.AclRoleSetRequest, AclRole);
export const aclRoleDelete = write("ACL.RoleDelete", acl.AclRoleDeleteRequest, str);
export const aclRoleList = requiring(
  "acl:read",
  read("ACL.RoleList", acl.AclRoleListRequest, acl.AclRoleListResponse),
);

export const aclBindingRuleRead = read(
  "ACL.BindingRuleRead",
  acl.AclBindingRuleGetRequest,
  acl.AclBindingRuleResponse,
);
export const aclBindingRuleSet = write("ACL.BindingRuleSet", acl.AclBindingRuleSetRequest, AclBindingRule);
export const aclBindingRuleDelete = write("ACL.BindingRuleDelete", acl.AclBindingRuleDeleteRequest, bool);
export const aclBindingRuleList = read(
  "ACL.BindingRuleList",
  acl.AclBindingRuleListRequest,
  acl.AclBindingRuleListResponse,
);

export const aclAuthMethodRead = withRestrictions(
  read("ACL.AuthMethodRead", acl.AclAuthMethodGetRequest, acl.AclAuthMethodResponse),
);
export const aclAuthMethodSet = write("ACL.AuthMethodSet", acl.AclAuthMethodSetRequest, AclAuthMethod);
export const aclAuthMethodDelete = write("ACL.AuthMethodDelete", acl.AclAuthMethodDeleteRequest, bool);
export const aclAuthMethodList = read(
  "ACL.AuthMethodList",
  acl.AclAuthMethodListRequest,
  acl.AclAuthMethodListResponse,
);

export const aclLogin = write("ACL.Login", acl.AclLoginRequest, AclToken);
export const aclLogout = write("ACL.Logout", acl.AclLogoutRequest, bool);
export const aclAuthorize = read(
  "ACL.Authorize",
  acl.RemoteAclAuthorizationRequest,
  list(acl.AclAuthorizationResponse),
);
export const aclReplicationStatus = limitedAs(
  "read",
  idempotent(write("ACL.ReplicationStatus", DCSpecificRequest, acl.AclReplicationStatus)),
);
