/** A point-in-time view for reads that join the catalog of any namespace with the config entries. */
import { stepsPerYield } from "../../lib/async/sliced-work.ts";
import { catalogIndexes, checks, nodes, services } from "../../state/catalog/tables.ts";
import { configEntries, legacyIntentions } from "../../state/mesh/config-entries.ts";
import { virtualIps } from "../../state/mesh/virtual-ips.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";

/** Tests if such a read should pause. Records nothing. */
export function isLargeMesh(scope: Scope): boolean {
  const unrecorded = scope.unwatched("the size changes no result");
  const count = namespaceScopes(unrecorded).reduce((sum, one) => sum + services.scan(one).size, 0);
  return count + configEntries.scan(unrecorded).size >= stepsPerYield;
}

/** Depends on all these tables, so the reader must keep its index while its result is the same. */
export function frozenMesh(scope: Scope): Scope {
  for (const one of namespaceScopes(scope)) {
    for (const { topic } of [nodes, services, checks]) one.dependOn(topic);
    one.maxIndex(...catalogIndexes);
  }
  configEntries.lastIndex(scope);
  return scope.coveredBy(configEntries.topic, legacyIntentions.topic, virtualIps.topic).frozen();
}
