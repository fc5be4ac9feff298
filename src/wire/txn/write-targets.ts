/** Lists the rows that a request writes, for the order of waiting writes. See docs/internals/write-order.md. */
import { kvVerb, renewalOf } from "../../domain/kv-verbs.ts";
import type { WriteTarget } from "../rpc/method.ts";
import type { TxnKVOp, TxnOp, TxnRequest } from "./structs.ts";

type KeyOperation = Pick<TxnKVOp, "Verb" | "DirEnt" | "TTL">;

export function verbTarget(op: KeyOperation): WriteTarget {
  const { extent } = kvVerb(op.Verb);
  return {
    extent,
    name: op.DirEnt.Key,
    renewal: renewalOf(op),
    isDirect: extent === "key",
    acquires: op.Verb === "lock" ? op.DirEnt.Session : undefined,
  };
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
  if (isRenewal) return targets.map((one) => ({ ...one, skipsQueue: true }));
  // Each tree is compared with all waiting writes, so a request has at most one.
  const trees = targets.filter(({ extent }) => extent === "tree").map(({ name }) => ({ Key: name }));
  return [...targets.filter(({ extent }) => extent !== "tree"), ...commonTree(trees)];
}

/** Lists the rows that the `get` operations return. */
export function txnReads({ Ops }: Pick<TxnRequest, "Ops">): WriteTarget[] {
  return (Ops ?? [])
    .filter(({ KV, Node, Service, Check }) => (KV ?? Node ?? Service ?? Check)?.Verb.startsWith("get"))
    .flatMap((op) =>
      op.KV === null ? operationTargets(op) : { ...verbTarget(op.KV), Namespace: op.Namespace },
    );
}

function operationTargets({ KV, Node, Service, Check, Namespace }: TxnOp): WriteTarget[] {
  if (KV !== null) return kvVerb(KV.Verb).writes ? [{ ...verbTarget(KV), Namespace }] : [];
  const row = Node?.Node ?? Service ?? Check?.Check;
  return row === undefined ? [] : nodeTargets(row);
}

/** Returns the smallest tree that has all the keys. */
export function commonTree(ops: readonly { readonly Key: string }[]): WriteTarget[] {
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
