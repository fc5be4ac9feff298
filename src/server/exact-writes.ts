/**
 * Works around FSM quirks so that catalog writes take effect as requested.
 *
 * Our FSM must match Consul's, so both share three bugs: a write that changes only uncompared fields is dropped
 * (`src/state/catalog/same-rows.ts`), a `cas` of a node or check swallows its error (`src/state/txn/catalog.ts`), and
 * some checks block the removal of their service (`src/state/catalog/misspelled-checks.ts`). The leader adds
 * compensating operations.
 */
import { deregisterCommand } from "../fsm/catalog/catalog-commands.ts";
import { propose } from "../fsm/propose.ts";
import { isSameValue } from "../lib/collections/same-value.ts";
import { getCheck, getNode } from "../state/catalog/tables.ts";
import { misspelledChecks } from "../state/catalog/misspelled-checks.ts";
import { nodeOf } from "../state/catalog/nodes.ts";
import { isSameNode, uncompared } from "../state/catalog/same-rows.ts";
import type { DeregisterRequest, RegisterRequest } from "../wire/structs/catalog.ts";
import {
  TxnOp,
  type TxnError,
  type TxnResponse,
  type TxnResult,
  type TxnOperations,
} from "../wire/txn/structs.ts";
import { hasRegisteredFields } from "../state/catalog/services.ts";
import type { ServerContext } from "./context.ts";
import type { Scope } from "../state/store/scope.ts";
import { Refusal } from "../state/store/refusal.ts";
import type { Stamped } from "../wire/structs/activity/records.ts";
import { namedScope } from "../state/txn/txn.ts";
import { catalogTxn, catalogTxnCommand } from "../fsm/txn/commands.ts";
import { registeredService } from "../state/overrides/table.ts";

interface Leader {
  readonly server: Pick<ServerContext, "consensus">;
  readonly scope: Scope;
}

/** Proposes a transaction with the compensating operations, and maps results and errors back to the given ones. */
export async function withExactWrites<Txn extends TxnOperations>(
  scope: Scope,
  request: Txn,
  log: (request: Txn) => Promise<TxnResponse>,
): Promise<TxnResponse> {
  const given = request.Ops ?? [];
  if (given.every(({ KV }) => KV !== null)) return log(request);
  const steps = given.map((op) => stepsOf(namedScope(scope, op), op));
  const origins = steps.flatMap((ops, at) => ops.map(() => at));
  const { Then = 0, Else = steps.length } = request.Branches ?? {};
  const Branches = request.Branches && { Then, Else: steps.slice(0, Else).flat().length };
  const response = await log({ ...request, Ops: steps.flat(), Branches });
  const { Results, Errors, Succeeded } = response;
  const taken = Succeeded === false ? steps.slice(Else) : steps.slice(Then, Else);
  if (Errors === null) return { ...response, Results: Results && resultsOfLastSteps(Results, taken) };
  const first = new Map<number, TxnError>();
  for (const { OpIndex: at, What } of Errors) {
    const OpIndex = origins[at] ?? at;
    if (!first.has(OpIndex)) first.set(OpIndex, { OpIndex, What });
  }
  return { ...response, Errors: [...first.values()] };
}

/**
 * Drops the results of added steps. Every catalog operation except a deletion has exactly one result, in order,
 * interleaved with KV results.
 */
function resultsOfLastSteps(
  results: readonly TxnResult[],
  steps: readonly (readonly TxnOp[])[],
): readonly TxnResult[] {
  const keepsResult = steps
    .flatMap((ops) => ops.filter(hasRowResult).map((_, at) => at === ops.length - 1))
    .values();
  return results.filter(({ KV }) => KV !== null || keepsResult.next().value !== false);
}

function hasRowResult({ KV, Node, Service, Check }: TxnOp): boolean {
  const verb = KV === null ? (Node ?? Service ?? Check)?.Verb : undefined;
  return verb === "get" || verb === "set" || verb === "cas";
}

