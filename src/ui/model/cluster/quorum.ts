/** Raft quorum status. */
import type { AgentMember } from "../../../client/agent/members.ts";
import type { StaleRaftServer } from "../../../client/operator/quorum.ts";
import { compareNames } from "../names.ts";

/** Number of voters, quorum size and unreachable voters. */
export interface Quorum {
  readonly voterCount: number;
  readonly neededCount: number;
  readonly missing: readonly string[];
}

type Member = Pick<AgentMember, "Name" | "Status">;

/** Serf status of a live member. */
const aliveStatus = 1;

/** Determines the unreachable voters from gossip membership. */
export function quorumOf(servers: readonly StaleRaftServer[], members: readonly Member[]): Quorum {
  const voters = servers.filter(({ Voter }) => Voter);
  return {
    voterCount: voters.length,
    neededCount: Math.floor(voters.length / 2) + 1,
    missing: voters
      .filter((server) => !isAlive(server, members))
      .map(({ Node, Address }) => (Node === "" || Node === "(unknown)" ? Address : Node))
      .toSorted(compareNames),
  };
}

/** Returns the content of `raft/peers.json` for the reachable servers. Bare addresses would make every one a voter. */
export function renderRecoveryPeers(servers: readonly StaleRaftServer[], members: readonly Member[]): string {
  const peers = servers
    .filter((server) => isAlive(server, members))
    .map(({ ID, Address, Voter }) => `  ${JSON.stringify({ id: ID, address: Address, non_voter: !Voter })}`);
  return `[\n${peers.join(",\n")}\n]`;
}

function isAlive({ Node }: StaleRaftServer, members: readonly Member[]): boolean {
  return members.some(
    ({ Name, Status }) => Status === aliveStatus && Name.toLowerCase() === Node.toLowerCase(),
  );
}
