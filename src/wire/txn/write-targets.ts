/** Lists the rows that a request writes, for the order of waiting writes. See docs/internals/write-order.md. */
import { kvVerb } from "../../domain/kv-verbs.ts";
import type { WriteTarget } from "../rpc/method.ts";
import type { KVBatchOp, TxnOp, TxnRequest } from "./structs.ts";

export function verbTarget(verb: string, name: string, ttlNs: number): WriteTarget {
  const { extent } = kvVerb(verb);
  return { extent, name, ttlNs, isDirect: extent === "key" && verb !== "lock" };
}

export function keyTargets(request: { readonly Key: string; readonly IsPrefix?: boolean }): WriteTarget[] {
  return [{ extent: request.IsPrefix === true ? "tree" : "key", name: request.Key }];
}

export function nodeTargets({ Node }: { readonly Node: string }): WriteTarget[] {
  return [{ extent: "node", name: Node.toLowerCase(), isDirect: true }];
}

export function txnTargets({ Ops }: Pick<TxnRequest, "Ops">): WriteTarget[] {
  const targets = (Ops ?? []).flatMap(operationTargets);
  const only = Ops?.length === 1 ? Ops[0]?.KV : undefined;
  const isRenewal = only?.Verb === "renew" && (only.DirEnt.Value?.length ?? 0) === 0;
  return isRenewal ? targets.map((one) => ({ ...one, skipsQueue: true })) : targets;
}

function operationTargets({ KV, Node, Service, Check, Namespace }: TxnOp): WriteTarget[] {
  if (KV !== null)
    return kvVerb(KV.Verb).writes ? [{ ...verbTarget(KV.Verb, KV.DirEnt.Key, KV.TTL), Namespace }] : [];
  const row = Node?.Node ?? Service ?? Check?.Check;
  return row === undefined ? [] : nodeTargets(row);
}

/** Returns the common prefix, since a batch has too many keys to index in one step. */
export function batchTargets(ops: readonly KVBatchOp[]): WriteTarget[] {
  let name: string | undefined = ops[0]?.Key;
  if (name === undefined) return [];
  for (const { Key } of ops) {
    if (Key.startsWith(name)) continue;
    let length = 0;
    while (Key[length] === name[length]) length += 1;
    name = name.slice(0, length);
  }
  return [{ extent: "tree", name }];
}
