/** The ACL parts of a namespace's definition. */
import * as codes from "../../domain/errors/codes.ts";
import { requirePermission } from "../../acl/authorizer.ts";
import { policyHash } from "../../acl/hashes.ts";
import { namespaceManagement } from "../../acl/rules/built-in.ts";
import { defaultNamespace } from "../../domain/namespaces.ts";
import { aclPolicies, aclRoles, withLinkNames } from "../../state/acl/tables.ts";
import { getNamespace } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { Namespace } from "../../wire/namespaces/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { type AclLink, AclPolicy } from "../../wire/structs/acl.ts";
import type { Caller, ServerContext } from "../context.ts";
import { requireCurrentDatacenters } from "./common.ts";
import { resolveLinks } from "./links/links.ts";

/**
 * Resolves the policy and role defaults of a written namespace to IDs. They can give its tokens any permission, so
 * changing them requires `acl:write` in the default namespace. Throws `PermissionDeniedError` or `RpcError`.
 */
export function resolveDefaults(
  server: ServerContext,
  { authorizer, scope }: Caller,
  { Name, ACLs: given }: Namespace,
): Namespace["ACLs"] {
  const stored = getNamespace(scope, Name);
  const before = stored && withDefaultNames(scope, stored).ACLs;
  const isUnchanged =
    isSameLinks(given?.PolicyDefaults ?? [], before?.PolicyDefaults ?? []) &&
    isSameLinks(given?.RoleDefaults ?? [], before?.RoleDefaults ?? []);
  if (!isUnchanged) {
    requirePermission(authorizer, "acl:write");
    if (Name === defaultNamespace) requireCurrentDatacenters(server, "A default of the default namespace");
  }

  try {
    return (
      given && {
        PolicyDefaults: resolveLinks(scope, given.PolicyDefaults, { table: aclPolicies, what: "policy" }),
        RoleDefaults: resolveLinks(scope, given.RoleDefaults, { table: aclRoles, what: "role" }),
      }
    );
  } catch (error) {
    throw error instanceof RpcError
      ? new RpcError(`${codes.invalidNamespace.text}: ${error.message}`)
      : error;
  }
}

function isSameLinks(given: readonly AclLink[], stored: readonly AclLink[]): boolean {
  return (
    given.length === stored.length &&
    given.every(({ ID, Name }, at) => (ID === "" ? Name === stored[at]?.Name : ID === stored[at]?.ID))
  );
}

/** Returns the namespace with the current names of its defaults, and without the deleted ones. */
export function withDefaultNames(scope: Scope, row: Namespace): Namespace {
  if (row.ACLs === null) return row;
  const PolicyDefaults = withLinkNames(scope, aclPolicies, row.ACLs.PolicyDefaults) ?? [];
  return {
    ...row,
    ACLs: { PolicyDefaults, RoleDefaults: withLinkNames(scope, aclRoles, row.ACLs.RoleDefaults) ?? [] },
  };
}

export function managementPolicy(server: ServerContext): AclPolicy {
  const { name: Name, description: Description, rules: Rules } = namespaceManagement;
  const policy = AclPolicy.make({ ID: server.uuid(), Name, Description, Rules });
  return { ...policy, Hash: policyHash(policy) };
}
