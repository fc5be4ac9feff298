/** Proconsul's KV verbs. Log command 8 must keep refusing them, as Consul does. */
import { quoteGoBytes } from "../../lib/go/quote.ts";
import type { TxnKVOp, TxnResult } from "../../wire/txn/structs.ts";
import { kvAdd } from "../kv/counter.ts";
import { kvRenew } from "../kv/renewal.ts";
import { kvSequence } from "../kv/sequence.ts";
import { kvs } from "../kv/tables.ts";
import { Refusal } from "../store/refusal.ts";
import type { Scope } from "../store/scope.ts";
import { matchesValue } from "./compare.ts";
import { txnKv, withoutValue } from "./kv.ts";
import { txnResult } from "./result.ts";
import type { MaybeSliced } from "../../lib/async/sliced-work.ts";
import * as codes from "../../domain/errors/codes.ts";
import { restoreItem } from "../queues/restore.ts";

/** Like `txnKv`, with all verbs. */
export function txnKvExtended(
  scope: Scope,
  index: number,
  op: TxnKVOp,
): MaybeSliced<readonly TxnResult[] | Refusal> {
  const { Verb, DirEnt } = op;
  switch (Verb) {
    case "add": {
      const KV = kvAdd(scope, index, DirEnt);
      return KV instanceof Refusal ? KV : [txnResult({ KV })];
    }
    case "sequence":
    case "renew": {
      const entry = Verb === "renew" ? kvRenew(scope, index, DirEnt) : kvSequence(scope, index, op);
      return entry instanceof Refusal ? entry : withoutValue(entry);
    }
    case "restore":
    case "restore-cas": {
      const entry = restoreItem(scope, index, op);
      if (entry !== undefined) return withoutValue(entry);
      return new Refusal(`failed to restore key ${quoteGoBytes(DirEnt.Key)}, ${codes.staleIndex.text}`);
    }

    case "check-exists":
      return kvs.has(scope, DirEnt.Key) ? [] : new Refusal(`key ${quoteGoBytes(DirEnt.Key)} doesn't exist`);
    case "check-value":
      if (matchesValue(kvs.get(scope, DirEnt.Key), op)) return [];
      return new Refusal(`failed value check for key ${quoteGoBytes(DirEnt.Key)}`);

    default:
      return txnKv(scope, index, op);
  }
}
