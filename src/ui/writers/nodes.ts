/** Removes nodes that have no running agent. */
import { agentForceLeave } from "../../client/agent/agent.ts";
import { nodeInfo } from "../../client/catalog/health.ts";
import { removeNode } from "../../client/catalog/removal.ts";
import type { NodeInfo } from "../../client/catalog/rows.ts";
import { callIndexed } from "../../client/http/api.ts";
import type { ReadOptions } from "../../client/http/http-client.ts";
import { anyValue } from "../../client/json/reader.ts";
import { isGossipCheck } from "../model/health/health.ts";
import { ifPresent, RefusedWrite, type WriteAgent, type Writer, ifServersAnswer } from "../writes/writer.ts";

export const nodeRemoval: Writer<NodeInfo> = {
  identify: ({ Node }) => ({ name: Node, reach: "datacenter", namespace: null }),
  async write(agent, seen) {
    await requireUnchanged(agent, seen, {});
    await removeNode(agent, seen.Node);
  },
};

export const forceLeave: Writer<NodeInfo> = {
  identify: ({ Node }) => ({ name: Node, reach: "agent", namespace: null }),
  async write(agent, seen) {
    // Gossip needs no server.
    await ifServersAnswer(requireUnchanged(agent, seen, { stale: true }));
    await agentForceLeave(agent, seen.Node);
  },
};

/** Rejects if the node is gone, if another has taken its name, or if its agent has joined or recovered. */
async function requireUnchanged(agent: WriteAgent, seen: NodeInfo, options: ReadOptions): Promise<void> {
  const current = await ifPresent(nodeInfo(agent, seen.Node, options));
  if (current === undefined) {
    // A 404 does not tell an absent node from one that ACLs hide.
    const { isFiltered } = await callIndexed(agent, "GET /v1/catalog/node/{node}", {
      ...options,
      node: seen.Node,
      to: anyValue,
    });
    if (isFiltered !== true) throw new RefusedWrite("gone");
  } else if (fingerprintOf(current.value) !== fingerprintOf(seen)) {
    throw new RefusedWrite("changed");
  }
}

function fingerprintOf({ ID, Address, Checks }: NodeInfo): string {
  return JSON.stringify([ID, Address, Checks.find(isGossipCheck)?.Status]);
}
