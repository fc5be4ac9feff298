/** Tells the writes that add keys or catalog rows from those that keep existing ones alive and current. */
import { kvVerb } from "../../domain/kv-verbs.ts";
import { isMaintenanceCheck, semaphoreFlags } from "../../domain/well-known-names.ts";
import { getCheck, getNode, getService } from "../../state/catalog/tables.ts";
import { kvGet } from "../../state/kv/kv.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { HealthCheck, RegisterRequest } from "../../wire/structs/catalog.ts";
import type { TxnKVOp, TxnOp } from "../../wire/txn/structs.ts";

/** Exempts locks, a semaphore's list of holders, and renewals: a write with a TTL over a key that has one. */
export function addsValue(
  scope: Scope,
  { Verb, DirEnt, TTL }: Pick<TxnKVOp, "Verb" | "DirEnt" | "TTL">,
): boolean {
  if (kvVerb(Verb).effect !== "store" || Verb === "lock") return false;
  if (Verb === "cas" && BigInt(DirEnt.Flags) === semaphoreFlags) return false;
  return TTL === 0 || Verb === "sequence" || (kvGet(scope, DirEnt.Key).entry?.ExpiresAt ?? 0) === 0;
}

/** Existing rows may change, since an agent sends a check's node and service with each update of the check. */
export function addsRows(scope: Scope, { Node, Service, Check, Checks }: RegisterRequest): boolean {
  if (getNode(scope, Node) === undefined) return true;
  if (Service !== null && getService(scope, Node, Service.ID || Service.Service) === undefined) return true;
  return [Check, ...(Checks ?? [])].some((check) => check !== null && isNewCheck(scope, Node, check));
}

export function txnOpAddsData(scope: Scope, { KV, Node, Service, Check }: TxnOp): boolean {
  if (KV !== null) return addsValue(scope, KV);
  const verb = (Node ?? Service ?? Check)?.Verb;
  if (verb !== "set" && verb !== "cas") return false;
  if (Node !== null) return getNode(scope, Node.Node.Node) === undefined;
  if (Service !== null) return getService(scope, Service.Node, Service.Service.ID) === undefined;
  return Check !== null && isNewCheck(scope, Check.Check.Node, Check.Check);
}

/** Maintenance mode is a check, and must stay available to take an instance out of discovery. */
function isNewCheck(scope: Scope, node: string, { CheckID }: HealthCheck): boolean {
  return !isMaintenanceCheck(CheckID) && getCheck(scope, node, CheckID) === undefined;
}
