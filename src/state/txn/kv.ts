/** KV operations of transactions, with Consul's error messages. Source: state/txn.go. */
import type { ReadonlyOrderedMap } from "../../lib/collections/ordered-map.ts";
import { kvs } from "../kv/tables.ts";
import * as codes from "../../domain/errors/codes.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { quoteGo, quoteGoBytes } from "../../lib/go/quote.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import type { TxnKVOp, TxnResult } from "../../wire/txn/structs.ts";
import { kvDelete, kvDeleteCas, kvDeleteTree, kvGet, kvLock, kvSet, kvSetCas, kvUnlock } from "../kv/kv.ts";
import { Refusal } from "../store/refusal.ts";
import { txnResult } from "./result.ts";
import type { Scope } from "../store/scope.ts";
import { getContender } from "../locks/contenders.ts";
import {
  afterWork,
  forEachSliced,
  stepsPerYield,
  type MaybeSliced,
  type SlicedWork,
} from "../../lib/async/sliced-work.ts";

/** Runs one operation. Returns its results (none for deletions) or a refusal. */
export function txnKv(
  scope: Scope,
  index: number,
  { Verb, DirEnt }: TxnKVOp,
): MaybeSliced<readonly TxnResult[] | Refusal> {
  if (Verb === "set") return withoutValue(kvSet(scope, index, DirEnt));

  const key = (): string => quoteGoBytes(DirEnt.Key);
  switch (Verb) {
    case "cas":
      return orStale(
        kvSetCas(scope, index, DirEnt),
        () => `failed to set key ${key()}, ${codes.staleIndex.text}`,
      );
    case "lock":
      return orStale(kvLock(scope, index, DirEnt), () => lockHeldText(DirEnt.Key));
    case "unlock":
      return orStale(
        kvUnlock(scope, index, DirEnt),
        () => `failed to unlock key ${key()}, lock isn't held, or is held by another session`,
      );

    case "delete":
      kvDelete(scope, index, DirEnt.Key);
      return [];
    case "delete-tree":
      return afterWork(kvDeleteTree(scope, index, DirEnt.Key), () => []);
    case "delete-cas":
      if (kvDeleteCas(scope, index, DirEnt)) return [];
      return new Refusal(`failed to delete key ${key()}, ${codes.staleIndex.text}`);

    default:
      return txnKvRead(scope, { Verb, DirEnt });
  }
}

/** Runs one read-only operation. */
function txnKvRead(
  scope: Scope,
  { Verb, DirEnt }: Pick<TxnKVOp, "Verb" | "DirEnt">,
): MaybeSliced<readonly TxnResult[] | Refusal> {
  if (Verb === "get-tree") return getTree(scope, DirEnt.Key);

  const { entry } = kvGet(scope, DirEnt.Key);
  const key = (): string => quoteGoBytes(DirEnt.Key);
  switch (Verb) {
    case "get":
      return entry === undefined ? new Refusal(`key ${key()} doesn't exist`) : [txnResult({ KV: entry })];
    case "get-or-empty":
      return [txnResult({ KV: entry ?? { ...scope.own(DirEnt), Value: null } })];

    case "check-not-exists":
      return entry === undefined ? [] : new Refusal(`key ${key()} exists`);
    case "check-session":
      if (entry === undefined) {
        return new Refusal(`${codes.sessionCheckWithoutKey.text}, key ${key()} doesn't exist`);
      }
      if (entry.Session === DirEnt.Session || getContender(scope, DirEnt)?.State === "holding") {
        return withoutValue(entry);
      }
      return new Refusal(
        `${codes.sessionCheckFailed.text} for key ${key()}, current session ${quoteGo(entry.Session)} != ${quoteGo(DirEnt.Session)}`,
      );
    case "check-index":
      if (entry === undefined) return new Refusal(`failed to check index, key ${key()} doesn't exist`);
      if (entry.ModifyIndex === DirEnt.ModifyIndex) return withoutValue(entry);
      return new Refusal(
        `failed index check for key ${key()}, current modify index ${entry.ModifyIndex} != ${DirEnt.ModifyIndex}`,
      );

    default:
      return new Refusal(`${codes.unknownKvVerb.text} ${quoteGo(Verb)}`);
  }
}

/** Lists the tree as it is at the call, however late the returned work runs. */
function getTree(scope: Scope, prefix: string): MaybeSliced<readonly TxnResult[]> {
  const rows = kvs.scan(scope, prefix);
  return rows.countWithPrefix(prefix) <= stepsPerYield
    ? rows.valuesWithPrefix(prefix).map((KV) => txnResult({ KV }))
    : listTree(rows.clone(), prefix);
}

function* listTree(rows: ReadonlyOrderedMap<DirEntry>, prefix: string): SlicedWork<readonly TxnResult[]> {
  const results: TxnResult[] = [];
  yield* forEachSliced(rows.withPrefix(prefix), ([, KV]) => results.push(txnResult({ KV })));
  return results;
}

function orStale(entry: DirEntry | Refusal | undefined, text: () => string): readonly TxnResult[] | Refusal {
  if (entry instanceof Refusal) return entry;
  return entry === undefined ? new Refusal(text()) : withoutValue(entry);
}

/** Only reads return the value. */
export function withoutValue(entry: DirEntry): readonly TxnResult[] {
  if (entry.Namespace !== undefined) return [txnResult({ KV: { ...entry, Value: null } })];
  // A literal, because a spread is three times as slow.
  const { LockIndex, Key, Flags, Session, CreateIndex, ModifyIndex, ExpiresAt } = entry;
  return [
    txnResult({ KV: { LockIndex, Key, Flags, Value: null, Session, CreateIndex, ModifyIndex, ExpiresAt } }),
  ];
}

export function lockHeldText(key: ByteString): string {
  return `failed to lock key ${quoteGoBytes(key)}, lock is already held`;
}
