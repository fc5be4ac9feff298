/** Adapts this server's elections to voters that run Consul or an earlier release. */
import { replicatedAdditions } from "../../server/stored-additions.ts";
import { VersionGate } from "../../wire/gossip/version-gate.ts";
import type { RaftRequest } from "../../raft/core/messages.ts";
import { interceptedTransport } from "../../raft/node/fence.ts";
import type { Transport, TransportReply } from "../../raft/node/transport/transport.ts";
import { serverMembers, type ServerMember } from "../../server/known-servers.ts";
import type { StateStore } from "../../state/store/store.ts";
import { featureLevelOf } from "../../wire/gossip/agent-tags.ts";
import type { ServerCluster } from "./server-deps.ts";
import { features } from "../../wire/gossip/features.ts";

type Cluster = Pick<ServerCluster, "transport" | "pool" | "membershipOf">;

/**
 * Denies votes to a server that has come back with an older program, and would lose stored data. The leader removes
 * such a server, but may fail before it does.
 */
export function withOlderCandidates(cluster: Cluster, store: StateStore, datacenter: string): Transport {
  return interceptedTransport(cluster.transport, (message, handle) => {
    const candidate = candidateOf(cluster, message);
    if (candidate === undefined) return handle();
    const error = VersionGate.ofCandidate(candidate.member, datacenter).findLoss("join", () =>
      replicatedAdditions(store),
    );
    if (error !== undefined) return Promise.resolve({ kind: "error", error });
    return handle().then((reply) => settleProvisional(cluster, candidate, reply));
  });
}

/**
 * Tests whether gossip knows each voter to have early elections. An older leader fails its writes in flight when it is
 * deposed, and Consul's closed connection counts as a granted pre-vote.
 */
export function electsEarly({ pool }: Pick<Cluster, "pool">, voters: readonly string[]): boolean {
  const servers = serverMembers(pool);
  return voters.every((id) => {
    const levels = servers.filter(({ info }) => info.id === id).map(({ member }) => featureLevelOf(member));
    return levels.length > 0 && Math.min(...levels) >= features.earlyElections.level;
  });
}

function candidateOf({ pool }: Cluster, { kind, header }: RaftRequest): ServerMember | undefined {
  if (kind !== "requestVote" && kind !== "requestPreVote") return undefined;
  return serverMembers(pool).find(({ info, member }) => info.id === header.id && member.status === "alive");
}

/**
 * Consul takes a provisional vote for a denial. Its candidate with a single peer gets a full vote instead: it is part
 * of every quorum, so it has all acknowledged writes, and could never be elected otherwise.
 */
async function settleProvisional(
  cluster: Cluster,
  { member, info }: ServerMember,
  reply: TransportReply,
): Promise<TransportReply> {
  if (reply.kind !== "response" || !("provisional" in reply.message)) return reply;
  if (featureLevelOf(member) >= features.format7.level) return reply;
  const membership = await cluster.membershipOf(info).catch(() => undefined);
  const { provisional: _, ...vote } = reply.message;
  return membership?.peers.length === 2 ? { kind: "response", message: { ...vote, granted: true } } : reply;
}
