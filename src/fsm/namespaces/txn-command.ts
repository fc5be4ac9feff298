/** Log command 59: a transaction whose operations name their namespaces. It has no envelope, and admits itself. */
import { foldNamespace } from "../../domain/namespaces.ts";
import { namespaceProblem } from "../../state/namespaces/table.ts";
import type { StateStore } from "../../state/store/store.ts";
import { namedScope, txnApplyAcross } from "../../state/txn/txn.ts";
import { CrossNamespaceTxn, type TxnResponse, TxnRequest } from "../../wire/txn/structs.ts";
import { commandType } from "../command.ts";
import { NamespaceRefusal, withinQuota } from "./envelopes.ts";
import { applyTxn, txnRules } from "../txn/commands.ts";
import { keyCommand } from "../kv/key-command.ts";
import type { MaybeSliced } from "../../lib/async/sliced-work.ts";
import { restoresItems } from "../../state/queues/restore.ts";
import { features } from "../../wire/gossip/features.ts";

/** A transaction, and the namespace that keeps its receipt. */
type Body = TxnRequest & Pick<CrossNamespaceTxn, "ReceiptNamespace">;

export const crossNamespaceTxnCommand = keyCommand<Body, TxnResponse | NamespaceRefusal>({
  type: commandType.crossNamespaceTxn,
  codec: {
    encode: (writer, { ReceiptNamespace, ...Txn }) =>
      CrossNamespaceTxn.encode(writer, { Txn, ReceiptNamespace }),
    decode: (reader) => {
      const { Txn, ReceiptNamespace } = CrossNamespaceTxn.decode(reader);
      return { ...Txn, ReceiptNamespace };
    },
  },
  isSparse: true,
  ...txnRules,
  // The estimate of a compaction reads only the default namespace's history.
  isLong: () => true,
  feature: (txn) => (restoresItems(txn) ? features.queueRestores : features.crossNamespaceTxns),
  enter: (root, { Ops, ReceiptNamespace }, write) => {
    const named = (Ops ?? []).map(({ Namespace = "" }) => foldNamespace(Namespace));
    const stores: StateStore[] = [];
    for (const namespace of new Set([ReceiptNamespace, ...named])) {
      const problem = namespaceProblem(root, namespace);
      if (problem !== undefined) return new NamespaceRefusal(problem);
      stores.push(root.storeOf(namespace));
    }
    const withinAllQuotas = stores.reduce<() => unknown>(
      (inner, store) => () => withinQuota(store, inner),
      (): unknown => write(stores),
    );
    return withinAllQuotas() as MaybeSliced<TxnResponse | NamespaceRefusal>;
  },
  apply: (root, index, txn) =>
    applyTxn(root, index, { txn, scopes: (op) => namedScope(root, op), run: txnApplyAcross }),
});
