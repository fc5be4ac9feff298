/** Stores a copied item together with its state, so that a delayed item or a dead letter is never ready. */
import { isRestoreVerb } from "../../domain/kv-verbs.ts";
import { attemptsCeiling, limitReason } from "../../domain/queues.ts";
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import type { TxnKVOp, TxnOperations } from "../../wire/txn/structs.ts";
import { kvReplaceItem } from "../kv/kv.ts";
import { kvs } from "../kv/tables.ts";
import type { Scope } from "../store/scope.ts";

/** The last time that RFC 3339 can express. */
const timeMsMax = 253_402_300_799_999;

export function restoresItems({ Ops }: TxnOperations): boolean {
  return Ops !== null && Ops.some(({ KV }) => KV !== null && isRestoreVerb(KV.Verb));
}

/** Validates the entry of a `restore`. The leader calls it, so its limits are no part of the data format. */
export function restoreProblem({ Key, LockIndex, Item }: DirEntry): string | undefined {
  if (parentOfSequenceKey(Key) === undefined) return "only a sequence key can be restored as a queue item";
  if (Item?.State !== "delayed" && Item?.State !== "dead") return 'Item.State must be "delayed" or "dead"';
  if ((Item.State === "delayed") !== (Item.DueAt !== 0)) {
    return "a delayed item needs a DueAt, and a dead letter takes none";
  }
  if ([Item.DueAt, Item.Since].some((timeMs) => timeMs < 0 || timeMs > timeMsMax)) {
    return "the times of an item must be in the years 1970 to 9999";
  }
  if (Math.max(LockIndex, Item.Stalls - 1) > attemptsCeiling) {
    return `an item can have at most ${attemptsCeiling} attempts, and one stall more`;
  }
  return limitReason(Item.Reason) === Item.Reason ? undefined : "Item.Reason is too long";
}

/** Keeps the holder of an existing key, like `set`. Returns `undefined` if the index of a `restore-cas` is stale. */
export function restoreItem(scope: Scope, index: number, { Verb, DirEnt }: TxnKVOp): DirEntry | undefined {
  const existing = kvs.get(scope, DirEnt.Key);
  if (Verb === "restore-cas" && (existing?.ModifyIndex ?? 0) !== DirEnt.ModifyIndex) return undefined;
  return kvReplaceItem(scope, index, { ...DirEnt, Session: existing?.Session ?? "" });
}
