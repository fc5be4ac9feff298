/**
 * Refuses the plain acquisition of a held key before it enters the log.
 *
 * The state machine knows no lock delay. If the holder's invalidation is in the log but not yet applied, an acquisition
 * that follows it there would succeed at once.
 */
import { kvs } from "../../state/kv/tables.ts";
import { sessionGet } from "../../state/sessions/session.ts";
import type { Scope } from "../../state/store/scope.ts";
import { lockHeldText } from "../../state/txn/kv.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import type { TxnOp, TxnResponse, TxnOperations } from "../../wire/txn/structs.ts";
import { namedScope } from "../../state/txn/txn.ts";

/** Tests whether another session with a lock delay holds the key. An unknown session is left to the state machine. */
export function isHeldWithDelay(scope: Scope, { Key, Session }: Pick<DirEntry, "Key" | "Session">): boolean {
  const holder = kvs.get(scope, Key)?.Session ?? "";
  if (holder === "" || holder === Session || sessionGet(scope, Session) === undefined) return false;
  return (sessionGet(scope, holder)?.LockDelay ?? 0) > 0;
}

/** Replaces each such acquisition with a check that always fails, so that it counts only if its branch runs. */
export async function refuseHeldLocks<Txn extends TxnOperations>(
  scope: Scope,
  request: Txn,
  propose: (request: Txn) => Promise<TxnResponse>,
): Promise<TxnResponse> {
  const refusals = new Map<number, string>();
  const elseAt = request.Branches?.Else ?? 0;
  const Ops = (request.Ops ?? []).map((op, at, all): TxnOp => {
    if (op.KV?.Verb !== "lock" || !isHeldWithDelay(namedScope(scope, op), op.KV.DirEnt)) return op;
    const { Key } = op.KV.DirEnt;
    const earlier = all.slice(at < elseAt ? 0 : elseAt, at);
    if (earlier.some((one) => one.Namespace === op.Namespace && frees(one, Key))) return op;
    refusals.set(at, lockHeldText(Key));
    const DirEnt = DirEntry.make({ Key, ModifyIndex: 0 });
    return { ...op, KV: { ...op.KV, Verb: "check-index", DirEnt, TTL: 0 } };
  });
  if (refusals.size === 0) return propose(request);
  const result = await propose({ ...request, Ops });
  const Errors = result.Errors?.map((error) => ({
    ...error,
    What: refusals.get(error.OpIndex) ?? error.What,
  }));
  return { ...result, Errors: Errors ?? null };
}

function frees({ KV }: TxnOp, key: string): boolean {
  if (KV?.Verb === "delete-tree") return key.startsWith(KV.DirEnt.Key);
  return KV !== null && KV.DirEnt.Key === key && ["unlock", "delete", "delete-cas"].includes(KV.Verb);
}
