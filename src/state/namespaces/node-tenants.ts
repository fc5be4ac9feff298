/** The index for joins across namespaces: those, besides the default one, that have services or sessions on a node. */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { Table, keySeparator, type Change } from "../store/table.ts";

interface NodeTenant {
  /** Folded. */
  readonly node: string;
  readonly namespace: string;
  readonly rowCount: number;
}

/** Derived from other tables, so snapshots omit it. */
const nodeTenants = new Table<NodeTenant, "byNamespace">({
  name: "node-tenants",
  level: "partition",
  key: ({ node, namespace }) => node + keySeparator + namespace,
  hasOwners: true,
  hasNoLastIndex: true,
  groups: { byNamespace: ({ namespace }) => namespace },
});

const none: readonly Scope[] = [];

/** Returns the scopes of a node's namespaces by name, without the default one. */
export function tenantsOf(scope: Scope, node: string): readonly Scope[] {
  if (!scope.hasNamespaces && !scope.isRecording) return none;
  return nodeTenants.ownedBy(scope, foldName(node)).map(({ namespace }) => scope.in(namespace));
}

/** Follows a write of a row that is on a node. */
export function trackTenant<Row>(
  scope: Scope,
  { before, after }: Change<Row>,
  nodeOf: (row: Row) => string,
): void {
  if (scope.namespace === "") return;
  if (after !== undefined) count(scope, foldName(nodeOf(after)), 1);
  if (before !== undefined) count(scope, foldName(nodeOf(before)), -1);
}

function count(scope: Scope, node: string, by: number): void {
  const { namespace } = scope;
  const key = node + keySeparator + namespace;
  const rowCount = (nodeTenants.get(scope, key)?.rowCount ?? 0) + by;
  if (rowCount === 0) nodeTenants.delete(scope, 0, key);
  else nodeTenants.put(scope, 0, { node, namespace, rowCount });
}

/** Removes the entries of a namespace that is being discarded. */
export function* forgetTenant(scope: Scope): SlicedWork<void> {
  for (const row of nodeTenants.walkGroup(scope, "byNamespace", scope.namespace)) {
    nodeTenants.delete(scope, 0, nodeTenants.spec.key(row));
    yield;
  }
}
