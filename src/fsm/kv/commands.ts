/** Raft commands 2 (KV) and 5 (tombstones), and their snapshot records. Source: protocol reference, FSM section 3. */
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { kvDelete, kvDeleteCas, kvDeleteTree, kvLock, kvSet, kvSetCas, kvUnlock } from "../../state/kv/kv.ts";
import { recordingKeys } from "../../state/kv/history.ts";
import { kvReap, tombstoneRestore, tombstones } from "../../state/kv/tombstones.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { StateStore } from "../../state/store/store.ts";
import { DirEntry, KVSRequest, TombstoneRequest } from "../../wire/kv/structs.ts";
import { recordReceipt } from "../../state/txn/receipts.ts";
import { TxnResponse } from "../../wire/txn/structs.ts";
import { commandType, restoreRecord, snapshotRecord, type Command, type SnapshotPart } from "../command.ts";
import { kvs } from "../../state/kv/tables.ts";

function applyStamped(store: StateStore, index: number, request: KVSRequest): number | false | Refusal {
  const outcome = recordingKeys(store, { index, stamp: request.Stamp }, () => applyKv(store, index, request));
  if (outcome !== true) return outcome;
  const { Idempotency } = request;
  if (Idempotency !== null)
    recordReceipt(store, { Idempotency, Ops: null }, TxnResponse.make({ Index: index }));
  return index;
}

function applyKv(store: StateStore, index: number, { Op, DirEnt, Stamp }: KVSRequest): boolean | Refusal {
  switch (Op) {
    case "set":
      kvSet(store, index, DirEnt);
      return true;
    case "delete":
      kvDelete(store, index, DirEnt.Key);
      return true;
    case "delete-tree":
      kvDeleteTree(store, index, DirEnt.Key);
      return true;
    case "delete-cas":
      if (Stamp?.Cause === "expire" && isRenewed(store, DirEnt)) return false;
      return kvDeleteCas(store, index, DirEnt);
    case "cas":
      return done(kvSetCas(store, index, DirEnt));
    case "lock":
      return done(kvLock(store, index, DirEnt));
    case "unlock":
      return done(kvUnlock(store, index, DirEnt));
    default:
      return new Refusal(`Invalid KVS operation '${Op}'`);
  }
}

/** A renewal keeps the `ModifyIndex`, so the deletion of an expired key also names its expiry. */
function isRenewed(store: StateStore, { Key, ExpiresAt }: DirEntry): boolean {
  return ExpiresAt !== 0 && kvs.get(store, Key)?.ExpiresAt !== ExpiresAt;
}

function done(outcome: DirEntry | Refusal | undefined): boolean | Refusal {
  return outcome instanceof Refusal ? outcome : outcome !== undefined;
}

function applyTombstone(store: StateStore, _index: number, request: TombstoneRequest): true | Refusal {
  if (request.Op !== "reap") return new Refusal(`Invalid Tombstone operation '${request.Op}'`);
  for (const scope of namespaceScopes(store)) kvReap(scope, request.ReapIndex);
  return true;
}

/** Returns the index if the operation was applied, false if its condition failed, or a refusal. */
export const kvsCommand: Command<KVSRequest, number | false | Refusal> = {
  type: commandType.kvs,
  codec: KVSRequest,
  isSparse: true,
  apply: applyStamped,
};
/** Reaps old tombstones. */
export const tombstoneCommand: Command<TombstoneRequest, true | Refusal> = {
  type: commandType.tombstone,
  codec: TombstoneRequest,
  apply: applyTombstone,
};

/** Consul's snapshot format stores tombstones as entries without a value. */
export const tombstonePart: SnapshotPart = {
  *records(view) {
    const kind = { table: "tombstones", type: commandType.tombstone, codec: DirEntry };
    for (const [key, deletedAt] of tombstones.read(view).entries()) {
      const tombstone = DirEntry.make({ Key: key as ByteString, ModifyIndex: deletedAt });
      yield snapshotRecord(kind, tombstone);
    }
  },
  restore: [
    restoreRecord({
      type: commandType.tombstone,
      codec: DirEntry,
      put: (store, tombstone: DirEntry) => tombstoneRestore(store, tombstone.Key, tombstone.ModifyIndex),
    }),
  ],
};
