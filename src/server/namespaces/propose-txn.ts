import { NamespaceRefusal } from "../../fsm/namespaces/envelopes.ts";
import { crossNamespaceTxnCommand } from "../../fsm/namespaces/txn-command.ts";
import { propose, type Proposer } from "../../fsm/propose.ts";
import { namespaceProblem } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { TxnRequest, TxnResponse } from "../../wire/txn/structs.ts";

/**
 * Proposes a transaction whose operations name their namespaces. `consensus` must add no envelope, and `scope` keeps
 * the receipt. Rejects with `RpcError` for an older server, a missing namespace or an exceeded quota.
 */
export async function proposeAcrossNamespaces(
  consensus: Proposer,
  scope: Scope,
  Txn: TxnRequest,
): Promise<TxnResponse> {
  for (const { Namespace = "" } of Txn.Ops ?? []) {
    const problem = namespaceProblem(scope, Namespace);
    if (problem !== undefined) throw new RpcError(problem);
  }
  const result = await propose(consensus, crossNamespaceTxnCommand, {
    Txn,
    ReceiptNamespace: scope.namespace,
  });
  if (result instanceof NamespaceRefusal) throw new RpcError(result.text);
  return result;
}
