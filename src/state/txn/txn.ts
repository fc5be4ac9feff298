/**
 * Transactions: operations applied atomically at one index.
 *
 * Every operation runs, so that the response lists all failures. Any failure rolls everything back.
 * Source: Consul's state/txn.go.
 */
import * as codes from "../../domain/errors/codes.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { TxnError, TxnOp, TxnOperations, TxnResponse, TxnResult } from "../../wire/txn/structs.ts";
import { watchRemoval } from "../catalog/misspelled-checks.ts";
import { Refusal } from "../store/refusal.ts";
import { sessionDestroy, sessionGet } from "../sessions/session.ts";
import type { StateStore } from "../store/store.ts";
import { txnCatalog } from "./catalog.ts";
import { txnKv } from "./kv.ts";
import type { Scope } from "../store/scope.ts";
import { txnKvExtended } from "./extended.ts";
import { foldNamespace } from "../../domain/namespaces.ts";
import { kvVerb } from "../../domain/kv-verbs.ts";
import {
  asSliced,
  isSliced,
  completeWork,
  forEachSliced,
  stepsPerYield,
  type MaybeSliced,
  type SlicedWork,
} from "../../lib/async/sliced-work.ts";

/** The store copies a value, so a large one counts as several steps. */
const valueBytesPerStep = 16 * 1024;

type Outcome = readonly TxnResult[] | Refusal;

/** The scope of all operations, or a function that returns the scope of each. */
export type Scopes = Scope | ((op: TxnOp) => Scope);

type Ran = Pick<TxnResponse, "Results" | "Errors">;

/** Runs Consul's operations at `index`, and rolls back if any is rejected. */
export function txnApply(scope: StateStore, index: number, ops: readonly TxnOp[]): SlicedWork<Ran> {
  return applyAtomically(scope, ops, (op) => applyOne(scope, index, op));
}

/** Like `txnApply`, with Proconsul's verbs. */
export function txnApplyExtended(scope: StateStore, index: number, ops: readonly TxnOp[]): SlicedWork<Ran> {
  return applyAtomically(scope, ops, (op) => applyExtended(scope, index, op));
}

/** Like `txnApplyExtended`, with each operation in the namespace that it names. */
export function txnApplyAcross(store: StateStore, index: number, ops: readonly TxnOp[]): SlicedWork<Ran> {
  const scopeOf = (op: TxnOp): Scope => namedScope(store, op);
  return store.atomically(
    () => applyAll(scopeOf, ops, (op) => applyExtended(scopeOf(op), index, op)),
    ({ Errors }) => Errors !== null,
  );
}

/** Returns the namespace that an operation names, or else `scope`. */
export function namedScope(scope: Scope, { Namespace }: { readonly Namespace?: string | undefined }): Scope {
  return Namespace === undefined ? scope : scope.in(foldNamespace(Namespace));
}

function selectScope(scopes: Scopes, op: TxnOp): Scope {
  return typeof scopes === "function" ? scopes(op) : scopes;
}

/** Evaluates the conditions, and starts the branch that they select in the same step. */
export function* runBranch(
  scopes: Scopes,
  { Ops, Branches }: TxnOperations,
  run: (ops: readonly TxnOp[]) => SlicedWork<Ran>,
): SlicedWork<Omit<TxnResponse, "Index">> {
  const ops = Ops ?? [];
  if (Branches === null) return { ...(yield* run(ops)), Succeeded: null };
  const Succeeded = completeWork(txnRead(scopes, ops.slice(0, Branches.Then))).Errors === null;
  const start = Succeeded ? Branches.Then : Branches.Else;
  const { Results, Errors } = yield* run(ops.slice(start, Succeeded ? Branches.Else : undefined));
  return {
    Results,
    Errors: Errors && Errors.map(({ OpIndex, What }) => ({ OpIndex: start + OpIndex, What })),
    Succeeded,
  };
}

function applyAtomically(
  scope: StateStore,
  ops: readonly TxnOp[],
  run: (op: TxnOp) => MaybeSliced<Outcome>,
): SlicedWork<Ran> {
  return scope.atomically(
    () => applyAll(scope, ops, run),
    ({ Errors }) => Errors !== null,
  );
}

