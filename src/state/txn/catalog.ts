/**
 * Catalog operations of a transaction. Nodes, services and checks have the same verbs, so one routine runs them all.
 *
 * Source of the rules and messages: Consul 1.16.
 */
import * as codes from "../../domain/errors/codes.ts";
import { asSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { TxnOp, TxnResult } from "../../wire/txn/structs.ts";
import { checkKeyProblem, deregisterCheck, ensureCheck } from "../catalog/checks.ts";
import { deleteNodeAndEraseOutputs, ensureNode } from "../catalog/nodes.ts";
import { deregisterService, ensureService } from "../catalog/services.ts";
import { getCheck, getNode, getNodeById, getService } from "../catalog/tables.ts";
import { hasLegacyRules } from "../cluster/legacy-rules.ts";
import { Refusal } from "../store/refusal.ts";
import type { Scope } from "../store/scope.ts";
import { uuidPartProblem } from "../store/uuid-index.ts";
import { txnResult } from "./result.ts";

type Kind = "Node" | "Service" | "Check";
type Outcome = readonly TxnResult[] | Refusal;
type Row = NonNullable<TxnResult[Kind]>;

/** An operation, bound to the row that it addresses. */
interface RowOperation {
  readonly kind: Kind;
  readonly verb: string;
  readonly givenIndex: number;
  /** Refuses the operation, whatever its verb. */
  readonly problem?: string | undefined;
  /** Names the row in messages. */
  subject(): string;
  stored(): Row | undefined;
  /** Finds the row of the result, if that can differ from `stored`. */
  reported?(): Row | Refusal | undefined;
  write(): SlicedWork<Refusal | undefined>;
  remove(): SlicedWork<void>;
  /**
   * True if a `cas` succeeds although its write is refused, as it does on the Consul servers of a mixed cluster. Our
   * leaders add an operation that fails in this case (`src/server/exact-writes.ts`).
   */
  casIgnoresRefusal(): boolean;
}

/** Runs the first catalog operation that `op` has; `undefined` if it has none. */
export function txnCatalog(scope: Scope, index: number, op: TxnOp): SlicedWork<Outcome> | undefined {
  if (op.Node !== null) return run(bindNode(scope, index, op.Node));
  if (op.Service !== null) return run(bindService(scope, index, op.Service));
  return op.Check === null ? undefined : run(bindCheck(scope, index, op.Check));
}

function* run(op: RowOperation): SlicedWork<Outcome> {
  if (op.problem !== undefined) return new Refusal(op.problem);
  const stale = (action: string): Refusal =>
    new Refusal(`failed to ${action} ${op.subject()}, ${codes.staleIndex.text}`);

  switch (op.verb) {
    case "get":
      return report(op) ?? new Refusal(`${op.subject()} doesn't exist`);
    case "set":
      return (yield* op.write()) ?? report(op) ?? [];
    case "cas": {
      if ((op.stored()?.ModifyIndex ?? 0) !== op.givenIndex) return stale("set");
      const refusal = yield* op.write();
      return refusal === undefined || op.casIgnoresRefusal() ? (report(op) ?? []) : refusal;
    }
    case "delete":
    case "delete-cas":
      if (op.verb === "delete-cas" && op.stored()?.ModifyIndex !== op.givenIndex) return stale("delete");
      yield* op.remove();
      return [];
    default:
      return new Refusal(`unknown ${op.kind} verb ${quoteGo(op.verb)}`);
  }
}

/** Returns `undefined` if the row is absent. */
function report(op: RowOperation): Outcome | undefined {
  const row = op.reported ? op.reported() : op.stored();
  return row === undefined || row instanceof Refusal ? row : [txnResult({ [op.kind]: row })];
}

type Binder<K extends Kind> = (scope: Scope, index: number, op: NonNullable<TxnOp[K]>) => RowOperation;

/** Conditions and removals go by name. Only the result goes by ID, if there is one. */
const bindNode: Binder<"Node"> = (outer, index, { Verb, Node: node }) => {
  const scope = outer.peer(node.PeerName);
  return {
    kind: "Node",
    verb: Verb,
    givenIndex: node.ModifyIndex,
    subject: () => `node ${quoteGo(node.Node)}`,
    stored: () => getNode(scope, node.Node),
    reported: () => {
      if (node.ID === "") return getNode(scope, node.Node);
      const problem = uuidPartProblem(node.ID);
      if (problem !== undefined) return new Refusal(`node lookup by ID failed: ${problem}`);
      return getNodeById(scope, node.ID);
    },
    write: () => ensureNode(scope, index, node),
    remove: () => deleteNodeAndEraseOutputs(scope, index, node.Node),
    casIgnoresRefusal: () => !hasLegacyRules(scope),
  };
};

const bindService: Binder<"Service"> = (outer, index, { Verb, Node: node, Service: service }) => {
  const scope = outer.peer(service.PeerName);
  return {
    kind: "Service",
    verb: Verb,
    givenIndex: service.ModifyIndex,
    subject: () => `service ${quoteGo(service.ID)} on node ${quoteGo(node)}`,
    stored: () => getService(scope, node, service.ID),
    write: () => asSliced(ensureService(scope, index, node, service)),
    *remove() {
      // Nothing has authorized the caller for the outputs of an absent instance.
      if (getService(scope, node, service.ID) === undefined) return;
      yield* deregisterService(scope, index, node, service.ID);
    },
    casIgnoresRefusal: () => false,
  };
};

const bindCheck: Binder<"Check"> = (outer, index, { Verb, Check: check }) => {
  const scope = outer.peer(check.PeerName);
  return {
    kind: "Check",
    verb: Verb,
    givenIndex: check.ModifyIndex,
    problem: checkKeyProblem(scope, check),
    subject: () => `check ${quoteGo(check.CheckID)} on node ${quoteGo(check.Node)}`,
    stored: () => getCheck(scope, check.Node, check.CheckID),
    write: () => ensureCheck(scope, index, check),
    remove: () => deregisterCheck(scope, index, check.Node, check.CheckID),
    casIgnoresRefusal: () => !hasLegacyRules(scope),
  };
};
