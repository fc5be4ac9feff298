// SPDX-License-Identifier: MPL-2.0
// Derived from Consul, Copyright HashiCorp, Inc. See NOTICE and https://mozilla.org/MPL/2.0/.

/** Node, service and check operations of transactions. Source: Consul's state/txn.go. */
import * as codes from "../../domain/errors/codes.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { Infer } from "../../wire/schema/codec.ts";
import type { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import type { TxnCheckOp, TxnNodeOp, TxnServiceOp, TxnResult } from "../../wire/txn/structs.ts";
import { deleteNode, ensureNode } from "../catalog/nodes.ts";
import { deleteCheck, ensureCheck, checkKeyProblem } from "../catalog/checks.ts";
import { hasLegacyRules } from "../cluster/legacy-rules.ts";
import { Refusal } from "../store/refusal.ts";
import { uuidPartProblem } from "../store/uuid-index.ts";
import { txnResult } from "./result.ts";
import { deleteService, ensureService } from "../catalog/services.ts";
import { getCheck, getNode, getNodeById, getService } from "../catalog/tables.ts";
import type { Scope } from "../store/scope.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";

type Outcome = readonly TxnResult[] | Refusal;

/** Runs one operation on a node. */
export function* txnNode(
  scope: Scope,
  index: number,
  { Verb, Node }: Infer<typeof TxnNodeOp>,
): SlicedWork<Outcome> {
  const name = quoteGo(Node.Node);
  switch (Verb) {
    case "get": {
      const found = findNode(scope, Node);
      if (found instanceof Refusal) return found;
      return found === undefined ? new Refusal(`node ${name} doesn't exist`) : [txnResult({ Node: found })];
    }

    case "cas":
      if (casHolds(getNode(scope, Node.Node), Node.ModifyIndex)) {
        return afterCas(scope, yield* setNode(scope, index, Node), () => storedNode(scope, Node));
      }
      return new Refusal(`failed to set node ${name}, ${codes.staleIndex.text}`);
    case "set":
      return yield* setNode(scope, index, Node);

    case "delete-cas":
      if (getNode(scope, Node.Node)?.ModifyIndex !== Node.ModifyIndex) {
        return new Refusal(`failed to delete node ${name}, ${codes.staleIndex.text}`);
      }
      yield* deleteNode(scope, index, Node.Node);
      return [];
    case "delete":
      yield* deleteNode(scope, index, Node.Node);
      return [];

    default:
      return new Refusal(`unknown Node verb ${quoteGo(Verb)}`);
  }
}

/** Runs one operation on a service. */
export function* txnService(
  scope: Scope,
  index: number,
  op: Infer<typeof TxnServiceOp>,
): SlicedWork<Outcome> {
  const { Verb, Node: node, Service } = op;
  const subject = `service ${quoteGo(Service.ID)} on node ${quoteGo(node)}`;
  const found = getService(scope, node, Service.ID);

  switch (Verb) {
    case "get":
      return found === undefined ? new Refusal(`${subject} doesn't exist`) : [txnResult({ Service: found })];

    case "cas":
      if (casHolds(found, Service.ModifyIndex)) return setService(scope, index, op);
      return new Refusal(`failed to set ${subject}, ${codes.staleIndex.text}`);
    case "set":
      return setService(scope, index, op);

    case "delete-cas":
      if (found?.ModifyIndex !== Service.ModifyIndex) {
        return new Refusal(`failed to delete ${subject}, ${codes.staleIndex.text}`);
      }
      yield* deleteService(scope, index, node, Service.ID);
      return [];
    case "delete":
      yield* deleteService(scope, index, node, Service.ID);
      return [];

    default:
      return new Refusal(`unknown Service verb ${quoteGo(Verb)}`);
  }
}

/** Runs one operation on a check. */
export function* txnCheck(scope: Scope, index: number, op: Infer<typeof TxnCheckOp>): SlicedWork<Outcome> {
  const { Verb, Check } = op;
  const subject = `check ${quoteGo(Check.CheckID)} on node ${quoteGo(Check.Node)}`;
  const unindexed = checkKeyProblem(scope, Check);
  if (unindexed !== undefined) return new Refusal(unindexed);

  const found = getCheck(scope, Check.Node, Check.CheckID);
  switch (Verb) {
    case "get":
      return found === undefined ? new Refusal(`${subject} doesn't exist`) : [txnResult({ Check: found })];

    case "cas":
      if (casHolds(found, Check.ModifyIndex)) {
        return afterCas(scope, yield* setCheck(scope, index, op), () => storedCheck(scope, Check));
      }
      return new Refusal(`failed to set ${subject}, ${codes.staleIndex.text}`);
    case "set":
      return yield* setCheck(scope, index, op);

    case "delete-cas":
      if (found?.ModifyIndex !== Check.ModifyIndex) {
        return new Refusal(`failed to delete ${subject}, ${codes.staleIndex.text}`);
      }
      yield* deleteCheck(scope, index, Check.Node, Check.CheckID);
      return [];
    case "delete":
      yield* deleteCheck(scope, index, Check.Node, Check.CheckID);
      return [];

    default:
      return new Refusal(`unknown Check verb ${quoteGo(Verb)}`);
  }
}

/**
 * Drops the error of a write whose index matched, as Consul 1.16 does for nodes and checks: the transaction goes on
 * with the stored row. Our leaders add an operation that fails in this case (`src/server/exact-writes.ts`).
 */
function afterCas(scope: Scope, written: Outcome, stored: () => Outcome): Outcome {
  return written instanceof Refusal && !hasLegacyRules(scope) ? stored() : written;
}

/** 0 means that the row must not exist yet. */
function casHolds(existing: { readonly ModifyIndex: number } | undefined, expected: number): boolean {
  return (existing?.ModifyIndex ?? 0) === expected;
}

/** By id where one is given, by name otherwise. */
function findNode(scope: Scope, wanted: Node): Node | Refusal | undefined {
  if (wanted.ID === "") return getNode(scope, wanted.Node);
  const problem = uuidPartProblem(wanted.ID);
  if (problem !== undefined) return new Refusal(`node lookup by ID failed: ${problem}`);
  return getNodeById(scope, wanted.ID);
}

function* setNode(scope: Scope, index: number, node: Node): SlicedWork<Outcome> {
  return (yield* ensureNode(scope, index, node)) ?? storedNode(scope, node);
}

function storedNode(scope: Scope, node: Node): Outcome {
  const stored = findNode(scope, node);
  if (stored instanceof Refusal) return stored;
  return stored === undefined ? [] : [txnResult({ Node: stored })];
}

function setService(scope: Scope, index: number, op: Infer<typeof TxnServiceOp>): Outcome {
  const refusal = ensureService(scope, index, op.Node, op.Service);
  if (refusal !== undefined) return refusal;
  const stored = getService(scope, op.Node, op.Service.ID);
  return stored === undefined ? [] : [txnResult({ Service: stored })];
}

function* setCheck(scope: Scope, index: number, { Check }: Infer<typeof TxnCheckOp>): SlicedWork<Outcome> {
  return (yield* ensureCheck(scope, index, Check)) ?? storedCheck(scope, Check);
}

function storedCheck(scope: Scope, check: HealthCheck): Outcome {
  const stored = getCheck(scope, check.Node, check.CheckID);
  return stored === undefined ? [] : [txnResult({ Check: stored })];
}
