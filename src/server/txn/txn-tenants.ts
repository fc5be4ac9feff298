/** Binds each operation of a transaction to the permissions, state and rate of its namespace. */
import * as codes from "../../domain/errors/codes.ts";
import { foldNamespace, namespaceText } from "../../domain/namespaces.ts";
import { assert } from "../../lib/assert.ts";
import { isTxnWrite } from "../../state/txn/txn.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { namesNamespaces, withoutNamespaces, type TxnOperations } from "../../wire/txn/structs.ts";
import type { Tenant } from "../context.ts";

/** Bounds the nested checks of quotas, whatever the limit on operations. */
const namespacesMax = 128;

type Named = { readonly Namespace?: string | undefined };

/** Its own context and caller are those of the first write, whose namespace keeps the receipt. */
export interface BoundTxn<Request extends TxnOperations = TxnOperations> extends Tenant {
  /** With several tenants all operations name their namespace, and otherwise none does. */
  readonly request: Request;
  readonly tenants: readonly Tenant[];
  readonly tenantOf: (op: Named) => Tenant;
}

/** Throws like `Caller.enter`. */
export function bindTxn<Request extends TxnOperations>(given: Tenant, request: Request): BoundTxn<Request> {
  const { enter, scope } = given.caller;
  if (enter === undefined) {
    if (namesNamespaces(request)) {
      throw new RpcError(`${codes.invalidNamespace.text}: this method takes none in its operations`);
    }
    return bindToOne(given, request);
  }

  const Ops = (request.Ops ?? []).map((op) => ({
    ...op,
    Namespace: namespaceText(foldNamespace(op.Namespace ?? scope.namespace)),
  }));
  const names = [...new Set(Ops.map(({ Namespace }) => Namespace))];
  if (names.length > namespacesMax) {
    throw new RpcError(
      `${codes.invalidNamespace.text}: a transaction may use at most ${namespacesMax} namespaces`,
    );
  }

  const first = Ops.find(isTxnWrite) ?? Ops[0];
  if (first === undefined || names.length === 1) {
    return bindToOne(enter(foldNamespace(names[0] ?? scope.namespace)), withoutNamespaces(request));
  }

  const byName = new Map(names.map((name) => [name, enter(foldNamespace(name))]));
  const tenantOf = ({ Namespace = "" }: Named): Tenant => {
    const tenant = byName.get(Namespace);
    assert(tenant !== undefined, "an operation keeps its namespace");
    return tenant;
  };
  return { ...tenantOf(first), request: { ...request, Ops }, tenants: [...byName.values()], tenantOf };
}

function bindToOne<Request extends TxnOperations>(tenant: Tenant, request: Request): BoundTxn<Request> {
  return { server: tenant.server, caller: tenant.caller, request, tenants: [tenant], tenantOf: () => tenant };
}
