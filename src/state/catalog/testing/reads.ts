/** The reads that may pause, for tests that run them without a break. */
import { completeWork } from "../../../lib/async/sliced-work.ts";
import type { Scope } from "../../store/scope.ts";
import { type MetaFilters, collectNodes } from "../reads.ts";
import type { Node, CheckServiceNode } from "../../../wire/structs/catalog.ts";
import { type InstanceQuery, lookUpService } from "../service-rows.ts";
import { joinHealth } from "../health.ts";

export function listNodes(scope: Scope, wanted: MetaFilters): Node[] {
  return completeWork(collectNodes(scope, wanted));
}

export function checkServiceNodes(scope: Scope, query: InstanceQuery): CheckServiceNode[] {
  return completeWork(joinHealth(lookUpService(scope, { ...query, health: true })));
}
