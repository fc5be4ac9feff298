/** Health reads: checks, and service instances with their checks. */
import type { CheckServiceNode, HealthCheck, Node } from "../../wire/structs/catalog.ts";
import { type MetaFilters, nodeMatcher } from "./reads.ts";
import { checksOfService, checks, catalogTopics, walkChecks, nodeOfRowKey, nodes } from "./tables.ts";
import { foldName } from "../store/fold-name.ts";
import type { Earlier } from "../store/read-cache.ts";
import type { Scope } from "../store/scope.ts";
import { forEachRow, onNode, type ServiceLookup } from "./service-rows.ts";
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { RowChange } from "../store/change-log.ts";
import { must } from "../../lib/assert.ts";
import { firstIndexWhere } from "../../lib/collections/binary-search.ts";
import { applyEdits, type Splice } from "../../lib/collections/list-edits.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";

/** Pseudo-state that matches every check. */
export const anyState = "any";

/** Joining an instance costs about as much as inspecting this many row changes. */
const changesPerInstance = 8;
const nodesPerYield = 32;

export interface HealthJoin {
  readonly all: readonly CheckServiceNode[];
  /** False if terminating gateways follow the other instances. */
  readonly isInNodeOrder: boolean;
}

/** An earlier join. An instance consists of rows of one node, so it holds until one of that node's rows changes. */
interface Reused {
  readonly instances: SlicedWork<HealthJoin>;
  /** Folded names of the nodes that have changed since. */
  readonly changed: SlicedWork<ReadonlySet<string>>;
}

/** Joins the rows of a lookup with their nodes and checks. Node-level checks come first. */
export function* joinHealth(lookup: ServiceLookup): SlicedWork<CheckServiceNode[]> {
  const { view } = lookup;
  const found: CheckServiceNode[] = [];
  let last:
    | { readonly name: string; readonly node: Node | undefined; readonly checks: readonly HealthCheck[] }
    | undefined;
  yield* forEachRow(lookup, ({ node: name, row }) => {
    if (last?.name !== name) {
      last = { name, node: nodes.get(view(), name), checks: checksOfService(view(), name, "") };
    }
    if (last.node === undefined) return;
    const own = row.ID === "" ? [] : checksOfService(view().in(row.Namespace ?? ""), name, row.ID);
    found.push({
      Node: last.node,
      Service: row,
      Checks: own.length === 0 ? last.checks : last.checks.concat(own),
    });
  });
  return found;
}

/** Like `joinHealth`, but joins only the changed nodes. The other instances are the same objects as in `reused`. */
export function* rejoinHealth(lookup: ServiceLookup, reused: Reused | undefined): SlicedWork<HealthJoin> {
  const isInNodeOrder = lookup.groups.length === 1;
  const earlier = isInNodeOrder && reused !== undefined ? yield* reused.instances : undefined;
  if (reused === undefined || earlier?.isInNodeOrder !== true) {
    return { all: yield* joinHealth(lookup), isInNodeOrder };
  }
  const { all } = earlier;
  const nodeAt = (at: number): string => foldName(all[at]?.Node?.Node ?? "");
  const splices: Splice[] = [];
  const added: CheckServiceNode[] = [];
  const names = yield* reused.changed;
  if (names.size > lookup.count) return { all: yield* joinHealth(lookup), isInNodeOrder };
  const changed = yield* sortSliced([...names], (a, b) => (a < b ? -1 : 1));
  for (const [count, node] of changed.entries()) {
    if (count > 0 && count % nodesPerYield === 0) yield;
    const at = firstIndexWhere(all.length, (position) => nodeAt(position) >= node);
    const end = firstIndexWhere(all.length, (position) => nodeAt(position) > node);
    const instances = yield* joinHealth(onNode(lookup, node));
    splices.push({ at, removedCount: end - at, addedCount: instances.length });
    for (const instance of instances) added.push(instance);
  }
  return { all: must(applyEdits(all, { splices, added }), "the nodes are in order"), isInNodeOrder };
}

/** Lists the nodes that have changed up to the call; `undefined` if joining `count` instances is cheaper. */
export function changedNodesSince(earlier: Earlier<unknown>, count: number): Reused["changed"] | undefined {
  const changes = earlier.changes(count * changesPerInstance);
  return changes && nodesOfChanges(changes);
}

function* nodesOfChanges(changes: readonly RowChange[]): Reused["changed"] {
  const changed = new Set<string>();
  yield* forEachSliced(changes, ({ table, key }) => {
    if (table === "nodes") changed.add(key);
    else if (table === "services" || table === "checks") changed.add(nodeOfRowKey(key));
  });
  return changed;
}

/** Returns the checks that carry a service's name, filtered by node metadata. */
export function serviceChecks(
  scope: Scope,
  { service, meta }: { readonly service: string; readonly meta: MetaFilters },
): SlicedWork<HealthCheck[]> {
  const view = scope.coveredBy(catalogTopics.checksOf(service));
  return selectChecks(checks.walkGroup(view, "byServiceName", foldName(service)), onNodes(scope, meta));
}

/** Like `walkChecks`, for a status in any letter case. For "passing" and `any`, it yields all checks. */
export function candidatesInState(scope: Scope, state: string): Iterable<HealthCheck> {
  const folded = foldName(state);
  return walkChecks(scope, state === anyState || folded === "passing" ? undefined : folded);
}

/** Returns the checks in a state (or `any`), filtered by node metadata. */
export function checksInState(
  scope: Scope,
  { state, meta }: { readonly state: string; readonly meta: MetaFilters },
): SlicedWork<HealthCheck[]> {
  if (state === anyState) return selectChecks(walkChecks(scope), onNodes(scope, meta));
  const wanted = foldName(state);
  if (scope.namespace !== "") scope.dependOn(catalogTopics.nodeChecks);
  const all = candidatesInState(scope.coveredBy(catalogTopics.checksIn(state)), state);
  return selectChecks(
    all,
    onNodes(scope, meta, ({ Status }) => foldName(Status) === wanted),
  );
}

type CheckTest = (check: HealthCheck) => boolean;

/** Narrows a test to the checks on nodes with this metadata. */
function onNodes(scope: Scope, meta: MetaFilters, matches: CheckTest = () => true): CheckTest {
  const isOnNode = nodeMatcher(scope, meta);
  return meta === null ? matches : (check) => matches(check) && isOnNode(foldName(check.Node));
}

function* selectChecks(all: Iterable<HealthCheck>, matches: CheckTest): SlicedWork<HealthCheck[]> {
  const found: HealthCheck[] = [];
  yield* forEachSliced(all, (check) => matches(check) && found.push(check));
  return found;
}
