import type { DiscoveryGraphNode } from "../../wire/structs/discovery-chain.ts";

/** Returns the keys of a node's successors. */
export function nextNodes({ Routes, Splits }: DiscoveryGraphNode): readonly string[] {
  return [...(Routes ?? []), ...(Splits ?? [])].map(({ NextNode }) => NextNode);
}

/**
 * Returns a path from `start` that ends in a cycle; its last key is the repeated node. Later branches are searched
 * first.
 */
export function findCycle(
  nodes: ReadonlyMap<string, DiscoveryGraphNode>,
  start: string,
): readonly string[] | undefined {
  /** Nodes known to lead to no cycle. */
  const done = new Set<string>();
  const path = new Set<string>();
  const visit = (key: string): readonly string[] | undefined => {
    if (path.has(key)) return [...path, key];
    const node = nodes.get(key);
    if (node === undefined || done.has(key)) return undefined;
    path.add(key);
    for (const next of nextNodes(node).toReversed()) {
      const cycle = visit(next);
      if (cycle !== undefined) return cycle;
    }
    path.delete(key);
    done.add(key);
    return undefined;
  };
  return visit(start);
}
