/** Lists the catalog's instances in one step. */
import type { Scope } from "../../store/scope.ts";
import { deferInstances, type Instance } from "../reads.ts";
import { completeWork } from "../../../lib/async/sliced-work.ts";

export function listInstances(scope: Scope): Instance[] {
  const deferred = deferInstances(scope);
  return deferred.join(completeWork(deferred.rows));
}