/** Proposes a deregistration, after removing the checks that would block it. Rejects if a proposal fails. */
export async function proposeDeregistration(
  { scope, server: { consensus } }: Leader,
  request: Stamped<DeregisterRequest>,
): Promise<Refusal | undefined> {
  const blocking = request.ServiceID === "" ? [] : misspelledChecks(scope, request.Node, request.ServiceID);
  for (const { CheckID } of blocking) {
    await propose(consensus, deregisterCommand, { ...request, ServiceID: "", CheckID });
  }
  return propose(consensus, deregisterCommand, request);
}

/**
 * Stores the fields of a registration that the FSM has just ignored. A node or service that a later write of the same
 * commit has replaced keeps that one's fields. Rejects if the proposal fails.
 */
export async function storeUncompared(leader: Leader, request: RegisterRequest): Promise<void> {
  const { Node, Service: service } = request;
  const Ops = localityOps(leader.scope, request);
  const stored = service === null ? undefined : registeredService(leader.scope, Node, service.ID);
  const amendment = service && amended(stored, service, uncompared.service);
  const Service = amendment && hasRegisteredFields(leader.scope, amendment, service) && amendment;
  if (Service) Ops.push(TxnOp.make({ Service: { Verb: "cas", Node, Service } }));
  for (const check of request.Checks ?? []) {
    const Check = check && amended(getCheck(leader.scope, Node, check.CheckID), check, uncompared.check);
    if (Check) Ops.push(TxnOp.make({ Check: { Verb: "cas", Check } }));
  }
  // A stale index means that a later write has replaced the row.
  if (Ops.length === 0) return;
  await withExactWrites(leader.scope, catalogTxn(Ops), (txn) =>
    propose(leader.server.consensus, catalogTxnCommand, txn),
  );
}

/** Changes only the locality of a node. The first write alters a compared field, and the second restores it. */
function localityOps(scope: Scope, request: RegisterRequest): TxnOp[] {
  const { Node: name, Locality, SkipNodeUpdate } = request;
  if (Locality === null || SkipNodeUpdate) return [];
  const stored = getNode(scope, name);
  if (stored === undefined || isSameValue(stored.Locality, Locality)) return [];
  if (!isSameNode(scope, stored, nodeOf(request))) return [];
  return [
    TxnOp.make({ Node: { Verb: "cas", Node: { ...stored, Datacenter: `${stored.Datacenter}.` } } }),
    TxnOp.make({ Node: { Verb: "set", Node: { ...stored, Locality } } }),
  ];
}

/** Returns the stored row with the listed fields copied from `given`; `undefined` if that changes nothing. */
function amended<T extends object>(stored: T | undefined, given: T, members: Partial<T>): T | undefined {
  const names = Object.keys(members) as (keyof T)[];
  if (stored === undefined || names.every((name) => isSameValue(stored[name], given[name]))) return undefined;
  return { ...stored, ...Object.fromEntries(names.map((name) => [name, given[name]])) };
}

/** Returns the operations to log for a given one. The last one gives its result. */
function stepsOf(scope: Scope, op: TxnOp): readonly TxnOp[] {
  const { KV, Node: node, Service: service, Check: check } = op;
  const verb = KV === null ? (node ?? service ?? check)?.Verb : undefined;
  if (verb !== "set" && verb !== "cas") return [op];

  // Repeating a write changes nothing, but reports the error that `cas` swallows.
  if (node !== null) return verb === "cas" ? [op, { ...op, Node: { ...node, Verb: "set" } }] : [op];

  if (service !== null) {
    const row = service.Service;
    if (
      amended(registeredService(scope.peer(row.PeerName), service.Node, row.ID), row, uncompared.service) ===
      undefined
    ) {
      return [op];
    }
    const Service = { ...row, EnableTagOverride: !row.EnableTagOverride };
    return [
      { ...op, Service: { ...service, Service } },
      { ...op, Service: { ...service, Verb: "set" } },
    ];
  }

  if (check === null) return [op];
  const row = check.Check;
  const set = { ...op, Check: { ...check, Verb: "set" } };
  if (
    amended(getCheck(scope.peer(row.PeerName), row.Node, row.CheckID), row, uncompared.check) === undefined
  ) {
    return verb === "cas" ? [op, set] : [op];
  }
  return [{ ...op, Check: { ...check, Check: { ...row, Notes: `${row.Notes}.` } } }, set];
}
