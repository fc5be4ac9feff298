/** Flattens nested splitters, since Envoy can split a request only once. */
import type { DiscoveryGraphNode, DiscoverySplit } from "../../wire/structs/discovery-chain.ts";
import { nextNodes } from "./cycles.ts";
import { ChainError } from "./error.ts";
import { mergeHeaders } from "./headers.ts";

/** Maximum splits per flattened splitter. Shared successors multiply, so a few entries could produce millions. */
const splitsMax = 10_000;

/** Returns the nodes that remain reachable. The graph must be acyclic. */
export function flattenSplitters(
  nodes: ReadonlyMap<string, DiscoveryGraphNode>,
  start: string,
): ReadonlyMap<string, DiscoveryGraphNode> {
  const flat = new Map<string, readonly DiscoverySplit[]>();
  const splitsOf = (key: string): readonly DiscoverySplit[] | undefined => {
    const node = nodes.get(key);
    if (node?.Type !== "splitter") return undefined;
    const known = flat.get(key);
    if (known !== undefined) return known;

    const splits: DiscoverySplit[] = [];
    for (const split of node.Splits ?? []) {
      const inner = splitsOf(split.NextNode);
      if (splits.length + (inner?.length ?? 1) > splitsMax) {
        throw new ChainError(`splitter ${node.Name} has more than ${splitsMax} splits after flattening`);
      }
      if (inner === undefined) splits.push(split);
      else for (const one of inner) splits.push(joined(split, one));
    }

    flat.set(key, splits);
    return splits;
  };

  const needed = new Map<string, DiscoveryGraphNode>();
  const todo = [start];
  for (const key of todo) {
    const node = nodes.get(key);
    if (node === undefined || needed.has(key)) continue;
    const Splits = splitsOf(key);
    const flattened = Splits === undefined ? node : { ...node, Splits };
    needed.set(key, flattened);
    todo.push(...nextNodes(flattened));
  }
  return needed;
}

function joined(outer: DiscoverySplit, inner: DiscoverySplit): DiscoverySplit {
  const [first, then] = [outer.Definition, inner.Definition];
  return {
    Definition: then && {
      ...then,
      RequestHeaders: mergeHeaders(first?.RequestHeaders ?? null, then.RequestHeaders),
      // Responses travel in reverse order.
      ResponseHeaders: mergeHeaders(then.ResponseHeaders, first?.ResponseHeaders ?? null),
    },
    Weight: weightOfBoth(outer.Weight, inner.Weight),
    NextNode: inner.NextNode,
  };
}

/** Multiplies two percentages, rounding to 0.01 like Go's `float32` arithmetic. */
function weightOfBoth(outer: number, inner: number): number {
  const { fround } = Math;
  const weight = fround(fround(fround(outer) * fround(inner)) / 100);
  return Math.round(fround(weight * 100)) / 100;
}
