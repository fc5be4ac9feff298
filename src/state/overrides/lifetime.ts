/** Follows the arrival and departure of targets, and ends records by time and by number. */
import { overrideLimits } from "../../domain/overrides/limits.ts";
import { assert } from "../../lib/assert.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import type { ChangeStamp } from "../../wire/kv/structs.ts";
import type { StoredOverride, OverrideTarget } from "../../wire/overrides/structs.ts";
import type { Scope } from "../store/scope.ts";
import { recordOverride } from "../activity/record.ts";
import {
  overrides,
  getOverride,
  nodeTarget,
  hasOverrides,
  hasSettings,
  dueMsOf,
  endMsOf,
  type AbsentGroup,
} from "./table.ts";
import { storeOverride, projectTargets } from "./projection.ts";

/** Records that one `expire` command handles. */
const expiryBatchMax = 256;

/** Keeps the record of a deregistered instance or node. Without a stamp, the next `expire` sets its end. */
export function markAbsent(scope: Scope, index: number, target: OverrideTarget): void {
  const record = hasOverrides(scope) ? getOverride(scope, target) : undefined;
  if (record === undefined) return;
  const { stamp } = scope;
  const RetainedUntil = stamp?.Time ? stamp.Time + overrideLimits.absentMs : 0;
  storeOverride(scope, index, { ...record, OwnerWeights: null, IsAbsent: true, RetainedUntil });
  const group = target.ServiceID === "" ? "absentNodes" : "absentInstances";
  if (overrides.scanIndex(scope, group).size > overrideLimits.absentRecords) {
    scope.defer(evictOldest(scope, { index, Time: stamp?.Time ?? 0 }, group));
  }
}

export function markNodePresent(scope: Scope, index: number, Node: string): void {
  const record = hasOverrides(scope) ? getOverride(scope, nodeTarget(Node)) : undefined;
  if (record !== undefined) {
    storeOverride(scope.partition, index, { ...record, Node, IsAbsent: false, RetainedUntil: 0 });
  }
}

interface Moment extends Pick<ChangeStamp, "Time"> {
  readonly index: number;
}

function* evictOldest(scope: Scope, moment: Moment, group: AbsentGroup): SlicedWork<void> {
  const evicted: StoredOverride[] = [];
  for (const record of overrides.scanIndex(scope, group).walk("")) {
    if (overrides.scanIndex(scope, group).size <= overrideLimits.absentRecords) break;
    assert(record.IsAbsent, "only absent records are evicted (OV10)");
    endSettings(scope, record, { ...moment, throughMs: Infinity, note: "evicted" });
    evicted.push(record);
    yield;
  }
  yield* projectTargets(scope, moment.index, evicted);
  yield;
}

export function* expireOverrides(scope: Scope, moment: Moment): SlicedWork<void> {
  const due: StoredOverride[] = [];
  for (const record of overrides.scanIndex(scope, "byDue").walk("")) {
    if (dueMsOf(record) > moment.Time || due.length === expiryBatchMax) break;
    const RetainedUntil = record.IsAbsent ? record.RetainedUntil || moment.Time + overrideLimits.absentMs : 0;
    const throughMs = record.IsAbsent && RetainedUntil <= moment.Time ? Infinity : moment.Time;
    endSettings(scope, { ...record, RetainedUntil }, { ...moment, throughMs, note: "expired" });
    due.push(record);
    yield;
  }
  yield* projectTargets(scope, moment.index, due);
}

/** Stores a record without the settings that end by `throughMs`. */
function endSettings(
  scope: Scope,
  record: StoredOverride,
  { index, Time, throughMs, note }: Moment & { readonly throughMs: number; readonly note: string },
): void {
  const after = { ...record };
  for (const [kind, Operation] of [
    ["Drain", "undrain"],
    ["Weight", "unweight"],
  ] as const) {
    if (record[kind] === null || endMsOf(record[kind]) > throughMs) continue;
    after[kind] = null;
    recordOverride(scope, record, {
      Index: index,
      Stamp: { Time, AccessorID: "", Cause: "" },
      Operation,
      note,
    });
  }
  // The leader would otherwise propose `expire` in a loop.
  assert(!hasSettings(after) || dueMsOf(after) > throughMs, "no setting outlasts its end (OV9)");
  storeOverride(scope, index, after);
}
