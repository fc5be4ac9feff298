/** The leader's validation and normalization of transaction operations. Source: Consul's txn preCheck. */
import {
  isStranger,
  refuseStrangerWithout,
  requirePermission,
  strangerDenied,
} from "../../acl/authorizer.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { quoteGoBytes } from "../../lib/go/quote.ts";
import { sessionGet } from "../../state/sessions/session.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import type { TxnError, TxnOp } from "../../wire/txn/structs.ts";
import { CatalogAuthorizer } from "../catalog-authorization.ts";
import { CatalogGrowth, checkNodeName } from "../catalog/catalog-growth.ts";
import type { Tenant } from "../context.ts";
import { refusePlainLease } from "../leases/plain-writes.ts";
import { kvPreApply } from "../kv/kv-pre-apply.ts";
import { completeService, refuseImported } from "../registration.ts";
import { treesError } from "./txn-trees.ts";
import { conditionErrors, normalizeKvOp } from "./txn-kv-ops.ts";
import type { BoundTxn } from "./txn-tenants.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { checkServiceSize, limitCheck } from "../namespaces/row-limits.ts";
import { txnRules } from "../../fsm/txn/commands.ts";
import { mirroredKeyErrors } from "../mirrors/local-writes.ts";
import { isTxnWrite } from "../../state/txn/txn.ts";
import { refuseDrainCheck } from "../overrides/owner-writes.ts";

const uuidForm = /^.{8}-.{4}-.{4}-.{4}-.{12}$/;

/** The normalized operations and their errors. */
export interface CheckedOps {
  readonly ops: readonly TxnOp[];
  readonly errors: readonly TxnError[];
  /** One for each branch and namespace with operations on the catalog. */
  readonly growths: ReadonlySet<CatalogGrowth>;
}

/** Checks every operation, so that all errors are reported together. */
export function txnPreApply(txn: BoundTxn): CheckedOps {
  const { Ops, Branches } = txn.request;
  const ops = Ops ?? [];
  const byTenant = new Map<Tenant, Checking>();
  const writesAcross = txn.tenants.length > 1 && ops.some(isTxnWrite);
  const checked: TxnOp[] = [];
  const growths = new Set<CatalogGrowth>();
  const errors = conditionErrors(ops, Branches);
  for (const [OpIndex, op] of ops.entries()) {
    if (OpIndex === Branches?.Else) byTenant.clear();
    const tenant = txn.tenantOf(op);
    const checking = getOrCreate(byTenant, tenant, () => startChecking(tenant));
    try {
      checked.push(checkedOp(checking, op));
      if (op.KV === null) growths.add(checking.growth);
      if (writesAcross) refuseStranger(tenant);
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      errors.push({ OpIndex, What: error.message });
    }
  }
  if (errors.length > 0) return { ops: checked, errors: withMirroredKeys(txn, errors), growths };
  const excess = treesError(txn, ops);
  return { ops: checked, errors: excess === undefined ? [] : [excess], growths };
}

/** Adds the errors that `proposeKeyWrite` would report. Skips failed operations, which may lack the permission. */
function withMirroredKeys({ caller, request }: BoundTxn, errors: readonly TxnError[]): readonly TxnError[] {
  const failed = new Set(errors.map(({ OpIndex }) => OpIndex));
  const passed = txnRules.touches(request).filter(({ opIndex = 0 }) => !failed.has(opIndex));
  return [...errors, ...mirroredKeyErrors(caller.scope, () => passed)].sort((a, b) => a.OpIndex - b.OpIndex);
}

/** A logged operation reveals that its namespace exists, and can leave a receipt there, past the namespace's rate. */
function refuseStranger({ caller: { authorizer, scope } }: Tenant): void {
  if (scope.namespace !== "" && isStranger(authorizer, scope.namespace)) {
    throw strangerDenied(authorizer, scope.namespace);
  }
}

function startChecking({ server, caller }: Tenant): Checking {
  const catalogAuthorizer = new CatalogAuthorizer(caller.scope, caller.authorizer);
  const growth = new CatalogGrowth(caller.scope, (server.unbound ?? server).catalogGrowth);
  return { server, caller, catalogAuthorizer, growth };
}

