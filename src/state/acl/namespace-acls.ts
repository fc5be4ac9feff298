/** The ACL state that begins and ends with a namespace. */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { Encoded } from "../../wire/schema/encoded.ts";
import { type AclLink, AclPolicy } from "../../wire/structs/acl.ts";
import { getNamespace } from "../namespaces/table.ts";
import { upsertEncoded } from "../store/encoded-rows.ts";
import type { Scope } from "../store/scope.ts";
import { aclAuthMethods, aclBindingRules, aclPolicies, aclRoles, aclTokens } from "./tables.ts";

/** Returns the IDs of the policies and roles that all tokens of the scope's namespace have. */
export function namespaceDefaults(scope: Scope): {
  readonly policies: readonly string[];
  readonly roles: readonly string[];
} {
  const acls = getNamespace(scope, scope.namespace)?.ACLs;
  const ids = (links: readonly AclLink[] | null | undefined): readonly string[] =>
    (links ?? []).map(({ ID }) => ID);
  return { policies: ids(acls?.PolicyDefaults), roles: ids(acls?.RoleDefaults) };
}

/** Gives a new namespace its own ACL indexes, and its first policy. */
export function openNamespaceAcls(scope: Scope, index: number, policy: AclPolicy | null): void {
  for (const { table } of [aclTokens, aclPolicies, aclRoles, aclAuthMethods, aclBindingRules]) {
    table.touch(scope, index);
  }
  if (policy === null) return;
  upsertEncoded(scope, aclPolicies.table, {
    row: new Encoded(AclPolicy, encodeMsgpack(AclPolicy, scope.own(policy))),
    index,
  });
}

/** Deletes the tokens one by one, so that their secrets stop resolving. The other rows go with the scope. */
export function* removeNamespaceTokens(scope: Scope, index: number): SlicedWork<void> {
  const { table } = aclTokens;
  for (const token of table.scan(scope).walk("")) {
    table.delete(scope, index, table.spec.key(token));
    yield;
  }
}
