/** Log command 59: a transaction whose operations name their namespaces. It has no envelope, and admits itself. */
import { crossNamespaceFeature } from "../features.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { recordLogUse } from "../../state/cluster/log-use.ts";
import { handOverLocks } from "../../state/locks/handover.ts";
import { recordingKeys } from "../../state/kv/history.ts";
import { namespaceProblem } from "../../state/namespaces/table.ts";
import type { StateStore } from "../../state/store/store.ts";
import { recordReceipt } from "../../state/txn/receipts.ts";
import { namedScope, runBranch, txnApplyAcross } from "../../state/txn/txn.ts";
import { CrossNamespaceTxn, type TxnResponse } from "../../wire/txn/structs.ts";
import { commandType, type Command } from "../command.ts";
import { NamespaceRefusal, withinQuota } from "./envelopes.ts";

export const crossNamespaceTxnCommand: Command<CrossNamespaceTxn, TxnResponse | NamespaceRefusal> = {
  type: commandType.crossNamespaceTxn,
  codec: CrossNamespaceTxn,
  isSparse: true,
  feature: () => crossNamespaceFeature,
  apply: (root, index, body) => {
    recordLogUse(root, index, "cross-namespace");
    const named = (body.Txn.Ops ?? []).map(({ Namespace = "" }) => foldNamespace(Namespace));
    const stores: StateStore[] = [];
    for (const namespace of new Set([body.ReceiptNamespace, ...named])) {
      const problem = namespaceProblem(root, namespace);
      if (problem !== undefined) return new NamespaceRefusal(problem);
      stores.push(root.storeOf(namespace));
    }
    const withinAllQuotas = stores.reduce<() => unknown>(
      (inner, store) => () => withinQuota(store, inner),
      () => applyStamped(root, index, { ...body, stores }),
    );
    return withinAllQuotas() as TxnResponse | NamespaceRefusal;
  },
};

function applyStamped(
  root: StateStore,
  index: number,
  { Txn, ReceiptNamespace, stores }: CrossNamespaceTxn & { readonly stores: readonly StateStore[] },
): TxnResponse {
  const outcome = recordingKeys(root, { index, stamp: Txn.Stamp, keysOf: stores }, () => {
    const applied = runBranch(
      (op) => namedScope(root, op),
      Txn,
      (branch) => txnApplyAcross(root, index, branch),
    );
    // A waiter recreates a deleted key, and the check of the quota must see that.
    handOverLocks(root, index);
    return applied;
  });
  const response = { ...outcome, Index: outcome.Errors === null ? index : 0 };
  recordReceipt(root.in(ReceiptNamespace), Txn, response);
  return response;
}
