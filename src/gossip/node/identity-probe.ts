/** Asks which node listens at an address, without merging any gossip. Consul answers too. */
import type { NetAddress } from "../../lib/net.ts";
import { aliveMembers, previewRequest } from "./pool-preview.ts";
import type { StreamClient } from "./stream-client.ts";

/**
 * Tests whether the process at `to` has `nodeId`. Its member list alone cannot tell: an agent that has inherited the
 * address may still list the node there. Only the named node acks a ping. Never rejects.
 */
export async function hasNodeId(
  client: StreamClient,
  target: { readonly to: NetAddress; readonly timeoutMs: number },
  nodeId: string,
): Promise<boolean> {
  const listed = await client.call({ ...target, message: previewRequest });
  if (listed.kind !== "answered" || listed.message.kind !== "pushPull") return false;
  const node = aliveMembers(listed.message).find(({ tags }) => tags["id"] === nodeId)?.name;
  if (node === undefined) return false;
  const pinged = await client.call({ ...target, message: { kind: "ping", seqNo: 1, node } });
  return pinged.kind === "answered" && pinged.message.kind === "ack";
}
