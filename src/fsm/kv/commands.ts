/** Raft commands 2 (KV) and 5 (tombstones), and their snapshot records. Source: protocol reference, FSM section 3. */
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { kvDelete, kvDeleteCas, kvDeleteTree, kvLock, kvSet, kvSetCas, kvUnlock } from "../../state/kv/kv.ts";
import { kvReap, tombstoneRestore, tombstones } from "../../state/kv/tombstones.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { StateStore } from "../../state/store/store.ts";
import { DirEntry, KVSRequest, TombstoneRequest } from "../../wire/kv/structs.ts";
import { TxnResponse } from "../../wire/txn/structs.ts";
import { commandType, restoreRecord, snapshotRecord, type Command, type SnapshotPart } from "../command.ts";
import { kvs } from "../../state/kv/tables.ts";
import { keyCommand } from "./key-command.ts";
import { kvVerb, renewalOf } from "../../domain/kv-verbs.ts";
import { type MaybeSliced, type SlicedWork, afterWork } from "../../lib/async/sliced-work.ts";
import { features } from "../../wire/gossip/features.ts";

function applyKv(
  store: StateStore,
  index: number,
  { Op, DirEnt, Stamp, KeepsTtl }: KVSRequest,
): MaybeSliced<boolean | Refusal> {
  switch (Op) {
    case "set":
      kvSet(store, index, DirEnt);
      return true;
    case "delete":
      kvDelete(store, index, DirEnt.Key);
      return true;
    case "delete-tree":
      return afterWork(kvDeleteTree(store, index, DirEnt.Key), () => true);
    case "delete-cas":
      if (Stamp?.Cause === "expire" && isRenewed(store, DirEnt)) return false;
      return kvDeleteCas(store, index, DirEnt);
    case "cas":
      return done(kvSetCas(store, index, KeepsTtl === true ? withStoredExpiry(store, DirEnt) : DirEnt));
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

function withStoredExpiry(store: StateStore, entry: DirEntry): DirEntry {
  return { ...entry, ExpiresAt: kvs.get(store, entry.Key)?.ExpiresAt ?? 0 };
}

function done(outcome: DirEntry | Refusal | undefined): boolean | Refusal {
  return outcome instanceof Refusal ? outcome : outcome !== undefined;
}

function* applyTombstone(
  store: StateStore,
  _index: number,
  request: TombstoneRequest,
): SlicedWork<true | Refusal> {
  if (request.Op !== "reap") return new Refusal(`Invalid Tombstone operation '${request.Op}'`);
  for (const scope of namespaceScopes(store)) {
    yield* kvReap(scope, request.ReapIndex);
    yield;
  }
  return true;
}

/** Returns the index if the operation was applied, false if its condition failed, or a refusal. */
export const kvsCommand = keyCommand<KVSRequest, number | false | Refusal>({
  type: commandType.kvs,
  codec: KVSRequest,
  isSparse: true,
  touches: ({ Op, DirEnt, TTL }) => [
    { name: DirEnt.Key, extent: kvVerb(Op).extent, renewal: renewalOf({ Verb: Op, DirEnt, TTL }) },
  ],
  feature: ({ TTL, KeepsTtl }) => {
    if (KeepsTtl === true) return features.keptTtls;
    return TTL > 0 ? features.keyTtl : undefined;
  },
  withExpiries: withExpiry,
  receipt: {
    responseOf: (Index) => (typeof Index === "number" ? TxnResponse.make({ Index }) : undefined),
    resultOf: ({ Index }) => Index,
  },
  isLong: (_scope, { Op }) => Op === "delete-tree",
  apply: (store, index, request) =>
    afterWork(applyKv(store, index, request), (outcome) => (outcome === true ? index : outcome)),
});

/** Converts the TTL of an operation. Clears an expiry of the caller's, which would come from another clock. */
export function withExpiry<Op extends Pick<KVSRequest, "TTL" | "DirEnt">>(
  op: Op,
  expiryOf: (ttlNs: number) => number,
): Op {
  const { TTL, DirEnt } = op;
  if (TTL === 0 && DirEnt.ExpiresAt === 0) return op;
  return { ...op, TTL: 0, DirEnt: { ...DirEnt, ExpiresAt: TTL > 0 ? expiryOf(TTL) : 0 } };
}

/** Reaps old tombstones. */
export const tombstoneCommand: Command<TombstoneRequest, true | Refusal> = {
  type: commandType.tombstone,
  codec: TombstoneRequest,
  isLong: () => true,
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
