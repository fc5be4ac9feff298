/** Finds the waiters that may no longer write their key. Their agents cannot withdraw them, for the same reason. */
import { anonymousSecret, type Access } from "../../acl/access.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import {
  aclTokens,
  findToken,
  findTokenBySecret,
  grantsTopic,
  tenantTokens,
} from "../../state/acl/tables.ts";
import { isWaiting } from "../../state/locks/contenders.ts";
import { namespaces } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";
import type { Contender } from "../../wire/locks/structs.ts";

/** While there are rows, depends on all ACLs, which also covers the waiters that arrive before the next call. */
export function revokedWaiters(
  access: Access | undefined,
  scope: Scope,
  rows: readonly Contender[],
): ReadonlySet<Contender> {
  if (access === undefined || rows.length === 0) return new Set();
  const { cluster } = scope;
  for (const table of [aclTokens.table, tenantTokens, namespaces]) table.scan(cluster);
  cluster.dependOn(grantsTopic);
  const waiters = rows.filter((row) => isWaiting(row) && row.AccessorID !== "");
  const accessors = [...new Set(waiters.map(({ AccessorID }) => AccessorID))];
  const authorizers = new Map(accessors.map((accessor) => [accessor, resolve(access, cluster, accessor)]));
  return new Set(
    waiters.filter(({ AccessorID, Key }) => {
      const authorizer = authorizers.get(AccessorID);
      return authorizer === "revoked" || authorizer?.in(scope.namespace).may("key:write", Key) === false;
    }),
  );
}

/** Returns `undefined` if this server cannot tell, or still compiles the rules. The caller polls. */
function resolve(access: Access, scope: Scope, accessor: string): Authorizer | "revoked" | undefined {
  const token = findToken(scope, accessor);
  // Without token replication, a secondary datacenter lacks all global tokens, including the anonymous one.
  if (token === undefined) return findTokenBySecret(scope, anonymousSecret) && "revoked";
  try {
    return access.authorizerNow(token.SecretID);
  } catch (error) {
    if (error instanceof PermissionDeniedError) return "revoked";
    throw error;
  }
}
