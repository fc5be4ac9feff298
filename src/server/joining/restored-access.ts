/** Keeps a user's restore from changing silently who can get access. */
import { globalManagement } from "../../acl/rules/built-in.ts";
import { parseMachineLabels } from "../../domain/joining/machine-tokens.ts";
import { openBootstrapText } from "../../domain/joining/restore-report.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { aclPolicies, aclTokens, bootstrapIndex } from "../../state/acl/tables.ts";
import { invitations } from "../../state/joining/invitations.ts";
import type { Scope } from "../../state/store/scope.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { AclPolicy, AclToken } from "../../wire/structs/acl.ts";
import { hasReplicatedAcls } from "../acl/replication/promotion.ts";
import type { Machines } from "./restore.ts";
import { isPermanentManagement, listMachineTokens } from "./tokens.ts";
import { Encoded } from "../../wire/schema/encoded.ts";

/** Returns a warning if the cluster or the snapshot has open invitations. */
export function findEndedInvitations(states: readonly Scope[], nowMs: number): readonly string[] {
  const all = states.flatMap((state) => invitations.all(state));
  return all.some(({ ExpiresAt }) => ExpiresAt > nowMs)
    ? [
        'The restore has ended all invitations. Replace those that you still need with "proconsul cluster invite".',
      ]
    : [];
}

interface RestoreCall {
  readonly secret: string;
  readonly hasSetupRecord: boolean;
  /** The leader's `initial_management`, which it would otherwise write only after the restore. */
  readonly initialSecret?: string | undefined;
}

/** The leader closes the bootstrap before it serves the restored state. */
const replicatedAclsText =
  "The snapshot's ACLs were replicated from another datacenter, so the ACL bootstrap stays closed. " +
  'If you have none of its management tokens, "proconsul acl bootstrap" names the index for the reset file.';

/**
 * Handles a snapshot whose ACL bootstrap is open. Adds a management token and closes the bootstrap, so that both take
 * effect with the restore. That token is the caller's, unless a cluster that was set up by hand has an initial one.
 * Throws `RpcError` if the caller's token cannot be kept, which would lock the operator out. Returns the warnings.
 */
export function* closeBootstrap(
  { store, settings }: Machines,
  restored: Scope,
  call: RestoreCall,
): SlicedWork<readonly string[]> {
  const isPrimary = settings.datacenter === settings.primaryDatacenter;
  if (!isPrimary || restored.maxIndex(bootstrapIndex) !== 0) return [];

  // A leader that was added by hand has no record.
  const isFromInit = call.hasSetupRecord || (yield* listMachineTokens(store, settings)).length > 0;
  const initial = isFromInit ? undefined : keepableToken(store, call.initialSecret ?? "");
  if (!isFromInit && initial === undefined) {
    if (hasReplicatedAcls(restored)) return [replicatedAclsText];
    // The restore opens nothing that is closed.
    if (store.maxIndex(bootstrapIndex) === 0) return [openBootstrapText];
  }

  const token = initial ?? keepableToken(store, call.secret);
  const policy = aclPolicies.get(store, globalManagement.id);
  if (token === undefined || policy === undefined) {
    throw new RpcError(
      "the snapshot's ACL bootstrap is open, so the restore would keep your token as the management token. " +
        "Use one that has the global-management policy and never expires, and that is not from a login or a machine, such as management.token. Nothing was restored",
    );
  }

  // Each replaces the snapshot's rows with its ID, name or secret.
  aclPolicies.table.put(restored, 0, new Encoded(AclPolicy, encodeMsgpack(AclPolicy, policy)));
  aclTokens.table.put(restored, 0, new Encoded(AclToken, encodeMsgpack(AclToken, token)));
  restored.setIndex(bootstrapIndex, token.CreateIndex);

  return [
    `The snapshot's ACL bootstrap was open. The restore has closed it, and kept ${initial === undefined ? "your" : "the initial management"} token ${token.AccessorID}.`,
  ];
}

/** A login's token ends with its auth method, and a machine's with `cluster remove`. */
function keepableToken(store: Scope, secret: string): AclToken | undefined {
  const token = aclTokens.byAlias(store, secret);
  if (token === undefined || !isPermanentManagement(token)) return undefined;
  return token.AuthMethod === "" && parseMachineLabels(token) === undefined ? token : undefined;
}
