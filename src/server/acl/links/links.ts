/**
 * Policy and role links of tokens and roles: stored by ID, returned with the current name.
 *
 * Links to deleted rows are omitted. Source: the fixup functions in Consul's state/acl.go.
 */
import type { LinkedRows } from "../../../acl/rules-limit.ts";
import { uuidProblem } from "../../../state/store/uuid-index.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { aclPolicies, aclRoles, aclTokens, withLinkNames, type AclTable } from "../../../state/acl/tables.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import type { AclLink, AclRole, AclToken } from "../../../wire/structs/acl.ts";
import type { Scope } from "../../../state/store/scope.ts";

type Named = Pick<AclTable<{ readonly ID: string; readonly Name: string }>, "get" | "named">;

export function linkedRows(scope: Scope): LinkedRows {
  return { policy: (id) => aclPolicies.get(scope, id), role: (id) => aclRoles.get(scope, id) };
}

/** Returns the token with current names in its links. */
export function withTokenLinkNames(scope: Scope, token: AclToken): AclToken {
  const Policies = withLinkNames(scope, aclPolicies, token.Policies);
  return { ...token, Policies, Roles: withLinkNames(scope, aclRoles, token.Roles) };
}

/** Returns the role with current names in its links. */
export function withRoleLinkNames(scope: Scope, role: AclRole): AclRole {
  return { ...role, Policies: withLinkNames(scope, aclPolicies, role.Policies) };
}

/** Returns the query index of tokens or roles with their link names, and watches the tables that those come from. */
export function indexWithLinks(scope: Scope, of: "tokens" | "roles"): number {
  scope.dependOn(aclPolicies.table.topic);
  const index = Math.max(aclPolicies.index(scope), aclRoles.index(scope));
  if (of === "roles") return index;
  scope.dependOn(aclRoles.table.topic);
  return Math.max(index, aclTokens.index(scope));
}

/** Options for resolving links. */
export interface LinkRules {
  readonly table: Named;
  readonly what: "policy" | "role";
  /** Skips the check of links by ID; the state store rejects dangling ones. */
  readonly trustsIds?: boolean;
}

/** Resolves links to unique IDs for storage. Throws `RpcError` for a dangling link. */
export function resolveLinks(
  scope: Scope,
  links: readonly AclLink[] | null,
  { table, what, trustsIds = false }: LinkRules,
): readonly AclLink[] | null {
  // Each lookup decodes a row, which may be large.
  const distinct = new Map<string, AclLink>();
  for (const link of links ?? []) {
    const key = link.ID === "" ? `name ${link.Name.toLowerCase()}` : `ID ${link.ID}`;
    if (!distinct.has(key)) distinct.set(key, link);
  }

  const ids = [...distinct.values()].map(({ ID, Name }) => {
    if (ID === "") {
      const named = table.named(scope, Name);
      if (named === undefined) throw new RpcError(`No such ACL ${what} with name ${quoteGo(Name)}`);
      return named.ID;
    }
    if (trustsIds) return ID;
    const problem = uuidProblem(ID);
    if (problem !== undefined) {
      throw new RpcError(
        `Error looking up ${what} for ID: ${quoteGo(ID)}: failed acl ${what} lookup: ${problem}`,
      );
    }
    if (table.get(scope, ID) === undefined) throw new RpcError(`No such ACL ${what} with ID ${quoteGo(ID)}`);
    return ID;
  });
  return ids.length === 0 ? null : [...new Set(ids)].map((ID) => ({ ID, Name: "" }));
}
