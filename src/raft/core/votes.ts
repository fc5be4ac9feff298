/**
 * Voter side of elections: decides on RequestVote and pre-vote requests. These functions change no state.
 *
 * One vote per term gives Election Safety (R2), and the up-to-date check gives Leader Completeness (R6). The other
 * checks protect availability from disruptive servers (R13). The caller adopts a higher term if `mayTakeTerm` allows
 * it, and only then calls `mayGrantVote`.
 *
 * Source: protocol/raft.md §3; Ongaro 2014, §3.4, §3.6.1, §9.6.
 */
import type { LogIndex, Term } from "../../domain/log-index.ts";
import type { ServerId } from "./entry.ts";
import type { RequestPreVoteRequest, RequestPreVoteResponse, RequestVoteRequest } from "./messages.ts";
import type { RaftState } from "./state.ts";

/** Common fields of vote and pre-vote requests. Old peers may omit the ID or address. */
export interface Candidacy {
  readonly term: Term;
  readonly id: ServerId | undefined;
  readonly address: string | undefined;
  readonly lastLogIndex: LogIndex;
  readonly lastLogTerm: Term;
  readonly leadershipTransfer: boolean;
}

export function toCandidacy(message: RequestVoteRequest | RequestPreVoteRequest): Candidacy {
  const { header, term, lastLogIndex, lastLogTerm } = message;
  const isVote = message.kind === "requestVote";
  return {
    term,
    id: header.id,
    address: isVote ? message.candidate : header.address,
    lastLogIndex,
    lastLogTerm,
    leadershipTransfer: isVote && message.leadershipTransfer,
  };
}

/**
 * Reports whether to consider a vote request at all, including adopting its higher term.
 *
 * Leader stickiness: a server with a current leader ignores other candidates, except in a leadership transfer (§4.2.3).
 *
 * A candidate that is not a voter in the local configuration is ignored unless its log is up to date, in which case it
 * may hold a newer configuration. Otherwise it could only disrupt the cluster. hashicorp/raft always ignores it, but
 * then a voter added while this server was down may never get a vote that it needs (found by simulation, seed 1785;
 * Ongaro 2014, §4.2: servers vote regardless of their configuration).
 */
export function mayTakeTerm(state: RaftState, candidacy: Candidacy): boolean {
  if (isNonVoter(state, candidacy) && !isUpToDate(state, candidacy)) return false;
  return candidacy.leadershipTransfer || !hasOtherLeader(state, candidacy);
}

/** Reports whether to grant the vote. The request's term must equal the current term. */
export function mayGrantVote(state: RaftState, candidacy: Candidacy): boolean {
  return (
    candidacy.address !== undefined &&
    state.rules.mayVote(state.votedFor, candidacy.address) &&
    isUpToDate(state, candidacy)
  );
}

/**
 * Decides on a pre-vote. A grant is not binding, so it is not persisted and ignores `votedFor`. While this server syncs
 * a vote, the sender cannot know of that election, and would split or outdate it.
 */
export function decidePreVote(
  state: RaftState,
  message: RequestPreVoteRequest,
  isSyncingVote: boolean,
): RequestPreVoteResponse {
  const candidacy = toCandidacy(message);
  const granted =
    !state.isDiskStuck &&
    !isSyncingVote &&
    message.term >= state.term &&
    !isPremature(state, message) &&
    !hasOtherLeader(state, candidacy) &&
    isUpToDate(state, candidacy);

  // Like hashicorp/raft, a grant echoes the proposed term.
  const term = granted ? message.term : state.term;
  return { kind: "requestPreVoteResponse", header: state.header, term, ...voteOf(state, candidacy, granted) };
}

/**
 * Reports whether an early pre-vote must wait. This server may have extended the lease before it restarted (R22), or
 * the term may already have a candidate, whose disk is slow.
 */
function isPremature({ nowMs, startedMs, rules, term }: RaftState, message: RequestPreVoteRequest): boolean {
  return (
    message.leaseMs !== undefined &&
    (nowMs < startedMs + rules.leaseWaitMs(message.leaseMs) || message.term === term)
  );
}

/** Returns the fields of a response. A provisional vote looks like a denial to a candidate that knows no repairs. */
export function voteOf(
  state: RaftState,
  candidacy: Candidacy,
  granted: boolean,
): Pick<RequestPreVoteResponse, "granted" | "provisional"> {
  return granted && isProvisional(state, candidacy) ? { granted: false, provisional: true } : { granted };
}

/**
 * Reports whether a vote for this candidate is only provisional. A new server gives a full vote in a cluster's first
 * election, whose candidates have only the initial configuration.
 */
export function isProvisional(state: RaftState, candidacy: Pick<Candidacy, "lastLogIndex">): boolean {
  if (state.repair === undefined) return false;
  return (
    state.wasMember || state.repair.lostEnd.index > 0 || state.log.lastIndex > 0 || candidacy.lastLogIndex > 1
  );
}

/** Reports whether this server is under repair, and its log is known to be incomplete. */
export function hasShortLog({ repair, log }: RaftState): boolean {
  return repair !== undefined && (log.lastIndex < repair.lostEnd.index || log.lastTerm < repair.lostEnd.term);
}

function isUpToDate(state: RaftState, candidacy: Candidacy): boolean {
  const candidate = { index: candidacy.lastLogIndex, term: candidacy.lastLogTerm };
  const local = { index: state.log.lastIndex, term: state.log.lastTerm };
  return [local, state.repair?.lostEnd ?? local].every((end) => state.rules.isUpToDate(candidate, end));
}

/** Reports whether the candidate is known not to be a voter. False without a configuration or a candidate ID. */
function isNonVoter(state: RaftState, candidacy: Candidacy): boolean {
  if (candidacy.id === undefined || state.membership.latest.configuration.servers.length === 0) return false;
  return !state.membership.isVoter(candidacy.id);
}

/** Reports whether a leader other than the candidate is known. The election timeout clears the known leader. */
function hasOtherLeader(state: RaftState, candidacy: Candidacy): boolean {
  const { leader } = state;
  if (leader === undefined) return false;
  if (leader.id !== undefined && candidacy.id !== undefined) return leader.id !== candidacy.id;
  return leader.address !== candidacy.address;
}
