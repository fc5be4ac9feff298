/** Finds out whether the servers of a datacenter honor the rules of legacy tokens. */
import { agentMembers } from "../agent/members.ts";
import { StatusError } from "../http/errors.ts";
import type { HttpClient } from "../http/http-client.ts";
import { raftConfiguration, serverVersions } from "../operator/operator.ts";
import { isBefore, memberFactsOf, parseVersion, peerVersions } from "./cluster-facts.ts";

export type LegacySupport = "honored" | "ignored" | "mixed" | "unknown";

/** Takes the version of each Raft peer, or "" if it is unknown. Consul ignores legacy rules since 1.11. */
export function legacySupportOf(versions: readonly string[]): LegacySupport {
  if (versions.length === 0 || versions.includes("")) return "unknown";
  const older = versions.filter((version) => isBefore(version, "1.11"));
  if (older.length === 0) return "ignored";
  return older.length === versions.length ? "honored" : "mixed";
}

export interface GossipView {
  /** The agent's datacenter, or "" if it is unknown. */
  readonly local: string;
  /** The datacenter that the client addresses. */
  readonly datacenter: string;
}

/**
 * Prefers gossip, because autopilot learns the versions only some seconds after an election. Autopilot covers the
 * servers that the agent cannot see.
 */
export async function readLegacySupport(
  client: HttpClient,
  { local, datacenter }: GossipView,
): Promise<LegacySupport> {
  const { servers: peers } = await raftConfiguration(client);
  const wan = datacenter !== local;
  // Servers of different datacenters can share a name, so an unidentified pool proves nothing.
  const members = local === "" ? [] : memberFactsOf(await agentMembers(client, wan ? { wan } : {}));
  const gossiped = peerVersions(peers, members, wan ? `.${datacenter}` : "");
  if (!gossiped.includes("")) return legacySupportOf(gossiped);
  try {
    const reported = new Map((await serverVersions(client)).map(({ Name, Version }) => [Name, Version]));
    return legacySupportOf(peers.map(({ Node }, at) => gossiped[at] || parseVersion(reported.get(Node))));
  } catch (error) {
    // Autopilot answers 500 under Raft protocol 2.
    if (error instanceof StatusError && error.status === 500) return "unknown";
    throw error;
  }
}
