/** Adapts the snapshot of a user's restore to the cluster's present machines. */
import { commandType } from "../../fsm/command.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { joinBytesSliced } from "../../lib/bytes/join-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";
import { aclTokens } from "../../state/acl/tables.ts";
import { tokenRecordTypes } from "../../wire/acl/legacy-tokens.ts";
import { invitationRecords } from "../../wire/joining/invitations.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import { decodeMsgpack, encodeMsgpack } from "../../wire/schema/codec.ts";
import { AclToken } from "../../wire/structs/acl.ts";
import { SystemMetadataEntry } from "../../wire/structs/operator.ts";
import type { RootContext } from "../context.ts";
import { markerPrefix } from "./markers.ts";
import { asMachineToken, listMachineTokens, type MachineToken } from "./tokens.ts";

/** Bytes that are searched between two chances to yield. */
const stepBytes = 32 * 1024;

/** Visits each record with its offsets. Returns false for a corrupt state, which the restore reports. */
export function* visitRecords(
  state: Uint8Array,
  visit: (type: number, start: number, end: number) => void,
): SlicedWork<boolean> {
  const reader = new MsgpackReader(state);
  let stepStart = 0;
  try {
    for (reader.skip(); !reader.atEnd;) {
      const start = reader.position;
      if (start - stepStart >= stepBytes) {
        stepStart = start;
        yield;
      }
      const type = reader.byte();
      reader.skip();
      visit(type, start, reader.position);
    }
    return true;
  } catch (error) {
    if (error instanceof DecodeError) return false;
    throw error;
  }
}

/** Drops a snapshot's invitations, which may have been used or revoked since, and its outdated markers. */
export function withoutInvitations(state: Uint8Array): SlicedWork<Uint8Array> {
  return withoutRecords(state, (type, bytes) =>
    type === commandType.systemMetadata
      ? decodeMsgpack(SystemMetadataEntry, bytes).Key.startsWith(markerPrefix)
      : type === invitationRecords.invitation || type === invitationRecords.use,
  );
}

export function* withoutRecords(
  state: Uint8Array,
  drops: (type: number, bytes: Uint8Array) => boolean,
): SlicedWork<Uint8Array> {
  const parts: Uint8Array[] = [];
  let partStart = 0;
  yield* visitRecords(state, (type, start, end) => {
    if (!drops(type, state.subarray(start + 1, end))) return;
    if (start > partStart) parts.push(state.subarray(partStart, start));
    partStart = end;
  });
  return partStart === 0 ? state : yield* joinBytesSliced([...parts, state.subarray(partStart)]);
}

export type Machines = Pick<RootContext, "store" | "settings" | "pool">;

/**
 * Adds the tokens of the machines that joined after a backup. `absent` names the backup's tokens that members have
 * replaced since, then its machines that are no members.
 */
export function* withLaterMachines(
  { store, settings, pool }: Machines,
  { state, index }: { readonly state: Uint8Array; readonly index: number },
  { isAwaited = false }: { readonly isAwaited?: boolean },
): SlicedWork<{ readonly state: Uint8Array; readonly absent: readonly string[] }> {
  const ids = new Set<string>();
  const newestMs = new Map<string, number>();
  const saved: MachineToken[] = [];
  const isIntact = yield* visitRecords(state, (type, start, end) => {
    if (type !== tokenRecordTypes.current) return;
    const token = decodeMsgpack(AclToken, state.subarray(start + 1, end));
    ids.add(token.AccessorID.toLowerCase()).add(token.SecretID);
    const found = asMachineToken(settings, token);
    if (found === undefined) return;
    saved.push(found);
    newestMs.set(found.node, Math.max(found.createdMs, newestMs.get(found.node) ?? 0));
  });

  const members = new Set(pool.members().flatMap(({ name, status }) => (status === "left" ? [] : [name])));
  const records: Uint8Array[] = [];
  const keptLabels = new Map<string, string>();
  const present = isIntact && !isAwaited ? yield* listMachineTokens(store, settings) : [];
  for (const { node, token, createdMs } of present) {
    yield;
    if (ids.has(token.AccessorID.toLowerCase()) || ids.has(token.SecretID)) continue;
    // A lower index is of another history, or of a token that was revoked before the backup and restored since.
    const isReplaced = (newestMs.get(node) ?? 0) > createdMs;
    if (token.CreateIndex > index || (members.has(node) && !isReplaced)) {
      records.push(Uint8Array.of(tokenRecordTypes.current), encodeMsgpack(AclToken, token));
      if (members.has(node)) keptLabels.set(token.Name, token.Description);
    }
  }

  const replaced = saved
    .filter(({ token }) => keptLabels.has(token.Name))
    // A clone has the same labels, and replaces nothing.
    .filter(
      ({ token }) =>
        keptLabels.get(token.Name) !== token.Description || !aclTokens.table.has(store, token.AccessorID),
    )
    .map(({ node, token }) => `former ${node} (token ${token.AccessorID})`);
  return {
    state: records.length === 0 ? state : yield* joinBytesSliced([state, ...records]),
    absent: [...replaced.sort(), ...[...newestMs.keys()].filter((node) => !members.has(node)).sort()],
  };
}
