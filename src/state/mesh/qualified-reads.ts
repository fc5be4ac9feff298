/** Catalog reads by qualified name, for the mesh, whose services refer to each other across namespaces. */
import { concatSliced, mapSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { localName, namespacePart, qualify, type QualifiedName } from "../../domain/qualified-name.ts";
import { namespaces, namespaceScopes } from "../namespaces/table.ts";
import type { Scope } from "../store/scope.ts";
import { servicesIndex, catalogIndexes } from "../catalog/tables.ts";

/** Returns the scope of a qualified name, within the same peer. */
export function scopeOfName(scope: Scope, qualified: QualifiedName): Scope {
  return scope.in(namespacePart(qualified));
}

/** Returns the first two arguments of a catalog read. */
export function locate(scope: Scope, qualified: QualifiedName): [Scope, string] {
  return [scopeOfName(scope, qualified), localName(qualified)];
}

/** Returns the qualified names that `list` finds in each scope. Calls `list` for all of them at once. */
export function collectNamesIn(
  scopes: readonly Scope[],
  list: (scope: Scope) => SlicedWork<readonly string[]>,
): SlicedWork<readonly string[]> {
  return concatSliced(scopes.map((one) => mapSliced(list(one), (name) => qualify(one.namespace, name))));
}

/** Returns the query index of the service names of all namespaces. */
export function servicesIndexEverywhere(scope: Scope): number {
  return namespaceScopes(scope).reduce(
    (max, one) => Math.max(max, one.maxIndex(servicesIndex)),
    namespaces.lastIndex(scope),
  );
}

/** Returns the last index of some tables in the namespaces of the names. */
export function indexOfNames(scope: Scope, names: readonly string[], tables = catalogIndexes): number {
  return [...new Set(names.map(namespacePart))].reduce(
    (max, one) => Math.max(max, scope.in(one).maxIndex(...tables)),
    0,
  );
}
