/** Log commands 8 and 60: transactions. */
import { runBranch, txnApply, txnApplyExtended, type Scopes } from "../../state/txn/txn.ts";
import { TxnRequest, TxnResponse, type TxnOp, type TxnOperations } from "../../wire/txn/structs.ts";
import { commandType, type Command } from "../command.ts";
import type { Scope } from "../../state/store/scope.ts";
import { encodeMsgpack, type Codec } from "../../wire/schema/codec.ts";
import { Encoded } from "../../wire/schema/encoded.ts";
import { IntentionRequest } from "../../wire/structs/intention.ts";
import { applyIntention, isIntentionFormatSet } from "../mesh/config-commands.ts";
import { recordLogUse } from "../../state/cluster/log-use.ts";
import { handOverLocks } from "../../state/locks/handover.ts";
import type { Brand } from "../../lib/brand.ts";
import { type KeyCommand, type Touch, keyCommand } from "../kv/key-command.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { StateStore } from "../../state/store/store.ts";
import { assert } from "../../lib/assert.ts";
import { kvVerb, renewalOf } from "../../domain/kv-verbs.ts";
import { withExpiry } from "../kv/commands.ts";
import { type SlicedWork, asSliced, completeWork } from "../../lib/async/sliced-work.ts";
import { restoresItems } from "../../state/queues/restore.ts";
import { features, type Feature } from "../../wire/gossip/features.ts";

/** Applies the transaction with which a secondary datacenter of Consul before 1.9 replicates intentions. */
function replicateIntentions(scope: Scope, index: number, ops: readonly TxnOp[]): TxnResponse {
  for (const { Intention } of ops) {
    if (Intention?.Mutation === null && Intention.Op !== "delete-all") {
      completeWork(
        applyIntention(
          scope,
          index,
          new Encoded(IntentionRequest, encodeMsgpack(IntentionRequest, Intention)),
        ),
      );
    }
  }
  return TxnResponse.make({ Index: index });
}

const shortOpsMax = 8;

/** Tests whether a transaction does more than a plain write: a few checks, and a write of one key. */
function isLongTxn({ Ops }: TxnOperations): boolean {
  const ops = Ops ?? [];
  if (ops.length > shortOpsMax) return true;
  let writeCount = 0;
  for (const { KV } of ops) {
    if (KV === null) return true;
    const { extent, writes } = kvVerb(KV.Verb);
    if (extent === "tree") return true;
    if (writes) writeCount += 1;
  }
  return writeCount > 1;
}

/** The rules that all transactions share. */
export const txnRules = {
  isLong: (_scope: Scope, txn: TxnOperations): boolean => isLongTxn(txn),
  touches: ({ Ops }: TxnOperations): readonly Touch[] =>
    (Ops ?? []).flatMap(({ KV, Namespace }, opIndex) => {
      if (KV === null) return [];
      const { writes, extent } = kvVerb(KV.Verb);
      return writes ? { name: KV.DirEnt.Key, extent, Namespace, opIndex, renewal: renewalOf(KV) } : [];
    }),
  withExpiries: <Txn extends TxnOperations>(txn: Txn, expiryOf: (ttlNs: number) => number): Txn => {
    const convert = (op: TxnOp): TxnOp => {
      const KV = op.KV && withExpiry(op.KV, expiryOf);
      return KV === op.KV ? op : { ...op, KV };
    };
    return { ...txn, Ops: txn.Ops && txn.Ops.map(convert) };
  },
  receipt: {
    responseOf: (result: TxnResponse | Refusal): TxnResponse | undefined =>
      result instanceof Refusal || result.Errors !== null ? undefined : result,
    resultOf: (response: TxnResponse): TxnResponse => response,
  },
};

/** Runs the branch that the conditions select. The response's errors identify the rejected operations. */
export function* applyTxn(
  store: StateStore,
  index: number,
  {
    txn,
    scopes,
    run,
  }: { readonly txn: TxnOperations; readonly scopes: Scopes; readonly run: typeof txnApply },
): SlicedWork<TxnResponse> {
  const { Results, Errors, Succeeded } = yield* runBranch(scopes, txn, (branch) => run(store, index, branch));
  // A waiter recreates a deleted key, and the check of the quota must see that.
  yield* asSliced(handOverLocks(store, index));
  return { Results, Errors, Succeeded, Index: Errors === null ? index : 0 };
}

function txnCommandOf(
  type: number,
  run: typeof txnApply,
  feature?: Feature,
): KeyCommand<TxnRequest, TxnResponse> {
  return keyCommand<TxnRequest, TxnResponse>({
    type,
    codec: TxnRequest,
    isSparse: true,
    ...txnRules,
    feature: (txn) => (feature !== undefined && restoresItems(txn) ? features.queueRestores : feature),
    // A `catalogTxn` has no stamp, and must not discard the history.
    enter: (store, { Ops, Stamp }, write) =>
      write(Stamp !== null || (Ops ?? []).some(({ KV }) => KV !== null) ? [store] : []),
    apply: (store, index, txn) =>
      txn.Ops?.[0]?.Intention && !isIntentionFormatSet(store)
        ? replicateIntentions(store, index, txn.Ops)
        : applyTxn(store, index, { txn, scopes: store, run }),
  });
}

export const txnCommand = txnCommandOf(commandType.txn, txnApply);

/** Has a type of its own, because an older server would apply both branches of command 8. */
export const extendedTxnCommand = txnCommandOf(
  commandType.extendedTxn,
  (store, index, ops) => {
    if (ops.some(({ KV }) => KV !== null && KV.IndexOffset > 0)) recordLogUse(store, index, "imported-queue");
    return txnApplyExtended(store, index, ops);
  },
  features.coordination,
);

/** A transaction of the leader that changes only the catalog. */
export type CatalogTxn = Brand<TxnRequest, "CatalogTxn">;

export function catalogTxn(Ops: readonly TxnOp[], Datacenter = ""): CatalogTxn {
  assert(
    Ops.every(({ KV, Session }) => KV === null && Session === null),
    "a catalog transaction names no key and no session",
  );
  return TxnRequest.make({ Datacenter, Ops }) as CatalogTxn;
}

/** Command 8 without a stamp, which `propose` accepts. */
export const catalogTxnCommand: Command<CatalogTxn, TxnResponse> = {
  type: txnCommand.type,
  codec: TxnRequest as Codec<TxnRequest> as Codec<CatalogTxn>,
  isSparse: true,
  apply: txnCommand.apply,
};
