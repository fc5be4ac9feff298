/** Selects the log command for a transaction, and proposes it as a key write. */
import type { Draft } from "../../fsm/kv/key-command.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { type TxnRequest, TxnResponse, isExtendedTxn, namesNamespaces } from "../../wire/txn/structs.ts";
import { type KeyWrite, proposeKeyWrite } from "../kv/key-write.ts";
import { Scope } from "../../state/store/scope.ts";
import type { ScopedContext } from "../context.ts";
import { crossNamespaceTxnCommand } from "../../fsm/namespaces/txn-command.ts";
import { extendedTxnCommand, txnCommand } from "../../fsm/txn/commands.ts";
import { namespaceProblem } from "../../state/namespaces/table.ts";
import { refuseHeldLocks } from "../locks/held-locks.ts";
import { unlessRefused } from "../refused.ts";
import { withExactWrites } from "../exact-writes.ts";

type TxnWrite = Pick<
  KeyWrite<TxnRequest, TxnResponse>,
  "body" | "author" | "cause" | "idempotency" | "addsData"
>;

/**
 * Results and errors refer to the given operations. The leader's scope keeps the receipt. Rejects like
 * `proposeKeyWrite`, or with `RpcError` for a missing namespace or an exceeded quota.
 */
export function proposeTxn(leader: ScopedContext, write: TxnWrite): Promise<TxnResponse> {
  if (namesNamespaces(write.body)) return proposeAcrossNamespaces(leader, write);
  const command = isExtendedTxn(write.body) ? extendedTxnCommand : txnCommand;
  return proposeKeyWrite(leader, {
    ...write,
    command,
    around: (body, log) => rewrite(leader.scope, body, log),
  });
}

async function proposeAcrossNamespaces(
  { server, scope }: ScopedContext,
  write: TxnWrite,
): Promise<TxnResponse> {
  for (const { Namespace = "" } of write.body.Ops ?? []) {
    const problem = namespaceProblem(scope, Namespace);
    if (problem !== undefined) throw new RpcError(problem);
  }
  // The command names its namespaces itself, so it gets no envelope.
  const result = await proposeKeyWrite(
    { server: server.unbound ?? server, scope },
    {
      ...write,
      command: crossNamespaceTxnCommand,
      body: { ...write.body, ReceiptNamespace: scope.namespace },
      around: (body, log) => rewrite(scope, body, async (txn) => unlessRefused(await log(txn))),
    },
  );
  return unlessRefused(result);
}

function rewrite<Txn extends Draft<TxnRequest>>(
  scope: Scope,
  txn: Txn,
  log: (txn: Txn) => Promise<TxnResponse>,
): Promise<TxnResponse> {
  return refuseHeldLocks(scope, txn, (guarded) => withExactWrites(scope, guarded, log));
}
