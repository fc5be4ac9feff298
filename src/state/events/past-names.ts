/** Resolves the original spelling of node names for change events. */
import type { Commit } from "../store/change-log.ts";
import type { Scope } from "../store/scope.ts";
import { nodes } from "../catalog/tables.ts";

export type NameOf = (lowerCaseNode: string) => string;

/** Also resolves nodes that the commits removed. */
export function nodeNames(view: () => Scope, commits: readonly Commit[]): NameOf {
  const removed = new Map<string, string>();
  for (const { changes } of commits) {
    for (const { table, key, before } of changes) {
      if (table === "nodes" && before !== undefined) removed.set(key, before.Node);
    }
  }
  return (node) => nodes.get(view(), node)?.Node ?? removed.get(node) ?? node;
}
