/** Reads the minimum healthy share of a service from the state store. */
import { extinctionIndex, indexOfService } from "../../state/catalog/tables.ts";
import { foldName } from "../../state/store/fold-name.ts";
import { floorIndex, floorPercent } from "../../state/catalog/health-floors.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import type { FloorRule } from "../../wire/summaries/healthy.ts";
import type { Scope } from "../../state/store/scope.ts";
import { lowerName } from "../../domain/lower-name.ts";
import { must } from "../../lib/assert.ts";
import { serviceHealth } from "./service-health.ts";
import { afterWork, asSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { joinWork } from "../../lib/async/shared-work.ts";

interface Floored {
  readonly instances: readonly CheckServiceNode[];
  readonly rule: FloorRule;
}

/** Returns the index of the inputs of a service's `FloorRule`. */
export function floorRuleIndex(scope: Scope, service: string): number {
  const index = floorIndex(scope, service);
  return index === 0
    ? 0
    : Math.max(index, scope.maxIndex(indexOfService(service)) || scope.maxIndex(extinctionIndex));
}

/** Returns all instances of a service with its rule; `undefined` if it has no share. */
export function flooredService(scope: Scope, name: string): SlicedWork<Floored> | undefined {
  const MinHealthyPercent = floorPercent(scope, name);
  if (MinHealthyPercent === 0) return undefined;
  const health = serviceHealth(scope, {
    service: lowerName(name),
    connect: false,
    tags: undefined,
    meta: null,
  });
  if (health === undefined) {
    return asSliced<Floored>({
      instances: [],
      rule: { Service: foldName(name), MinHealthyPercent, drained: new Set() },
    });
  }
  return asSliced(
    afterWork(joinWork(health.result), ({ nodes, rule }) => ({
      instances: nodes,
      rule: must(rule, "the service has a share"),
    })),
  );
}
