/**
 * Keeps the ACL bootstrap closed in a former secondary datacenter. Replication copies the primary's ACLs, but not its
 * bootstrap index, so any caller could otherwise claim a management token after the promotion.
 */
import { globalManagement, globalReadOnly } from "../../../acl/rules/built-in.ts";
import { tokenHash } from "../../../acl/hashes.ts";
import { anonymousId, reservedIdPrefix } from "../../../domain/well-known-names.ts";
import { aclWrites, proposeAcl } from "../../../fsm/acl/acl-writes.ts";
import type { Log } from "../../../lib/log.ts";
import { aclPolicies, aclRoles, aclTokens, bootstrapIndex } from "../../../state/acl/tables.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { exactOfMs } from "../../../wire/schema/time.ts";
import { AclToken } from "../../../wire/structs/acl.ts";
import type { RootContext } from "../../context.ts";
import { hasReplicatedFederationStates, readProvenance } from "../../federation/guard/provenance.ts";
import { unlessRefused } from "../../refused.ts";
import { freshId } from "../common.ts";
import { serverSecret } from "../local-access.ts";
import { isInUse } from "../token-writer.ts";

/** Tests if a state that was never bootstrapped has ACLs from another datacenter. Takes the default namespace. */
export function hasReplicatedAcls(scope: Scope): boolean {
  return hasOperatorObjects(scope) || hasListedPrimary(scope) || hasReplicatedBuiltIns(scope);
}

/** These need `acl:write`, which no default policy grants. Local tokens do not count: `auto_config` creates them. */
function hasOperatorObjects(scope: Scope): boolean {
  for (const token of aclTokens.table.scan(scope).values()) {
    if (!token.get("Local") && token.get("AccessorID") !== anonymousId) return true;
  }
  for (const policy of aclPolicies.table.scan(scope).values()) {
    if (!policy.get("ID").startsWith(reservedIdPrefix)) return true;
  }
  return aclRoles.index(scope) > 0;
}

function hasListedPrimary(scope: Scope): boolean {
  const { origin = "", bootstrapId = "" } = readProvenance(scope, "policies") ?? {};
  return origin !== "" || bootstrapId !== "";
}

/**
 * A primary's leader, also Consul's, writes each built-in policy in an entry of its own, then the anonymous token, and
 * then the server token. Replication writes the policies in one entry, and may bring no anonymous token.
 */
function hasReplicatedBuiltIns(scope: Scope): boolean {
  const management = aclPolicies.get(scope, globalManagement.id);
  if (management === undefined) return false;
  if (management.CreateIndex === aclPolicies.get(scope, globalReadOnly.id)?.CreateIndex) return true;
  // Old versions of Consul have no server token.
  const hasServed = serverSecret(scope) !== "" || hasReplicatedFederationStates(scope);
  return hasServed && aclTokens.get(scope, anonymousId) === undefined;
}

/**
 * Closes the bootstrap if the ACLs are replicated. Must precede the leader's other ACL writes, and `resetProvenance`.
 * Rejects if a Raft proposal fails.
 *
 * The bootstrap command closes it on every release and on Consul, but needs a token. That one has no permissions, and
 * has expired, so that the reaper deletes it if this leader cannot.
 */
export async function closeReplicatedBootstrap(context: RootContext, log: Log): Promise<void> {
  const { store, consensus, clock } = context;
  if (store.maxIndex(bootstrapIndex) !== 0 || !hasReplicatedAcls(store)) return;

  const newId = (): string => freshId(context, (id) => isInUse(store, id));
  const now = exactOfMs(clock.wallMs());
  const token = AclToken.make({
    AccessorID: newId(),
    SecretID: newId(),
    Description: "Closes the ACL bootstrap",
    Local: true,
    CreateTime: now,
    ExpirationTime: now,
  });
  const Token = { ...token, Hash: tokenHash(token) };
  unlessRefused(await proposeAcl(consensus, aclWrites.bootstrap, { Token }));
  log.warn("closed the ACL bootstrap, because this datacenter's ACLs come from another one", {
    reset_index: store.maxIndex(bootstrapIndex),
    remedy: "without a management token, follow docs/operate/primary-datacenter.md",
  });

  unlessRefused(await proposeAcl(consensus, aclWrites.deleteTokens, { TokenIDs: [token.AccessorID] }));
}
