/** The quota of ACL objects and config entries. It is checked only when one is created. */
import * as codes from "../../domain/errors/codes.ts";
import { aclAuthMethods, aclBindingRules, aclPolicies, aclRoles, aclTokens } from "../acl/tables.ts";
import { ownEntriesIndex, countOwnEntries } from "../mesh/config-entries.ts";
import type { Scope } from "../store/scope.ts";
import { namespaces } from "./table.ts";

const aclTables = [aclTokens, aclPolicies, aclRoles, aclAuthMethods, aclBindingRules];

export function countObjects(scope: Scope): number {
  return aclTables.reduce((sum, { table }) => sum + table.scan(scope).size, countOwnEntries(scope, ""));
}

/** Returns the query index of `countObjects`. */
export function objectsIndex(scope: Scope): number {
  return Math.max(ownEntriesIndex(scope), ...aclTables.map((table) => table.index(scope)));
}

/** A replica accepts all rows of the primary datacenter, since a refusal would also hold up revocations. */
export function newObjectProblem(
  scope: Scope,
  { isReplicated }: { readonly isReplicated: boolean },
): string | undefined {
  const row = namespaces.get(scope, scope.namespace);
  const limit = row?.Quota?.Objects ?? 0;
  if (limit === 0 || (isReplicated && row?.SourceIndex !== 0)) return undefined;
  const count = countObjects(scope);
  if (count < limit) return undefined;
  const unit = limit === 1 ? "ACL object or config entry" : "ACL objects and config entries";
  return `${codes.quotaExceeded.text}: "${scope.namespace}" may have ${limit} ${unit}, and this write needs ${count + 1}`;
}
