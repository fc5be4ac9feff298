/** Reads the minimum healthy share of a service from the state store. */
import { extinctionIndex, indexOfService, catalogTopics } from "../../state/catalog/tables.ts";
import { foldName } from "../../state/store/fold-name.ts";
import { floorIndex, floorPercent, proxiesMaintenance } from "../../state/catalog/health-floors.ts";
import { checkServiceNodes } from "../../state/catalog/health.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { instanceId, type FloorRule } from "../../wire/summaries/healthy.ts";
import type { Scope } from "../../state/store/scope.ts";
import { lowerName } from "../../domain/lower-name.ts";

type Instances = readonly CheckServiceNode[];

/** Returns the rule for local instances of `service`, or for its proxies; `undefined` if it has no share. */
export function floorRuleOf(
  scope: Scope,
  { service, instances }: { readonly service: string; readonly instances: Instances },
): FloorRule | undefined {
  const MinHealthyPercent = floorPercent(scope, service);
  if (MinHealthyPercent === 0) return undefined;
  const Service = foldName(service);
  // A proxy depends on the maintenance of the instance behind it.
  const covered = scope.coveredBy(catalogTopics.healthOf(service));
  const drained = instances.filter((one) => proxiesMaintenance(covered, one)).map(instanceId);
  return { Service, MinHealthyPercent, drained };
}

/** Returns the index of the inputs of `floorRuleOf`. */
export function floorRuleIndex(scope: Scope, service: string): number {
  const index = floorIndex(scope, service);
  return index === 0
    ? 0
    : Math.max(index, scope.maxIndex(indexOfService(service)) || scope.maxIndex(extinctionIndex));
}

/** Returns all instances of a service with its rule; `undefined` if it has no share. */
export function flooredService(
  scope: Scope,
  service: string,
): { readonly instances: Instances; readonly rule: FloorRule } | undefined {
  if (floorPercent(scope, service) === 0) return undefined;
  return scope.cached("floor", lowerName(service), (recording, service) => {
    const instances = checkServiceNodes(recording, { service, connect: false, tags: undefined });
    const rule = floorRuleOf(recording, { service, instances });
    return rule && { instances, rule };
  });
}
