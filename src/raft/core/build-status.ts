import { logIndex, term } from "../../domain/log-index.ts";
import type { Role } from "./effects.ts";
import type { LeaderState } from "./leader.ts";
import type { RaftState } from "./state.ts";
import type { RaftStatus } from "./status.ts";

/** Builds the status of a core. `followers` is defined only on a leader. */
export function statusOf(state: RaftState, role: Role, leading: LeaderState | undefined): RaftStatus {
  const followers = leading?.followers();
  const { log, membership, snapshot } = state;
  return {
    id: state.id,
    clusterId: state.header.clusterId,
    role,
    term: state.term,
    votedFor: state.votedFor,
    leader: state.followedLeader,
    isDiverged: state.isDiverged,
    contradictsLeader: state.contradictsLeader,
    unfollowedLeader: state.unfollowedLeader,
    firstIndex: log.firstIndex,
    lastIndex: log.lastIndex,
    lastTerm: log.lastTerm,
    durableIndex: log.durableIndex,
    commitIndex: state.commitIndex,
    leaderCommitIndex: state.leaderCommitIndex,
    appliedIndex: state.appliedIndex,
    snapshotIndex: snapshot?.index ?? logIndex(0),
    snapshotTerm: snapshot?.term ?? term(0),
    configuration: membership.latest.configuration,
    configurationIndex: membership.latest.index,
    committedConfiguration: membership.committed.configuration,
    committedConfigurationIndex: membership.committed.index,
    lastContactMs: followers === undefined ? state.lastContactMs : undefined,
    normalTimeoutAtMs: followers === undefined ? state.normalTimeoutAtMs : undefined,
    deposedAtMs: state.deposedAtMs,
    diskProblem: diskProblemOf(state),
    repair: state.repair?.lostEnd,
    followers: followers ?? [],
    quorumContactMs: leading?.quorumContactMs(),
    cutOffAtMs: leading?.cutOffAtMs() ?? Infinity,
    leadsUntilMs: leading?.leadsUntilMs() ?? -Infinity,
  };
}

function diskProblemOf(state: RaftState): RaftStatus["diskProblem"] {
  if (state.isDiskFull) return "full";
  return state.isDiskHung ? "stalled" : undefined;
}
