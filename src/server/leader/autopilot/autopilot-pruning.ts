/** Plans Raft configuration changes: removal of dead servers and addition of new ones. */
import type { ConsensusServer } from "../../../ports/consensus.ts";
import { quorumOf, type AutopilotSettings, type KnownServer } from "./autopilot-core.ts";

/**
 * `remove` affects only the Raft configuration. The catalog node stays critical until gossip reaps the member, so a
 * briefly partitioned server loses its vote but not its sessions.
 */
export type PruneAction =
  | { readonly kind: "remove"; readonly id: string }
  | { readonly kind: "keep"; readonly id: string; readonly why: string };

/** Decides for each configured server that is not alive, in the order of execution. */
export function planRemovals(
  configuration: readonly ConsensusServer[],
  known: ReadonlyMap<string, KnownServer>,
  settings: Pick<AutopilotSettings, "minQuorum" | "hasExternalLog">,
): PruneAction[] {
  // Non-voters go first. Among voters, one that gossip still lists is the likelier to return, so it goes last.
  const rank = ({ id, voter }: ConsensusServer): number => {
    if (voter) return known.has(id) ? 3 : 2;
    return known.has(id) ? 0 : 1;
  };
  const dead = configuration
    .filter(({ id }) => known.get(id)?.nodeStatus !== "alive")
    .toSorted((a, b) => rank(a) - rank(b) || (a.id < b.id ? -1 : 1));

  let voterCount = configuration.filter(({ voter }) => voter).length;
  const quorum = quorumOf(voterCount, settings);
  return dead.map(({ id, voter }) => {
    if (!voter) return { kind: "remove", id };
    if (voterCount - 1 < settings.minQuorum) {
      return { kind: "keep", id, why: "would leave fewer voters than the minimum number allowed" };
    }
    if (voterCount - 1 < quorum) {
      return { kind: "keep", id, why: "removal of a majority of servers is not safe" };
    }
    voterCount -= 1;
    return { kind: "remove", id };
  });
}

type ServerAddress = Pick<ConsensusServer, "id" | "address">;

interface JoinFacts extends Pick<AutopilotSettings, "hasExternalLog"> {
  /** Gossip addresses of the alive servers, by ID. */
  readonly alive?: ReadonlyMap<string, string>;
}

/** The configuration change that adds a server discovered by gossip. */
export type JoinPlan =
  /** Already present with this address, or with one that cannot change safely yet. */
  | { readonly kind: "none" }
  | { readonly kind: "refuse"; readonly why: string }
  /** Another server must first give up an address that it has moved from. */
  | { readonly kind: "moveFirst"; readonly server: ServerAddress }
  /** Previous holders of its address are removed first. */
  | { readonly kind: "change"; readonly removeIds: readonly string[]; readonly add: ConsensusServer };

/** Plans a join. A new server is a non-voter; one that changed address keeps its suffrage. */
export function joinPlan(
  configuration: readonly ConsensusServer[],
  { id, address }: ServerAddress,
  { alive = new Map(), ...settings }: JoinFacts = {},
): JoinPlan {
  if (configuration.some((one) => one.id === id && one.address === address)) return { kind: "none" };

  const moves = new Map<string, ServerAddress>();
  for (const one of configuration) {
    const current = alive.get(one.id) ?? one.address;
    if (current !== one.address) moves.set(one.address, { id: one.id, address: current });
  }
  const first = firstMove(moves, address);
  if (first !== undefined) return { kind: "moveFirst", server: first };

  const isVoter = configuration.some((one) => one.id === id && one.voter);
  const sameAddress = configuration.filter((one) => one.id !== id && one.address === address);
  const voterCount = configuration.filter(({ voter }) => voter).length;
  const votersToRemove = sameAddress.filter(({ voter }) => voter);
  const removesTooMany = votersToRemove.length > voterCount - quorumOf(voterCount, settings);
  // An exchange of addresses removes an alive server, which the others must commit. Raft dials by ID, so it can wait.
  if (moves.has(address) && votersToRemove.length > 0) {
    const aliveVoters = configuration.filter((one) => one.voter && alive.has(one.id)).length;
    if (removesTooMany || aliveVoters - 1 < quorumOf(voterCount - 1, settings)) return { kind: "none" };
  }
  if (removesTooMany) {
    return {
      kind: "refuse",
      why: "Preventing server addition that would require removal of too many servers and cause cluster instability",
    };
  }

  const rest = sameAddress.filter(({ voter }) => !voter);
  return {
    kind: "change",
    removeIds: [...votersToRemove, ...rest].map((one) => one.id),
    add: { id, address, voter: isVoter },
  };
}

/** Follows the moves, keyed by former address, to the one that waits for no other. A cycle has none. */
function firstMove(moves: ReadonlyMap<string, ServerAddress>, address: string): ServerAddress | undefined {
  let move = moves.get(address);
  for (let step = 0; move !== undefined && step < moves.size; step += 1) {
    if (!moves.has(move.address)) return move;
    move = moves.get(move.address);
  }
  return undefined;
}
