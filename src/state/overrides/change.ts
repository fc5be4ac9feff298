/** Starts and ends the drains or weight overrides of several targets at once. */
import { type SlicedWork, filterSliced, mapSliced } from "../../lib/async/sliced-work.ts";
import { millisecondNs } from "../../lib/duration.ts";
import {
  StoredOverride,
  type OverrideCommand,
  type OverrideOp,
  type OverrideTarget,
  type StoredSetting,
} from "../../wire/overrides/structs.ts";
import type { Scope } from "../store/scope.ts";
import { getNode } from "../catalog/tables.ts";
import { recordOverride } from "../activity/record.ts";
import { getOverride, targetInstance } from "./table.ts";
import { storeOverride, projectTargets } from "./projection.ts";
import { endangeredServices, type EndangeredService } from "./guard.ts";

export interface OverrideOutcome {
  /** As they are afterwards. */
  readonly changed: readonly StoredOverride[];
  /** If there are any, nothing has changed. */
  readonly endangered: readonly EndangeredService[];
}

export function startsOverride(op: string): boolean {
  return op === "drain" || op === "weight";
}

export function settingKindOf(op: OverrideOp): "Drain" | "Weight" {
  return op === "drain" || op === "undrain" ? "Drain" : "Weight";
}

/** Skips a target that has left the catalog since the leader selected it, or that has nothing to end. */
export function* changeOverrides(
  scope: Scope,
  index: number,
  command: OverrideCommand & { readonly Op: OverrideOp },
): SlicedWork<OverrideOutcome> {
  const { Op, Stamp } = command;
  const kind = settingKindOf(Op);
  const setting = startsOverride(Op) ? settingOf(command) : null;
  const targets = yield* filterSliced(command.Targets ?? [], (target) =>
    setting === null ? Boolean(getOverride(scope, target)?.[kind]) : isPresent(scope, target),
  );

  const endangered = Op === "drain" && !command.Force ? yield* endangeredServices(scope, targets) : [];
  if (endangered.length > 0) return { changed: [], endangered };

  const note = [setting?.Value, setting?.Reason].filter(Boolean).join(": ");
  const stored: StoredOverride[] = [];
  for (const target of targets) {
    const owner = target.ServiceID === "" ? scope.partition : scope;
    const before = getOverride(owner, target) ?? StoredOverride.make(target);
    stored.push(storeOverride(owner, index, { ...before, [kind]: setting }));
    recordOverride(owner, target, { Index: index, Stamp, Operation: Op, note });
    yield;
  }

  yield* projectTargets(scope, index, targets);
  const changed = yield* mapSliced(
    stored,
    (row) => getOverride(scope, row) ?? { ...row, OwnerWeights: null },
  );
  return { changed, endangered };
}

function isPresent(scope: Scope, target: OverrideTarget): boolean {
  return (
    (target.ServiceID === "" ? getNode(scope, target.Node) : targetInstance(scope, target)) !== undefined
  );
}

function settingOf({
  Op,
  Weight,
  Reason,
  Duration,
  Stamp: { Time, AccessorID },
}: OverrideCommand): StoredSetting {
  const ExpiresAt = Duration === 0 ? 0 : Time + Math.ceil(Duration / millisecondNs);
  return { Value: Op === "weight" ? Weight : 0, Reason, Time, ExpiresAt, AccessorID };
}
