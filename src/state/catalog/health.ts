/** Health reads: checks, and service instances with their checks. */
import type { CheckServiceNode, HealthCheck, Node } from "../../wire/structs/catalog.ts";
import { findServiceRows, type InstanceQuery, type MetaFilters, nodeMatcher } from "./reads.ts";
import {
  checksOfService,
  checks,
  catalogTopics,
  allChecks,
  nodeOfRowKey,
  nodes,
  type ServiceRow,
} from "./tables.ts";
import { foldName } from "../store/fold-name.ts";
import type { Earlier } from "../store/read-cache.ts";
import type { Scope } from "../store/scope.ts";

/** Pseudo-state that matches every check. */
export const anyState = "any";

/** Joining an instance costs about as much as inspecting this many row changes. */
const changesPerInstance = 8;

/**
 * Returns a service's instances, each with its node and checks. Node-level checks come first. The instances on
 * unchanged nodes are the same objects as in `earlier`.
 */
export function checkServiceNodes(
  scope: Scope,
  query: InstanceQuery,
  earlier?: Earlier<readonly CheckServiceNode[]>,
): CheckServiceNode[] {
  const reuse = earlier && unchangedInstances(earlier);
  const joined = scope.unwatched("findServiceRows covers the nodes and checks");
  const found: CheckServiceNode[] = [];
  let last:
    | { readonly name: string; readonly node: Node | undefined; readonly checks: readonly HealthCheck[] }
    | undefined;
  for (const instance of findServiceRows(scope, { ...query, health: true })) {
    const known = reuse?.(instance);
    if (known !== undefined) {
      found.push(known);
      continue;
    }
    const { node: name, row } = instance;
    if (last?.name !== name)
      last = { name, node: nodes.get(joined, name), checks: checksOfService(joined, name, "") };
    if (last.node === undefined) continue;
    const own = row.ID === "" ? [] : checksOfService(joined.in(row.Namespace ?? ""), name, row.ID);
    found.push({
      Node: last.node,
      Service: row,
      Checks: own.length === 0 ? last.checks : last.checks.concat(own),
    });
  }
  return found;
}

/** A joined instance consists of rows of one node, so it holds until one of that node's rows changes. */
function unchangedInstances(
  earlier: Earlier<readonly CheckServiceNode[]>,
): ((instance: ServiceRow) => CheckServiceNode | undefined) | undefined {
  const changes = earlier.changes(earlier.value.length * changesPerInstance);
  if (changes === undefined) return undefined;
  const changedNodes = new Set<string>();
  for (const { table, key } of changes) {
    if (table === "nodes") changedNodes.add(key);
    else if (table === "services" || table === "checks") changedNodes.add(nodeOfRowKey(key));
  }
  const byRow = new Map<unknown, CheckServiceNode>();
  for (const instance of earlier.value) byRow.set(instance.Service, instance);
  return ({ node, row }) => (changedNodes.has(node) ? undefined : byRow.get(row));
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
