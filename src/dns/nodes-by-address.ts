/** Finds the node that has an address. An unchanged list of nodes is the same object, so each is indexed once. */
import { forEachSliced, type SlicedWork, afterWork } from "../lib/async/sliced-work.ts";
import type { Clock } from "../lib/clock.ts";
import { parseIp, renderIp } from "../lib/ip.ts";
import type { Retention } from "../lib/retention/retention.ts";
import type { Node } from "../wire/structs/catalog.ts";

type Nodes = readonly Node[];

/** Returns the first node with this address. `address` must be canonical; node addresses need not be. */
export function findNodeByAddress(
  { clock, retention }: { readonly clock: Clock; readonly retention: Retention },
  nodes: Nodes,
  address: string,
): Node | undefined | Promise<Node | undefined> {
  const indexing = retention.deriveWork(nodes, indexOf, () => indexOf(nodes));
  return clock.slicer.run(afterWork(indexing, (index: ReadonlyMap<string, Node>) => index.get(address)));
}

function* indexOf(nodes: Nodes): SlicedWork<ReadonlyMap<string, Node>> {
  const index = new Map<string, Node>();
  yield* forEachSliced(nodes, (node) => {
    const ip = parseIp(node.Address);
    if (ip === undefined) return;
    const address = renderIp(ip);
    if (!index.has(address)) index.set(address, node);
  });
  return index;
}
