/** Health reads: checks, and service instances with their checks. */
import type { CheckServiceNode, HealthCheck } from "../../wire/structs/catalog.ts";
import { findInstances, type InstanceQuery, type MetaFilters, nodeMatcher } from "./reads.ts";
import { checksOfService, checks, catalogTopics, allChecks } from "./tables.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";

/** Pseudo-state that matches every check. */
export const anyState = "any";

/** Returns a service's instances, each with its node and checks. Node-level checks come first. */
export function checkServiceNodes(scope: Scope, query: InstanceQuery): CheckServiceNode[] {
  const byNode = new Map<string, readonly HealthCheck[]>();
  // `findInstances` records the topics that cover the checks.
  const joined = scope.coveredBy();
  return findInstances(scope, { ...query, health: true }).map(({ node, row }) => {
    let ofNode = byNode.get(node.Node);
    if (ofNode === undefined) byNode.set(node.Node, (ofNode = checksOfService(joined, node.Node, "")));
    const instanceChecks =
      row.ID === "" ? [] : checksOfService(joined.in(row.Namespace ?? ""), node.Node, row.ID);
    return {
      Node: node,
      Service: row,
      Checks: instanceChecks.length === 0 ? ofNode : [...ofNode, ...instanceChecks],
    };
  });
}

/**
 * Returns a service's checks, filtered by node metadata. Scans all checks, because a check keeps the service name that
 * it had when it was last written.
 */
export function serviceChecks(
  scope: Scope,
  { service, meta }: { readonly service: string; readonly meta: MetaFilters },
): HealthCheck[] {
  const wanted = foldName(service);
  const isNamed = ({ ServiceName }: HealthCheck): boolean =>
    ServiceName !== "" && foldName(ServiceName) === wanted;
  return onNodes(scope, meta, checks.all(scope.coveredBy(catalogTopics.checksOf(service))).filter(isNamed));
}

/** Returns the checks in a state (or `any`), filtered by node metadata. */
export function checksInState(
  scope: Scope,
  { state, meta }: { readonly state: string; readonly meta: MetaFilters },
): HealthCheck[] {
  if (state === anyState) return onNodes(scope, meta, allChecks(scope));
  const wanted = foldName(state);
  if (scope.namespace !== "") scope.dependOn(catalogTopics.nodeChecks);
  const all = allChecks(scope.coveredBy(catalogTopics.checksIn(state)));
  return onNodes(
    scope,
    meta,
    all.filter(({ Status }) => foldName(Status) === wanted),
  );
}

function onNodes(scope: Scope, meta: MetaFilters, found: HealthCheck[]): HealthCheck[] {
  const isOnNode = nodeMatcher(scope, meta);
  return meta === null ? found : found.filter(({ Node }) => isOnNode(foldName(Node)));
}
