/** A point-in-time view for reads that join the catalog of any namespace with the config entries. */
import { completeWork, isSliced, stepsPerYield, type MaybeSliced } from "../../lib/async/sliced-work.ts";
import { catalogIndexes, checks, nodes, services } from "../../state/catalog/tables.ts";
import { configEntries, legacyIntentions } from "../../state/mesh/config-entries.ts";
import { virtualIps } from "../../state/mesh/virtual-ips.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import { freezingRead } from "../../state/store/freezing-read.ts";
import type { Scope } from "../../state/store/scope.ts";

/** Tests if such a read should pause. Records nothing. */
export function isLargeMesh(scope: Scope): boolean {
  const unrecorded = scope.unwatched("the size changes no result");
  const count = namespaceScopes(unrecorded).reduce((sum, one) => sum + services.scan(one).size, 0);
  return count + configEntries.scan(unrecorded).size >= stepsPerYield;
}

const meshTopics = [configEntries.topic, legacyIntentions.topic, virtualIps.topic] as const;

/** Depends on all these tables, so the reader must keep its index while its result is the same. */
export function frozenMesh(scope: Scope): Scope {
  dependOnTables(scope);
  return scope.coveredBy(...meshTopics).frozen();
}

/**
 * Like `freezingRead`, with the dependencies of `frozenMesh`. It never pauses in a small mesh, whose readers return
 * Consul's indexes, and so would respond to unrelated writes.
 */
export function freezingMeshRead<T>(
  scope: Scope,
  read: (view: () => Scope) => MaybeSliced<T>,
): MaybeSliced<T> {
  if (!isLargeMesh(scope)) return completeWork(read(() => scope));
  const outcome = freezingRead(scope, meshTopics, read);
  if (isSliced(outcome)) dependOnTables(scope);
  return outcome;
}

function dependOnTables(scope: Scope): void {
  for (const one of namespaceScopes(scope)) {
    for (const { topic } of [nodes, services, checks]) one.dependOn(topic);
    one.maxIndex(...catalogIndexes);
  }
  configEntries.lastIndex(scope);
}
