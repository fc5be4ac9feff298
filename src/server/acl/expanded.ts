/** Expands a token into its roles and all its policies, including those of its roles, identities and templates. */
import {
  policyRow,
  syntheticPoliciesOf,
  uniteDatacenters,
  type GrantHolder,
  type ScopedPolicy,
} from "../../acl/synthetic-policies.ts";
import { defaultsHolder } from "../../acl/token-authorizer.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import { namespaceDefaults } from "../../state/acl/namespace-acls.ts";
import { aclPolicies, aclRoles } from "../../state/acl/tables.ts";
import type { AclPolicy, AclRole, AclToken } from "../../wire/structs/acl.ts";
import type { ExpandedTokenInfo } from "../../wire/structs/acl-requests.ts";
import type { ServerContext } from "../context.ts";
import { requireAcls } from "./common.ts";
import { withRoleLinkNames, linkedRows } from "./links/links.ts";
import type { Scope } from "../../state/store/scope.ts";
import { requireBoundedRules } from "../../acl/rules-limit.ts";

/** Source: Consul's `lookupExpandedTokenInfo`. */
export function expandedInfo(server: ServerContext, token: AclToken, scope: Scope): ExpandedTokenInfo {
  const { nodeName, defaultPolicy, downPolicy } = requireAcls(server).settings;
  const home = scope.in(namespaceOf(token));
  requireBoundedRules(token, linkedRows(home));
  const defaults = namespaceDefaults(home);
  const own = expand(home, token);
  const inherited = expand(scope.cluster, defaultsHolder(defaults));
  const roles = distinct([...own.roles, ...inherited.roles]);
  const all = [...distinct([...own.policies, ...inherited.policies]), ...syntheticRows([token, ...roles])];
  return {
    ExpandedPolicies: all.length === 0 ? null : all,
    ExpandedRoles: roles.length === 0 ? null : roles,
    NamespaceDefaultPolicyIDs: defaults.policies.length === 0 ? null : defaults.policies,
    NamespaceDefaultRoleIDs: defaults.roles.length === 0 ? null : defaults.roles,
    AgentACLDefaultPolicy: defaultPolicy,
    AgentACLDownPolicy: downPolicy,
    ResolvedByAgent: nodeName,
  };
}

function expand(
  scope: Scope,
  token: AclToken,
): { readonly roles: readonly AclRole[]; readonly policies: readonly AclPolicy[] } {
  const roles = (token.Roles ?? [])
    .flatMap(({ ID }) => aclRoles.get(scope, ID) ?? [])
    .map((role) => withRoleLinkNames(scope, role));
  const links = [token, ...roles].flatMap(({ Policies }) => Policies ?? []);
  return { roles, policies: links.flatMap(({ ID }) => aclPolicies.get(scope, ID) ?? []) };
}

function distinct<T extends { readonly ID: string }>(rows: readonly T[]): readonly T[] {
  return [...new Map(rows.map((row) => [row.ID, row])).values()];
}

/** Lists each synthetic policy once, valid in the datacenters of all its holders. */
function syntheticRows(holders: readonly GrantHolder[]): readonly AclPolicy[] {
  const found = new Map<string, ScopedPolicy>();
  for (const policy of holders.flatMap(syntheticPoliciesOf)) {
    // An identity and a templated policy with the same rules share their ID.
    const key = policy.id + policy.description;
    const datacenters = uniteDatacenters((found.get(key) ?? policy).datacenters, policy.datacenters);
    found.set(key, { ...policy, datacenters });
  }
  return [...found.values()].map(policyRow);
}
