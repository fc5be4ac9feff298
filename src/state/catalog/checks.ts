/** Health check mutations. Source: Consul's ensureCheckTxn and deleteCheckTxn. */
import * as codes from "../../domain/errors/codes.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import { tenantsOf } from "../namespaces/node-tenants.ts";
import {
  getCheck,
  getNode,
  getService,
  missingCheckIdText,
  checks,
  rowKey,
  scopeOfCheck,
  getOwnCheck,
  servicesIndex,
} from "./tables.ts";
import { hasLegacyRules } from "../cluster/legacy-rules.ts";
import { isSameCheck } from "./same-rows.ts";
import { invalidateCheckSessions } from "../sessions/session.ts";
import { eraseRecordedOutputs, healthHistoryLog, putCheck, type CheckOwner } from "./health-history.ts";
import { namespaceScopes } from "../namespaces/table.ts";
import type { Scope } from "../store/scope.ts";
import { Refusal } from "../store/refusal.ts";
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { isDrainCheck } from "../../domain/overrides/drain-check.ts";
import { drainedBy, projectDrain, drainCheckText } from "../overrides/projection.ts";
import { foldName } from "../store/fold-name.ts";

/**
 * Upserts a check. An identical write is a no-op, except that a critical check always invalidates its sessions. Refuses
 * it if the node or the check's service does not exist.
 */
export function* ensureCheck(
  addressed: Scope,
  index: number,
  check: HealthCheck,
): SlicedWork<Refusal | undefined> {
  const scope = scopeOfCheck(addressed, check);
  const problem = checkKeyProblem(scope, check);
  if (problem !== undefined) return new Refusal(problem);
  if (getNode(scope, check.Node) === undefined) return new Refusal(codes.missingNode.text);
  const service = check.ServiceID === "" ? undefined : getService(scope, check.Node, check.ServiceID);
  if (check.ServiceID !== "" && service === undefined) return new Refusal(codes.missingService.text);

  const existing = getOwnCheck(scope, check.Node, check.CheckID);
  const drained = drainedBy(scope, existing);
  if (existing !== undefined && drained !== undefined) {
    if (isDrainCheck(check)) return new Refusal(drainCheckText(check));
    // Another check needs this ID, so the drain takes the next one.
    checks.delete(scope, index, rowKey(existing.Node, existing.CheckID));
    const refusal = yield* ensureCheck(scope, index, check);
    projectDrain(scope, index, drained);
    return refusal;
  }

  const Status = check.Status === "" ? "critical" : check.Status;
  const row: HealthCheck = {
    ...scope.own(check),
    Status,
    LastTransition: transitionTime(existing, check, Status),
    ServiceName: service?.Service ?? check.ServiceName,
    ServiceTags: service === undefined ? check.ServiceTags : service.Tags,
    CreateIndex: existing?.CreateIndex ?? index,
    ModifyIndex: index,
  };

  if (row.Status === "critical") yield* invalidateSessions(scope, index, row);
  if (existing !== undefined && isSameCheck(scope, existing, row)) return undefined;
  if (existing !== undefined && existing.CheckID !== row.CheckID) {
    checks.delete(scope, index, rowKey(existing.Node, existing.CheckID));
  }
  putCheck(scope, index, row);
  return undefined;
}

/** The leader timestamps every registration; the time is used only if the status changes. */
function transitionTime(
  existing: HealthCheck | undefined,
  check: HealthCheck,
  status: string,
): HealthCheck["LastTransition"] {
  return existing?.Status === status ? existing.LastTransition : check.LastTransition;
}

/** Refuses a check without a node or an id: Consul cannot index it, and panics on a snapshot that holds one. */
export function checkKeyProblem(scope: Scope, { Node, CheckID }: HealthCheck): string | undefined {
  if ((Node !== "" && CheckID !== "") || hasLegacyRules(scope)) return undefined;
  return `failed health check lookup: ${missingCheckIdText}`;
}

/** Removes a check, if present, and invalidates the sessions that depend on it. The check of a drain stays. */
// oxlint-disable-next-line max-params -- store and index lead every change; node and id together name the row.
export function* deleteCheck(
  addressed: Scope,
  index: number,
  node: string,
  checkId: string,
): SlicedWork<void> {
  const existing = getCheck(addressed, node, checkId);
  if (existing === undefined || drainedBy(addressed, existing) !== undefined) return;
  const scope = scopeOfCheck(addressed, existing);
  // Consul also raises the services index when a node-level check is removed.
  if (existing.ServiceID === "") scope.raiseIndex(servicesIndex, index);
  checks.delete(scope, index, rowKey(existing.Node, existing.CheckID));
  yield* invalidateSessions(scope, index, existing);
}

/** Like `deleteCheck`, and erases the check's outputs from the health history. */
// oxlint-disable-next-line max-params -- store and index lead every change; node and id together name the row.
export function* deregisterCheck(
  scope: Scope,
  index: number,
  node: string,
  checkId: string,
): SlicedWork<void> {
  const existing = getCheck(scope, node, checkId);
  if (existing !== undefined) yield* eraseOutputs(scope, index, [node, existing.ServiceID, checkId]);
  yield* deleteCheck(scope, index, node, checkId);
}

/** Erases the recorded outputs of a node's checks, an instance's checks or one check, even if they are gone. */
export function* eraseOutputs(scope: Scope, index: number, owner: CheckOwner): SlicedWork<void> {
  // A namespace that once had an instance on a node has copies of the node's own transitions.
  const [, serviceId = ""] = owner;
  for (const holder of serviceId === "" ? namespaceScopes(scope) : [scope]) {
    yield* eraseRecordedOutputs(holder, index, owner);
    yield;
  }
}

/** Tests if `eraseOutputs` would find any of a node. */
export function hasOutputs(scope: Scope, node: string): boolean {
  return namespaceScopes(scope).some((holder) => healthHistoryLog.read(holder).hasErasable([node]));
}

/** Returns the time of each node's newest erasable output, by folded name. */
export function* lastOutputTimes(scope: Scope): SlicedWork<ReadonlyMap<string, number>> {
  const times = new Map<string, number>();
  for (const holder of namespaceScopes(scope)) {
    yield* forEachSliced(healthHistoryLog.read(holder).erasable(), ({ Node, Time }) => {
      const name = foldName(Node);
      times.set(name, Math.max(Time, times.get(name) ?? 0));
    });
  }
  return times;
}

/** Sessions of every namespace may depend on a node's own check. */
function* invalidateSessions(
  scope: Scope,
  index: number,
  { Node, CheckID, ServiceID }: HealthCheck,
): SlicedWork<void> {
  yield* invalidateCheckSessions(scope, index, Node, CheckID);
  if (ServiceID === "") {
    for (const tenant of tenantsOf(scope, Node)) yield* invalidateCheckSessions(tenant, index, Node, CheckID);
  }
  yield;
}
