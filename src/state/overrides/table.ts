/** The table of drains and weight overrides. See docs/internals/registry.md. */
import { destinationOf, findEffective } from "../../domain/overrides/effective.ts";
import { features } from "../../wire/gossip/features.ts";
import { StoredOverride, type OverrideTarget, type StoredSetting } from "../../wire/overrides/structs.ts";
import type { EffectiveService, NodeService, RegisteredService } from "../../wire/definitions/service.ts";
import type { Scope } from "../store/scope.ts";
import { Table, keySeparator } from "../store/table.ts";
import { LastIndex } from "../store/last-index.ts";
import { foldName } from "../store/fold-name.ts";
import { getService, ownerKey } from "../catalog/tables.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";

/** Last index of the records of whole nodes, which the default namespace stores and every namespace lists. */
export const nodeOverridesIndex = new LastIndex("node-overrides", "partition");

export type AbsentGroup = "absentInstances" | "absentNodes";

export const overrides = new Table<StoredOverride, "byService" | "byDue" | AbsentGroup>({
  name: "overrides",
  level: "scope",
  key: overrideKey,
  hasOwners: true,
  groups: {
    // The records of nodes have the name "".
    byService: (row) => (hasSettings(row) ? foldName(row.ServiceName) : undefined),
    byDue: (row) => (dueMsOf(row) === Infinity ? undefined : sortable(dueMsOf(row))),
    absentInstances: (row) => (row.ServiceID === "" ? undefined : evictionOrder(row)),
    absentNodes: (row) => (row.ServiceID === "" ? evictionOrder(row) : undefined),
  },
  onChange: (scope, { index, before, after }) => {
    if ((after ?? before)?.ServiceID === "") scope.raiseIndex(nodeOverridesIndex, index);
  },
  added: {
    level: features.overrides.level,
    recordName: "Override",
    kind: "drains and weight overrides",
    clause: "an instance or node has a drain or a weight override",
    remedy: 'End them. "proconsul services overrides" lists them.',
  },
  record: { type: 51, codec: StoredOverride, indexOf: ({ ModifyIndex }) => ModifyIndex },
});

/** The service name keeps its case, since ACL rules do: the writer of `WEB` must not leave a drain for `web`. */
export function overrideKey({ Node, ServiceID, ServiceName }: OverrideTarget): string {
  return ownerKey(Node, ServiceID) + keySeparator + ServiceName;
}

export function getOverride(scope: Scope, target: OverrideTarget): StoredOverride | undefined {
  return overrides.get(target.ServiceID === "" ? scope.partition : scope, overrideKey(target));
}

export function instanceTarget(Node: string, { ID, Service }: NodeService): OverrideTarget {
  return { Node, ServiceID: ID, ServiceName: Service };
}

export function nodeTarget(Node: string): OverrideTarget {
  return { Node, ServiceID: "", ServiceName: "" };
}

/** Returns the instance that a sidecar serves; `undefined` for any other service. */
export function proxiedTarget(Node: string, service: NodeService): OverrideTarget | undefined {
  const destination = destinationOf(service);
  return destination && { Node, ...destination };
}

/** Returns the target's instance, unless its ID now belongs to another service. */
export function targetInstance(scope: Scope, target: OverrideTarget): EffectiveService | undefined {
  const service = getService(scope, target.Node, target.ServiceID);
  return service?.Service === target.ServiceName ? service : undefined;
}

export function hasSettings({ Drain, Weight }: StoredOverride): boolean {
  return Drain !== null || Weight !== null;
}

/** Tests if any record may apply to an instance of the scope. O(1). */
export function hasOverrides(scope: Scope): boolean {
  return (
    overrides.scan(scope).size > 0 || (scope.namespace !== "" && overrides.scan(scope.partition).size > 0)
  );
}

export type Settings = Pick<StoredOverride, "Drain" | "Weight">;

const noSettings: Settings = { Drain: null, Weight: null };

/** Returns the settings in effect, including inherited ones. */
export function settingsOf(scope: Scope, node: string, service: NodeService): Settings {
  // The catalog accepts a service without name and ID, which no check can refer to.
  if (!hasOverrides(scope) || service.ID === "") return noSettings;
  const { Drain, Weight } = findEffective<StoredSetting>(node, service, (target) =>
    getOverride(scope, target),
  );
  return { Drain: Drain ?? null, Weight: Weight ?? null };
}

/** Returns an instance as its owner registered it, for a write that starts from the stored row. */
export function registeredService(scope: Scope, node: string, id: string): RegisteredService | undefined {
  // Without saved weights, the two views are the same.
  const service: NodeService | undefined = getService(scope, node, id);
  if (service === undefined || overrides.scan(scope).size === 0) return service;
  const Weights = getOverride(scope, instanceTarget(node, service))?.OwnerWeights;
  return Weights ? { ...service, Weights } : service;
}

/** Returns the cluster time at which the leader must next propose `expire`. */
export function nextOverrideDueMs(scope: Scope): number | undefined {
  const [first] = overrides.scanIndex(scope, "byDue").values();
  return first && dueMsOf(first);
}

export function dueMsOf({ Drain, Weight, IsAbsent, RetainedUntil }: StoredOverride): number {
  return Math.min(endMsOf(Drain), endMsOf(Weight), IsAbsent ? RetainedUntil : Infinity);
}

export function endMsOf(setting: StoredSetting | null): number {
  return setting?.ExpiresAt || Infinity;
}

/** Moves all ends with a step of the cluster time. */
export function* stepOverrides(scope: Scope, index: number, byMs: number): SlicedWork<void> {
  const move = (timeMs: number): number => (timeMs === 0 ? 0 : Math.max(1, timeMs + byMs));
  const moveEnd = (one: StoredSetting | null): StoredSetting | null =>
    one && { ...one, ExpiresAt: move(one.ExpiresAt) };
  for (const row of overrides.scanIndex(scope, "byDue").walk("")) {
    const ends = {
      Drain: moveEnd(row.Drain),
      Weight: moveEnd(row.Weight),
      RetainedUntil: move(row.RetainedUntil),
    };
    overrides.put(scope, index, { ...row, ...ends, ModifyIndex: index });
    yield;
  }
}

/** A record without a time has only just become absent. */
function evictionOrder({ IsAbsent, RetainedUntil }: StoredOverride): string | undefined {
  return IsAbsent ? sortable(RetainedUntil || Number.MAX_SAFE_INTEGER) : undefined;
}

function sortable(timeMs: number): string {
  return String(timeMs).padStart(16, "0");
}
