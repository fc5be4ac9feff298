/** Keeps a user's restore from changing silently who can get access. */
import { globalManagement } from "../../acl/rules/built-in.ts";
import { parseMachineLabels } from "../../domain/joining/machine-tokens.ts";
import { openBootstrapText } from "../../domain/joining/restore-report.ts";
import { commandType } from "../../fsm/command.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { joinBytesSliced } from "../../lib/bytes/join-bytes.ts";
import { aclPolicies, aclTokens, bootstrapIndex } from "../../state/acl/tables.ts";
import { invitations } from "../../state/joining/invitations.ts";
import type { Scope } from "../../state/store/scope.ts";
import { tokenRecordTypes } from "../../wire/acl/legacy-tokens.ts";
import { invitationRecords, StoredInvitation } from "../../wire/joining/invitations.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { decodeMsgpack, encodeMsgpack } from "../../wire/schema/codec.ts";
import { AclPolicy, AclToken } from "../../wire/structs/acl.ts";
import { IndexEntry } from "../../wire/structs/operator.ts";
import { visitRecords, withoutRecords, type Machines } from "./restore.ts";
import { isPermanentManagement, listMachineTokens } from "./tokens.ts";
import { aclWrites } from "../../fsm/acl/acl-writes.ts";

const policyRecord = aclWrites.setPolicies.type;

/** Returns a warning if the cluster or the snapshot has open invitations. */
export function* findEndedInvitations(store: Scope, state: Uint8Array, nowMs: number): SlicedWork<string[]> {
  const all = [...invitations.all(store)];
  yield* visitRecords(state, (type, start, end) => {
    if (type === invitationRecords.invitation) {
      all.push(decodeMsgpack(StoredInvitation, state.subarray(start + 1, end)));
    }
  });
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

/**
 * Handles a snapshot whose ACL bootstrap is open. In a cluster from `cluster init`, adds the caller's token and closes
 * the bootstrap, so that both take effect with the restore. Throws `RpcError` if that would lock the operator out.
 * Another cluster keeps its initial management token that way, if it has one.
 */
export function* withClosedBootstrap(
  { store, settings }: Machines,
  state: Uint8Array,
  call: RestoreCall,
): SlicedWork<{ readonly state: Uint8Array; readonly warnings: readonly string[] }> {
  const isPrimary = settings.datacenter === settings.primaryDatacenter;
  if (!isPrimary || !(yield* hasOpenBootstrap(state))) return { state, warnings: [] };

  // A leader that was added by hand has no record.
  const isFromInit = call.hasSetupRecord || (yield* listMachineTokens(store, settings)).length > 0;
  const secret = isFromInit ? call.secret : (call.initialSecret ?? "");
  const token = aclTokens.byAlias(store, secret);
  const policy = aclPolicies.get(store, globalManagement.id);
  if (token === undefined || policy === undefined || !mayKeep(token)) {
    if (!isFromInit) return { state, warnings: [openBootstrapText] };
    throw new RpcError(
      "the snapshot's ACL bootstrap is open, so the restore would keep your token as the management token. " +
        "Use one that has the global-management policy and never expires, and that is not from a login or a machine, such as management.token. Nothing was restored",
    );
  }

  const rest = yield* withoutRecords(state, (type, bytes) => {
    if (type === policyRecord) return decodeMsgpack(AclPolicy, bytes).ID === policy.ID;
    if (type !== tokenRecordTypes.current) return false;
    const { AccessorID, SecretID } = decodeMsgpack(AclToken, bytes);
    return SecretID === secret || AccessorID.toLowerCase() === token.AccessorID.toLowerCase();
  });
  const records = [
    Uint8Array.of(policyRecord),
    encodeMsgpack(AclPolicy, policy),
    Uint8Array.of(tokenRecordTypes.current),
    encodeMsgpack(AclToken, token),
    Uint8Array.of(commandType.index),
    encodeMsgpack(IndexEntry, { Key: bootstrapIndex.name, Value: token.CreateIndex }),
  ];

  return {
    state: yield* joinBytesSliced([rest, ...records]),
    warnings: [
      `The snapshot's ACL bootstrap was open. The restore has closed it, and kept ${isFromInit ? "your" : "the initial management"} token ${token.AccessorID}.`,
    ],
  };
}

/** A login's token ends with its auth method, and a machine's with `cluster remove`. */
const mayKeep = (token: AclToken): boolean =>
  isPermanentManagement(token) && token.AuthMethod === "" && parseMachineLabels(token) === undefined;

/** Returns false for a corrupt state, which the restore reports. */
function* hasOpenBootstrap(state: Uint8Array): SlicedWork<boolean> {
  let index = 0;
  const isIntact = yield* visitRecords(state, (type, start, end) => {
    if (type !== commandType.index) return;
    const { Key, Value } = decodeMsgpack(IndexEntry, state.subarray(start + 1, end));
    if (Key === bootstrapIndex.name) index = Value;
  });
  return isIntact && index === 0;
}
