/** Finds the node that has an address. An unchanged list of nodes is the same object, so each is indexed once. */
import { parseIp, renderIp } from "../lib/ip.ts";
import type { Retention } from "../lib/retention/retention.ts";
import type { Node } from "../wire/structs/catalog.ts";

type Nodes = readonly Node[];

/** Returns the first node with this address. `address` must be canonical; node addresses need not be. */
export function findNodeByAddress(retention: Retention, nodes: Nodes, address: string): Node | undefined {
  return retention.derive(nodes, indexOf, () => indexOf(nodes)).get(address);
}

function indexOf(nodes: Nodes): ReadonlyMap<string, Node> {
  const index = new Map<string, Node>();
  for (const node of nodes) {
    const ip = parseIp(node.Address);
    if (ip === undefined) continue;
    const address = renderIp(ip);
    if (!index.has(address)) index.set(address, node);
  }
  return index;
}
