/** The mutations that may pause, for tests that run them without a break. */
import { completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";
import * as checks from "../catalog/checks.ts";
import * as nodes from "../catalog/nodes.ts";
import * as services from "../catalog/services.ts";
import * as kv from "../kv/kv.ts";
import * as sessions from "../sessions/session.ts";
import * as txn from "../txn/txn.ts";

function atOnce<Args extends unknown[], T>(mutate: (...args: Args) => SlicedWork<T>): (...args: Args) => T {
  return (...args) => completeWork(mutate(...args));
}

export const ensureCheck = atOnce(checks.ensureCheck);
export const deleteCheck = atOnce(checks.deleteCheck);
export const ensureNode = atOnce(nodes.ensureNode);
export const deleteNode = atOnce(nodes.deleteNode);
export const register = atOnce(nodes.register);
export const deleteService = atOnce(services.deleteService);
export const kvDeleteTree = atOnce(kv.kvDeleteTree);
export const sessionDestroy = atOnce(sessions.sessionDestroy);
export const txnApply = atOnce(txn.txnApply);
export const txnRead = atOnce(txn.txnRead);
