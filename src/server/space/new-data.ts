/** Tells the writes that add keys or catalog rows from those that keep existing ones alive and current. */
import { kvVerb } from "../../domain/kv-verbs.ts";
import { isMaintenanceCheck, semaphoreFlags } from "../../domain/well-known-names.ts";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import { getCheck, getNode, getService } from "../../state/catalog/tables.ts";
import { kvGet } from "../../state/kv/kv.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { HealthCheck, RegisterRequest } from "../../wire/structs/catalog.ts";
import type { TxnKVOp, TxnOp } from "../../wire/txn/structs.ts";
import { growsLargeField, sizeOf } from "../../wire/namespaces/row-size.ts";

const blockBytes = 16 * 1024;
/** Size of an entry once only the reserve is left. Even an overwrite adds data, since history keeps the old value. */
const spentBytesMax = 1024;

/**
 * Reports whether a row needs more blocks than it has. A new one gets one block. Unlike a limit on each write's
 * growth, this also stops a row that grows in small steps.
 */
export function outgrows(before: object | undefined, after: object): boolean {
  const blocks = Math.max(1, Math.ceil(sizeOf(before) / blockBytes));
  return sizeOf(after) > blocks * blockBytes && growsLargeField(before, after);
}

/**
 * Exempts locks, a semaphore's list of holders, and renewals: a write with a TTL over a key that has one. None may
 * outgrow the stored entry.
 */
export function addsValue(
  scope: Scope,
  { Verb, DirEnt, TTL }: Pick<TxnKVOp, "Verb" | "DirEnt" | "TTL">,
  isSpent: boolean,
): boolean {
  if (kvVerb(Verb).effect !== "store" && Verb !== "unlock") return false;
  const { Key, Value, Flags } = DirEnt;
  const stored = kvGet(scope, Key).entry;
  if (outgrows(stored && { Key, Value: stored.Value }, { Key, Value })) return true;
  const isSemaphore = Verb === "cas" && BigInt(Flags) === semaphoreFlags;
  if (isSemaphore && stored !== undefined) return false;
  // Consul's client sends the lock's value again with the release.
  if (Verb === "unlock" && sameBytes(stored?.Value ?? null, Value)) return false;
  if (isSpent && Key.length + (Value?.length ?? 0) > spentBytesMax) return true;
  if (Verb === "lock" || Verb === "unlock" || isSemaphore) return false;
  return Verb === "sequence" || !renewsExpiry(stored, TTL);
}

function renewsExpiry(stored: TxnKVOp["DirEnt"] | undefined, ttl: number): boolean {
  return ttl !== 0 && (stored?.ExpiresAt ?? 0) !== 0;
}

/** Existing rows may change, since an agent sends a check's node and service with each update of the check. */
export function addsRows(scope: Scope, request: RegisterRequest): boolean {
  const { Node, Address, TaggedAddresses, NodeMeta: Meta, Service, Check, Checks } = request;
  if (addsRow(getNode(scope, Node), { Address, TaggedAddresses, Meta })) return true;
  if (Service !== null && addsRow(getService(scope, Node, Service.ID || Service.Service), Service)) {
    return true;
  }
  return [Check, ...(Checks ?? [])].some((check) => check !== null && addsCheck(scope, Node, check));
}

export function txnOpAddsData(scope: Scope, { KV, Node, Service, Check }: TxnOp, isSpent = false): boolean {
  if (KV !== null) return addsValue(scope, KV, isSpent);
  const verb = (Node ?? Service ?? Check)?.Verb;
  if (verb !== "set" && verb !== "cas") return false;
  if (Node !== null) return addsRow(getNode(scope, Node.Node.Node), Node.Node);
  if (Service !== null) return addsRow(getService(scope, Service.Node, Service.Service.ID), Service.Service);
  return Check !== null && addsCheck(scope, Check.Check.Node, Check.Check);
}

/** Compares the fields that both have, since a stored row's others would carry it into the next block. */
function addsRow(stored: object | undefined, given: object): boolean {
  if (stored === undefined) return true;
  const set = new Set(Object.entries(given).flatMap(([name, value]) => (sizeOf(value) > 0 ? name : [])));
  return outgrows(Object.fromEntries(Object.entries(stored).filter(([name]) => set.has(name))), given);
}

/** A change of status and maintenance mode must stay available to take an instance out of discovery. */
function addsCheck(scope: Scope, node: string, check: HealthCheck): boolean {
  const stored = getCheck(scope, node, check.CheckID);
  if (stored === undefined) return !isMaintenanceCheck(check.CheckID) || outgrows(undefined, check);
  return addsRow(stored, stored.Status === check.Status ? check : { ...check, Output: "" });
}
