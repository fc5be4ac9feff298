/** The leader's rules for the TTLs, comparisons, conditions and unreadable keys of a transaction. */
import { permissionDenied, type Authorizer } from "../../../acl/authorizer.ts";
import { millisecondNs } from "../../../lib/duration.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { comparisonProblem } from "../../../state/txn/compare.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import { kvCheckVerbs, kvStoringVerbs } from "../../../wire/structs/kv.ts";
import type { TxnBranches, TxnError, TxnKVOp, TxnOp } from "../../../wire/structs/txn.ts";
import type { ServerContext } from "../../context.ts";

/** Converts the TTL to an expiry, and drops an expiry from the caller's clock. Throws `RpcError`. */
export function normalizeKvOp({ clock, expiryClock }: ServerContext, op: TxnKVOp): TxnKVOp {
  const problem = kvOpProblem(op);
  if (problem !== undefined) throw new RpcError(problem);
  if (op.TTL === 0 && op.DirEnt.ExpiresAt === 0) return op;
  const ExpiresAt = op.TTL === 0 ? 0 : expiryClock.expiryAfter(clock, op.TTL / millisecondNs);
  return { ...op, TTL: 0, DirEnt: { ...op.DirEnt, ExpiresAt } };
}

function kvOpProblem(op: TxnKVOp): string | undefined {
  const { Verb, TTL, Compare } = op;
  if ((TTL !== 0 || Verb === "renew") && TTL < millisecondNs) return "the TTL must be at least 1ms";
  if (TTL !== 0 && !kvStoringVerbs.has(Verb) && Verb !== "renew" && Verb !== "unlock")
    return `the verb ${quoteGo(Verb)} takes no TTL`;
  if (Verb === "check-value") return comparisonProblem(op);
  return Compare === "" ? undefined : `the verb ${quoteGo(Verb)} takes no Compare`;
}

export function conditionErrors(ops: readonly TxnOp[], branches: TxnBranches | null): TxnError[] {
  if (branches === null) return [];
  if (branches.Then > branches.Else || branches.Else > ops.length) throw new RpcError("Invalid branches");
  const What = `a condition must have one of the KV verbs ${[...kvCheckVerbs].join(", ")}`;
  return ops
    .slice(0, branches.Then)
    .flatMap(({ KV }, OpIndex) => (kvCheckVerbs.has(KV?.Verb ?? "") ? [] : { OpIndex, What }));
}

/** A `get` fails only for a missing key, which would reveal whether an unreadable key exists. */
function isUnreadableGet(authorizer: Authorizer, op: TxnKVOp): boolean {
  return op.Verb === "get" && !authorizer.may("key:read", op.DirEnt.Key);
}

/** Makes each `get` of an unreadable key succeed. Its result is then filtered, as for a key that exists. */
export function maskUnreadableGets(authorizer: Authorizer, ops: readonly TxnOp[]): readonly TxnOp[] {
  return ops.map((op) =>
    op.KV !== null && isUnreadableGet(authorizer, op.KV)
      ? { ...op, KV: { ...op.KV, Verb: "get-or-empty" } }
      : op,
  );
}

/** Beside writes, a `get` is also a condition, so it is refused instead of masked. */
export function unreadableGetErrors(authorizer: Authorizer, ops: readonly TxnOp[]): readonly TxnError[] {
  if (authorizer.isUnlimited) return [];
  return ops.flatMap(({ KV }, OpIndex) =>
    KV !== null && isUnreadableGet(authorizer, KV)
      ? { OpIndex, What: permissionDenied(authorizer, "key:read", KV.DirEnt.Key).message }
      : [],
  );
}
