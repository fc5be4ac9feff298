/** Decides which rows a transaction may show to its token. */
import { peerAuthorizer, type Authorizer } from "../../acl/authorizer.ts";
import { isTxnWrite, txnRead } from "../../state/txn/txn.ts";
import type { TxnOp, TxnResult } from "../../wire/txn/structs.ts";
import type { BoundTxn } from "./txn-tenants.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";

/** No peering can have this name, so its catalog is empty on every server. */
const emptyCatalog = { PeerName: "(hidden)" } as const;

/**
 * Returns a check of each result in its namespace, with the present permissions. Nodes and their own checks are in
 * every namespace of the transaction.
 */
export function resultCheck({ tenants }: BoundTxn): (result: TxnResult) => boolean {
  const readers = tenants.map(({ caller: { scope, authorizer } }) => ({
    namespace: scope.namespace,
    authorizer,
  }));
  return (result) => {
    const { KV, Service, Check } = result;
    const owned = readers.length === 1 ? null : (KV ?? Service ?? (Check?.ServiceID ? Check : null));
    return readers.some(
      ({ namespace, authorizer }) =>
        (owned === null || (owned.Namespace ?? "") === namespace) && mayRead(authorizer, result),
    );
  };
}

function mayRead(authorizer: Authorizer, { KV, Node, Service, Check }: TxnResult): boolean {
  if (KV !== null) return authorizer.may("key:read", KV.Key);
  if (Node !== null) return peerAuthorizer(authorizer, Node.PeerName).may("node:read", Node.Node);
  if (Service !== null) {
    return peerAuthorizer(authorizer, Service.PeerName).may("service:read", Service.Service);
  }
  if (Check === null) return true;
  const scopedAuthorizer = peerAuthorizer(authorizer, Check.PeerName);
  return Check.ServiceName === ""
    ? scopedAuthorizer.may("node:read", Check.Node)
    : scopedAuthorizer.may("service:read", Check.ServiceName);
}

/** Makes each `get` of an unreadable node, service or check fail exactly as that of a missing one. */
export function hideUnreadableRows({ caller, tenantOf }: BoundTxn, ops: readonly TxnOp[]): readonly TxnOp[] {
  if (caller.authorizer.isUnlimited) return ops;
  return ops.map((op) => {
    const { KV, Node, Service, Check } = op;
    if (KV !== null || isTxnWrite(op)) return op;
    const { authorizer, scope } = tenantOf(op).caller;
    const row = completeWork(txnRead(scope, [op])).Results?.[0];
    if (row === undefined || mayRead(authorizer, row)) return op;
    return {
      ...op,
      Node: Node && { ...Node, Node: { ...Node.Node, ...emptyCatalog } },
      Service: Service && { ...Service, Service: { ...Service.Service, ...emptyCatalog } },
      Check: Check && { ...Check, Check: { ...Check.Check, ...emptyCatalog } },
    };
  });
}
