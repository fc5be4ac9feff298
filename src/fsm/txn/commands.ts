/** Log commands 8 and 60: transactions. */
import { recordReceipt } from "../../state/txn/receipts.ts";
import { recordingKeys } from "../../state/kv/history.ts";
import { runBranch, txnApply, txnApplyExtended } from "../../state/txn/txn.ts";
import { TxnRequest, TxnResponse, type TxnOp } from "../../wire/txn/structs.ts";
import { commandType, type Command } from "../command.ts";
import type { Scope } from "../../state/store/scope.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { Encoded } from "../../wire/schema/encoded.ts";
import { IntentionRequest } from "../../wire/structs/intention.ts";
import { applyIntention, isIntentionFormatSet } from "../config-commands.ts";
import { recordLogUse } from "../../state/cluster/log-use.ts";
import { handOverLocks } from "../../state/locks/handover.ts";

/** Applies the transaction with which a secondary datacenter of Consul before 1.9 replicates intentions. */
function replicateIntentions(scope: Scope, index: number, ops: readonly TxnOp[]): TxnResponse {
  for (const { Intention } of ops)
    if (Intention?.Mutation === null && Intention.Op !== "delete-all")
      applyIntention(scope, index, new Encoded(IntentionRequest, encodeMsgpack(IntentionRequest, Intention)));
  return TxnResponse.make({ Index: index });
}

/** The response's errors identify the rejected operations. */
function txnCommandOf(type: number, apply: typeof txnApply): Command<TxnRequest, TxnResponse> {
  return {
    type,
    codec: TxnRequest,
    isSparse: true,
    apply: (store, index, request) => {
      const { Ops, Stamp } = request;
      if (Ops?.[0]?.Intention && !isIntentionFormatSet(store)) return replicateIntentions(store, index, Ops);
      // The leader's own catalog transactions have no stamp.
      const keysOf = Stamp !== null || (Ops ?? []).some(({ KV }) => KV !== null) ? [store] : [];
      const { Results, Errors, Succeeded } = recordingKeys(store, { index, stamp: Stamp, keysOf }, () => {
        const applied = runBranch(store, request, (branch) => apply(store, index, branch));
        // A waiter recreates a deleted key, and the check of the quota must see that.
        handOverLocks(store, index);
        return applied;
      });
      const response = { Results, Errors, Succeeded, Index: Errors === null ? index : 0 };
      recordReceipt(store, request, response);
      return response;
    },
  };
}

export const txnCommand = txnCommandOf(commandType.txn, txnApply);

/** Has a type of its own, because an older server would apply both branches of command 8. */
export const extendedTxnCommand = txnCommandOf(commandType.extendedTxn, (store, index, ops) => {
  recordLogUse(store, index, "coordination");
  if (ops.some(({ KV }) => KV !== null && KV.IndexOffset > 0)) recordLogUse(store, index, "imported-queue");
  return txnApplyExtended(store, index, ops);
});
