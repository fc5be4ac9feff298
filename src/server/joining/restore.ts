/** Adapts the snapshot of a user's restore to the cluster's present machines. */
import { type SlicedWork, collectSliced, forEachSliced } from "../../lib/async/sliced-work.ts";
import { aclTokens } from "../../state/acl/tables.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { AclToken } from "../../wire/structs/acl.ts";
import type { RootContext } from "../context.ts";
import { markerPrefix } from "./markers.ts";
import { listMachineTokens } from "./tokens.ts";
import { systemMetadata } from "../../state/cluster/system-metadata.ts";
import { invitations, invitationUses } from "../../state/joining/invitations.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { Table } from "../../state/store/table.ts";
import { Encoded } from "../../wire/schema/encoded.ts";
import type { DecodedBackup } from "../quorum/lost-indexes.ts";

/** Drops a snapshot's invitations, which may have been used or revoked since, and its outdated markers. */
export function* dropInvitations(restored: Scope): SlicedWork<void> {
  yield* dropRows(restored, invitationUses, "");
  yield* dropRows(restored, invitations, "");
  yield* dropRows(restored, systemMetadata, markerPrefix);
}

function* dropRows<Row, Group extends string>(
  restored: Scope,
  table: Table<Row, Group>,
  prefix: string,
): SlicedWork<void> {
  const keys = yield* collectSliced(table.scan(restored).withPrefix(prefix), ([key]) => key);
  yield* forEachSliced(keys, (key) => table.delete(restored, 0, key));
}

export type Machines = Pick<RootContext, "store" | "settings" | "pool">;

export interface LaterMachines {
  /** The accessor IDs of the added tokens. */
  readonly added: readonly string[];
  /** The names of the backup's tokens that members have replaced since, then of its machines that are no members. */
  readonly absent: readonly string[];
  /** The `machineTokensVersion` of the state that they are from. */
  readonly version: string;
}

/** Adds the tokens of the machines that joined after a backup. */
export function* addLaterMachines(
  { store, settings, pool }: Machines,
  { restored, index }: DecodedBackup,
  { isAwaited = false }: { readonly isAwaited?: boolean },
): SlicedWork<LaterMachines> {
  const saved = yield* listMachineTokens(restored, settings);
  const newestMs = new Map<string, number>();
  yield* forEachSliced(saved, ({ node, createdMs }) =>
    newestMs.set(node, Math.max(createdMs, newestMs.get(node) ?? 0)),
  );
  const isTaken = (id: string): boolean =>
    aclTokens.table.has(restored, id) || aclTokens.table.find(restored, "byAlias", id) !== undefined;

  const members = new Set(pool.members().flatMap(({ name, status }) => (status === "left" ? [] : [name])));
  const keptLabels = new Map<string, string>();
  const added: string[] = [];
  const present = yield* listMachineTokens(store, settings);
  for (const { node, token, createdMs } of isAwaited ? [] : present) {
    yield;
    if (isTaken(token.AccessorID.toLowerCase()) || isTaken(token.SecretID)) continue;
    // A lower index is of another history, or of a token that was revoked before the backup and restored since.
    const isReplaced = (newestMs.get(node) ?? 0) > createdMs;
    if (token.CreateIndex > index || (members.has(node) && !isReplaced)) {
      aclTokens.table.put(restored, 0, new Encoded(AclToken, encodeMsgpack(AclToken, token)));
      added.push(token.AccessorID);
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
  const strangers = [...newestMs.keys()].filter((node) => !members.has(node));
  return { added, absent: [...replaced.sort(), ...strangers.sort()], version: versionOf(present) };
}

/** Undoes `addLaterMachines`. */
export function dropLaterMachines(restored: Scope, { added }: LaterMachines): SlicedWork<void> {
  return forEachSliced(added, (id) => aclTokens.table.delete(restored, 0, id.toLowerCase()));
}

/** Returns a text that changes whenever a machine's token is issued, changed or revoked. */
export function* machineTokensVersion({ store, settings }: Machines): SlicedWork<string> {
  return versionOf(yield* listMachineTokens(store, settings));
}

function versionOf(tokens: readonly { readonly token: AclToken }[]): string {
  return tokens.map(({ token }) => `${token.AccessorID} ${token.ModifyIndex}`).join();
}