function* applyAll(
  scopes: Scopes,
  ops: readonly TxnOp[],
  run: (op: TxnOp) => MaybeSliced<Outcome>,
): SlicedWork<Ran> {
  const removals: (() => boolean)[] = [];
  for (const one of ops) {
    const { Service: op } = one;
    if (op?.Verb.startsWith("delete") === true) {
      removals.push(watchRemoval(selectScope(scopes, one).peer(op.Service.PeerName), op.Node, op.Service.ID));
    }
  }
  const ran = yield* runAll(ops, run);
  const isUncommitted = ran.Errors === null && removals.some((fails) => fails());
  return isUncommitted ? { Results: null, Errors: [{ OpIndex: 0, What: codes.missingService.text }] } : ran;
}

/** Runs operations that only read; any other is refused. All see the state at the call, despite later writes. */
export function txnRead(scopes: Scopes, ops: readonly TxnOp[]): SlicedWork<Ran> {
  const outcomes = ops.map((op) => {
    if (isTxnWrite(op)) return new Refusal("cannot insert in read-only transaction");
    const outcome = applyExtended(selectScope(scopes, op), 0, op);
    // Only a tree is long, and its listing has its own view.
    return isSliced(outcome) && op.KV === null ? completeWork(outcome) : outcome;
  });
  const gathering = runAll(ops, (_, at) => outcomes[at] as MaybeSliced<Outcome>);
  return outcomes.some(isSliced) ? gathering : asSliced(completeWork(gathering));
}

export function isTxnWrite(op: TxnOp): boolean {
  if (op.KV !== null) return kvVerb(op.KV.Verb).writes;
  const other = op.Node ?? op.Service ?? op.Check;
  return other === null ? op.Session !== null : other.Verb !== "get";
}

function* runAll(
  ops: readonly TxnOp[],
  run: (op: TxnOp, at: number) => MaybeSliced<Outcome>,
): SlicedWork<Ran> {
  const results: TxnResult[] = [];
  const errors: TxnError[] = [];
  for (let OpIndex = 0; OpIndex < ops.length; OpIndex += 1) {
    const op = ops[OpIndex] as TxnOp;
    const started = run(op, OpIndex);
    const outcome = isSliced(started) ? yield* started : started;
    if (outcome instanceof Refusal) errors.push({ OpIndex, What: outcome.text });
    else if (outcome.length > stepsPerYield) yield* forEachSliced(outcome, (result) => results.push(result));
    else for (const result of outcome) results.push(result);
    for (let bytes = op.KV?.DirEnt.Value?.length ?? 0; bytes >= 0; bytes -= valueBytesPerStep) yield;
  }
  return errors.length > 0 ? { Results: null, Errors: errors } : { Results: results, Errors: null };
}

function applyExtended(scope: Scope, index: number, op: TxnOp): MaybeSliced<Outcome> {
  return op.KV === null ? applyOne(scope, index, op) : txnKvExtended(scope, index, op.KV);
}

/** Dispatches on the first field that is set, in Consul's order. */
function applyOne(scope: Scope, index: number, op: TxnOp): MaybeSliced<Outcome> {
  if (op.KV !== null) return txnKv(scope, index, op.KV);
  const catalogWork = txnCatalog(scope, index, op);
  if (catalogWork !== undefined) return catalogWork;
  if (op.Session !== null) return endSession(scope, index, op.Session);
  return new Refusal("no operation specified");
}

function* endSession(scope: Scope, index: number, op: NonNullable<TxnOp["Session"]>): SlicedWork<Outcome> {
  const failed = "failed to delete session:";
  if (op.Verb !== "delete") return new Refusal(`${failed} unknown Session verb ${quoteGo(op.Verb)}`);
  if (sessionGet(scope, op.Session.ID) === undefined) {
    return new Refusal(`${failed} failed deleting session: not found`);
  }
  yield* sessionDestroy(scope, index, op.Session.ID);
  return [];
}
