/** Derives an instance's weights and its drain's check from its registration and the records. */
import { drainCheckId, drainCheckType, isDrainCheck } from "../../domain/overrides/drain-check.ts";
import { assert } from "../../lib/assert.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import type {
  EffectiveService,
  NodeService,
  RegisteredService,
  Weights,
} from "../../wire/definitions/service.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import { StoredOverride, type OverrideTarget, type StoredSetting } from "../../wire/overrides/structs.ts";
import type { Scope } from "../store/scope.ts";
import { keySeparator } from "../store/table.ts";
import { foldName } from "../store/fold-name.ts";
import { checks, services, checksOfService, getOwnCheck, getNode, rowKey } from "../catalog/tables.ts";
import { tenantsOf } from "../namespaces/node-tenants.ts";
import { isEqualIgnoring } from "../catalog/same-rows.ts";
import {
  overrides,
  overrideKey,
  getOverride,
  instanceTarget,
  proxiedTarget,
  targetInstance,
  hasSettings,
  settingsOf,
  registeredService,
} from "./table.ts";

/** An instance and the name of its node. */
interface Instance<Service = NodeService> {
  readonly node: string;
  readonly service: Service;
}

/** Writes a record if it changes, and deletes one that holds nothing. */
export function storeOverride(scope: Scope, index: number, row: StoredOverride): StoredOverride {
  const key = overrideKey(row);
  const before = overrides.get(scope, key);
  if (before !== undefined && isEqualIgnoring({}, before, row)) return before;
  const after = { ...row, CreateIndex: before?.CreateIndex ?? index, ModifyIndex: index };
  if (hasSettings(row) || row.OwnerWeights !== null) overrides.put(scope, index, after);
  else overrides.delete(scope, index, key);
  return after;
}

/** Saves the owner's weights and marks the record present. Returns the weights for the catalog. */
export function projectWeights(
  scope: Scope,
  index: number,
  { node, service }: Instance<RegisteredService>,
): Weights | null {
  const { Weight } = settingsOf(scope, node, service);
  const target = instanceTarget(node, service);
  const record = service.ID === "" ? undefined : getOverride(scope, target);
  if (record === undefined && Weight === null) return service.Weights;
  const status = { OwnerWeights: Weight && service.Weights, IsAbsent: false, RetainedUntil: 0 };
  assert(target.ServiceID !== "", "an instance never writes the record of its node (OV2)");
  const stored = storeOverride(scope, index, { ...(record ?? StoredOverride.zero), ...target, ...status });
  assert(!stored.IsAbsent, "the record of a registered instance is not absent (OV10)");
  if (Weight === null) return service.Weights;
  assert(
    stored.OwnerWeights !== null || service.Weights === null,
    "the owner's weights are saved before an override replaces them (OV4)",
  );
  return { Passing: Weight.Value, Warning: Math.min(service.Weights?.Warning ?? 1, Weight.Value) };
}

/** Adds, updates or removes the drain's check of a stored instance. No session depends on it: it is always critical. */
export function projectDrain(scope: Scope, index: number, instance: Instance): void {
  const { node, service } = instance;
  const { Drain } = settingsOf(scope, node, service);
  const before = checksOfService(scope, node, service.ID).find(isDrainCheck);
  const kept = Drain !== null && before?.ServiceID === service.ID ? before : undefined;
  if (before !== undefined && kept === undefined) checks.delete(scope, index, rowKey(node, before.CheckID));
  if (Drain === null) return;
  const after: HealthCheck = {
    ...scope.own(drainCheckOf(instance, Drain)),
    CheckID: kept?.CheckID ?? freeCheckId(scope, instance),
    LastTransition: kept?.LastTransition ?? Drain.Time,
    CreateIndex: kept?.CreateIndex ?? index,
    ModifyIndex: index,
  };
  assert(after.ServiceID !== "", "a drain adds no node check (OV5)");
  assert(after.Status === "critical" && isDrainCheck(after), "a drain has a critical drain check (OV5)");
  assert(
    kept !== undefined || getOwnCheck(scope, node, after.CheckID) === undefined,
    "a drain replaces no other check (OV5)",
  );
  if (kept === undefined || !isEqualIgnoring({}, kept, after)) checks.put(scope, index, after);
}

function drainCheckOf({ node, service }: Instance, { Reason }: StoredSetting): HealthCheck {
  return HealthCheck.make({
    Node: node,
    Name: "Service Drain",
    Status: "critical",
    Notes: Reason || "This instance is drained. No reason was given.",
    ServiceID: service.ID,
    ServiceName: service.Service,
    ServiceTags: service.Tags,
    Type: drainCheckType,
  });
}

function freeCheckId(scope: Scope, { node, service }: Instance): string {
  const preferred = drainCheckId(service.ID);
  let id = preferred;
  for (let count = 2; getOwnCheck(scope, node, id) !== undefined; count += 1) id = `${preferred}-${count}`;
  return id;
}

/** Brings a stored instance in line with the records. */
function projectInstance(scope: Scope, index: number, stored: Instance): void {
  const node = getNode(scope, stored.node)?.Node ?? stored.node;
  const service = registeredService(scope, node, stored.service.ID) ?? stored.service;
  const Weights = projectWeights(scope, index, { node, service });
  if (!isSameValue(Weights, stored.service.Weights)) {
    services.put(scope, index, { node: foldName(node), row: { ...service, Weights, ModifyIndex: index } });
  }
  projectDrain(scope, index, { node, service });
}

/** Yields the stored instances that a target names: one, or those of a node in all namespaces. */
export function* instancesAt(
  scope: Scope,
  target: OverrideTarget,
): Iterable<readonly [Scope, EffectiveService]> {
  if (target.ServiceID !== "") {
    const service = targetInstance(scope, target);
    if (service !== undefined) yield [scope, service];
    return;
  }
  for (const tenant of [scope.partition, ...tenantsOf(scope, target.Node)]) {
    for (const { row } of services.walkOwned(tenant, foldName(target.Node))) {
      if (row.ID !== "") yield [tenant, row];
    }
  }
}

/** Updates the instances and sidecars of targets whose settings have changed. */
export function* projectTargets(
  scope: Scope,
  index: number,
  targets: readonly OverrideTarget[],
): SlicedWork<void> {
  // The proxies of one service on one node are visited once, however many instances it has there.
  const proxyGroups = new Set<string>();
  for (const target of targets) {
    for (const [tenant, service] of instancesAt(scope, target)) {
      projectInstance(tenant, index, { node: target.Node, service });
      yield;
    }
    if (target.ServiceID !== "") {
      proxyGroups.add(foldName(target.ServiceName) + keySeparator + foldName(target.Node));
    }
    yield;
  }

  for (const group of proxyGroups) {
    for (const { node, row } of services.walkGroup(scope, "byTarget", group)) {
      if (proxiedTarget(node, row) !== undefined) projectInstance(scope, index, { node, service: row });
      yield;
    }
    yield;
  }
}

/** Returns the drained instance that a stored check stands for; `undefined` for any other check. */
export function drainedBy(scope: Scope, check: HealthCheck | undefined): Instance | undefined {
  if (check === undefined || !isDrainCheck(check)) return undefined;
  const service = registeredService(scope, check.Node, check.ServiceID);
  const isDrained = service !== undefined && settingsOf(scope, check.Node, service).Drain !== null;
  return isDrained ? { node: check.Node, service } : undefined;
}

export function drainCheckText({ CheckID }: Pick<HealthCheck, "CheckID">): string {
  return `check ${JSON.stringify(CheckID)} is reserved for a drain: use "proconsul services drain" and "undrain"`;
}
