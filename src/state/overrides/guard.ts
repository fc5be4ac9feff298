/** Finds the services that a drain would leave without a passing instance. */
import { isMaintenanceCheck } from "../../domain/well-known-names.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { OverrideTarget } from "../../wire/overrides/structs.ts";
import type { Scope } from "../store/scope.ts";
import { keySeparator } from "../store/table.ts";
import { foldName } from "../store/fold-name.ts";
import { services, checksOfService } from "../catalog/tables.ts";
import { floorPercent } from "../catalog/health-floors.ts";
import { isHealthy } from "../../wire/summaries/healthy.ts";
import { proxiedTarget } from "./table.ts";
import { instancesAt } from "./projection.ts";

export interface EndangeredService {
  readonly namespace: string;
  readonly name: string;
}

/** 3 for passing, 2 for warning, which DNS still serves, 1 if a minimum healthy share may keep it, and else 0. */
function rankOf(scope: Scope, node: string, { ID, Service }: NodeService): number {
  const all = [...checksOfService(scope, node, ""), ...checksOfService(scope, node, ID)];
  if (isHealthy(all, true)) return 3;
  if (isHealthy(all, false)) return 2;
  return Number(floorPercent(scope, Service) > 0 && !all.some(({ CheckID }) => isMaintenanceCheck(CheckID)));
}

/** Returns the services whose best status would get worse. A sidecar counts only if it is a target itself. */
export function* endangeredServices(
  scope: Scope,
  targets: readonly OverrideTarget[],
): SlicedWork<readonly EndangeredService[]> {
  const drained = new Set<NodeService>();
  const losses = new Map<string, { readonly tenant: Scope; readonly name: string; readonly rank: number }>();
  for (const target of targets) {
    for (const [tenant, service] of instancesAt(scope, target)) {
      yield;
      drained.add(service);
      if (target.ServiceID === "" && proxiedTarget(target.Node, service) !== undefined) continue;
      const key = tenant.namespace + keySeparator + foldName(service.Service);
      const rank = rankOf(tenant, target.Node, service);
      if (rank > (losses.get(key)?.rank ?? 0)) losses.set(key, { tenant, name: service.Service, rank });
    }
  }

  const endangered: EndangeredService[] = [];
  for (const { tenant, name, rank } of losses.values()) {
    let isCovered = false;
    for (const { node, row } of services.walkGroup(tenant, "byName", foldName(name))) {
      yield;
      isCovered = !drained.has(row) && rankOf(tenant, node, row) >= rank;
      if (isCovered) break;
    }
    if (!isCovered) endangered.push({ namespace: tenant.namespace, name });
  }
  return endangered;
}