interface Checking extends Tenant {
  /** Shared by the operations of one branch and namespace, since it assumes that the earlier ones take effect. */
  readonly catalogAuthorizer: CatalogAuthorizer;
  readonly growth: CatalogGrowth;
}

/** Checks the first field that is set, in the FSM's order. Throws `RpcError` or `PermissionDeniedError`. */
function checkedOp(checking: Checking, op: TxnOp): TxnOp {
  const { server, caller } = checking;
  // A Consul server in the same cluster would apply it, and nothing authorizes it.
  if (op.Intention !== null) throw new RpcError("intention operations are not allowed in transactions");
  if (op.KV !== null) {
    if (!kvPreApply(server, caller, { verb: op.KV.Verb, entry: op.KV.DirEnt })) {
      throw new RpcError(`failed to lock key ${quoteGoBytes(op.KV.DirEnt.Key)} due to lock delay`);
    }
    const KV = normalizeKvOp(checking, op.KV);
    return KV === op.KV ? op : { ...op, KV };
  }
  return checkedCatalogOrSessionOp(checking, op);
}

function checkedCatalogOrSessionOp(checking: Checking, op: TxnOp): TxnOp {
  const { caller, catalogAuthorizer, growth } = checking;
  if ((op.Node ?? op.Service ?? op.Check)?.Verb === "get") return op;
  refuseImported(op.Node?.Node ?? op.Service?.Service ?? op.Check?.Check ?? null);

  if (op.Node !== null) {
    checkNodeOp(checking, op.Node);
    return op;
  }

  if (op.Service !== null) {
    const Service = completeService(op.Service.Service);
    catalogAuthorizer.writeService(op.Service.Node, Service);
    checkServiceSize(caller.scope, op.Service.Node, Service);
    if (storesRow(op.Service)) growth.addService(op.Service.Node, Service);
    return { ...op, Service: { ...op.Service, Service } };
  }

  if (op.Check !== null) {
    const Check = checkedCheck(checking, op.Check.Check);
    if (storesRow(op.Check)) {
      growth.addCheck(Check);
      refusePlainLease(caller.scope, Check);
      refuseDrainCheck(caller.scope, Check);
    }
    return { ...op, Check: { ...op.Check, Check } };
  }

  if (op.Session !== null) {
    refuseStrangerWithout(caller.authorizer, "session:write");
    const { Node } = sessionGet(caller.scope, op.Session.Session.ID) ?? op.Session.Session;
    requirePermission(caller.authorizer, "session:write", Node);
  }
  return op;
}

function checkNodeOp({ caller, catalogAuthorizer, growth }: Checking, op: NonNullable<TxnOp["Node"]>): void {
  const { Verb, Node } = op;
  checkNode(Node);
  if (Verb === "delete" || Verb === "delete-cas") catalogAuthorizer.deleteNode(Node.Node);
  else catalogAuthorizer.setNode(Node);
  if (!storesRow(op)) return;
  checkNodeName(caller.scope, Node.Node);
  growth.setNode(Node);
}

function storesRow({ Verb }: { readonly Verb: string }): boolean {
  return Verb === "set" || Verb === "cas";
}

function checkNode({ Node, ID }: { readonly Node: string; readonly ID: string }): void {
  if (Node === "") throw new RpcError("Must provide node");
  if (ID !== "" && ID.length !== 36) throw new RpcError("Bad node ID: uuid string is wrong length");
  if (ID !== "" && !uuidForm.test(ID)) throw new RpcError("Bad node ID: uuid is improperly formatted");
  const notHex = /[^0-9a-fA-F-]/u.exec(ID)?.[0];
  if (notHex !== undefined) {
    const code = (notHex.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
    throw new RpcError(`Bad node ID: encoding/hex: invalid byte: U+${code} '${notHex}'`);
  }
}

function checkedCheck({ server, caller, catalogAuthorizer }: Checking, given: HealthCheck): HealthCheck {
  const CheckID = given.CheckID === "" ? given.Name : given.CheckID;
  const check = { ...given, CheckID, LastTransition: server.clock.wallMs() };
  // Consul requires write on the claimed name. This also keeps unprivileged callers out of the Raft log.
  if (check.ServiceID !== "") requirePermission(caller.authorizer, "service:write", check.ServiceName);
  catalogAuthorizer.writeCheck(check);
  return limitCheck(caller.scope, check);
}
