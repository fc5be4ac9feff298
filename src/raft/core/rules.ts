/**
 * Raft's safety rules as a table of pure functions.
 *
 * The core never decides these inline. Each rule can therefore be read and tested alone, and mutation tests can break
 * one rule and check that the simulator detects it.
 *
 * Source: Ongaro, "Consensus: Bridging Theory and Practice" (2014). Section numbers below refer to it.
 */
import type { LogIndex, Term } from "../../domain/log-index.ts";
import type { Entry, LogEnd, LogView, ServerId, Server } from "./entry.ts";
import type { RaftOptions } from "./options.ts";
import { majority, reachedByMajority } from "./quorum.ts";
import { areOtherClusters } from "../../domain/joining/cluster-id.ts";

/** With the least election timeout, such a round can outlast any sync that does not count as stalled. */
export const roundFactorMax = 4;

/** Each comment states the rule and the failure that it prevents. */
export interface Rules {
  /** §3.3: a higher term makes any server a follower. Terms are the logical clock that exposes stale leaders. */
  isNewerTerm(seen: Term, current: Term): boolean;
  /**
   * §3.6.1, election restriction: a log is at least as up to date if its last term is higher, or equal with a last
   * index at least as high. Every election quorum overlaps every commit quorum, so the winner has all committed entries
   * (Leader Completeness, R6).
   */
  isUpToDate(candidate: LogEnd, localEnd: LogEnd): boolean;
  /**
   * §3.4: at most one vote per term, which gives Election Safety (R2). The same candidate may ask again, because the
   * response may have been lost.
   */
  mayVote(votedFor: string | undefined, candidate: string): boolean;
  /** Raft assumes one history, so servers with different cluster IDs exchange nothing (R21). */
  areOtherClusters(a: string | undefined, b: string | undefined): boolean;
  /** A server stores and sends its cluster ID (R21). One without an ID follows the leader of any cluster. */
  adoptsClusterId(): boolean;
  /** §3.4, §3.8: returns the vote to persist. A server that forgot it in a restart could vote twice in one term. */
  voteToPersist(candidate: string): string | undefined;
  /** §3.4: a candidate needs a quorum of the voters. Grants from other servers do not count. */
  electionIsWon(granted: ReadonlySet<ServerId>, voters: readonly ServerId[]): boolean;
  /**
   * A server under repair has forgotten what it stored, so a quorum that includes it need not share anything with an
   * earlier one. The intact servers alone must overlap every quorum. Or else every server agrees, which leaves no copy
   * that could be lost (R18).
   */
  quorumIsIntact(o: { intactCount: number; voterCount: number; isUnanimous: boolean }): boolean;
  /**
   * §4.2.1: nonvoters and staging servers count toward no quorum, so they can catch up without hurting availability.
   */
  isVoter(server: Server): boolean;
  /**
   * §3.5, consistency check: entries are accepted only if the previous entry has the leader's term for it. By
   * induction, logs that agree at one index agree at all earlier ones (Log Matching, R14).
   */
  previousMatches(local: Term | undefined, previous: Term): boolean;
  /**
   * §3.5: counts the leading entries that the log already has. Only a conflict may truncate the log. Otherwise a
   * delayed or duplicated request could remove entries that were already acknowledged.
   */
  countPresent(entries: readonly Entry[], termAt: (index: LogIndex) => Term | undefined): number;
  /**
   * §3.5: a follower commits only through the last index that the request verified. Later entries may be a stale suffix
   * from an earlier term.
   */
  followerCommit(leaderCommit: LogIndex, matchedThrough: LogIndex): LogIndex;
  /**
   * §3.8: a response that acknowledges entries or grants a vote is sent only once they are durable. Otherwise a crash
   * could lose a committed entry or allow a second vote (R3).
   */
  replyWaitsForDisk(): boolean;
  /**
   * §10.2.1: the leader writes in parallel with replication, so its own match index is its durable index. Counting
   * unsynced entries could commit an entry that is durable on less than a quorum.
   */
  leaderMatch(durableIndex: LogIndex, lastIndex: LogIndex): LogIndex;
  /** §3.5: returns the highest index that is durable on a quorum. */
  storedByMajority(matches: readonly number[]): number;
  /**
   * §3.6.2: only entries of the current term are committed by counting replicas. An older entry can still be
   * overwritten although a quorum stores it (Figure 8 of the Raft paper). It commits with a later entry instead (R5).
   */
  mayCommitByCounting(entryTerm: Term | undefined, current: Term): boolean;
  /** §3.6.3, State Machine Safety: only committed entries are applied, because the others can be overwritten (R7). */
  applyThrough(commitIndex: LogIndex, lastIndex: LogIndex): LogIndex;
  /**
   * §4.1 and its 2015 correction: allows a change only once the previous change and an entry of the current term are
   * committed. Without the second condition, changes by successive leaders could form disjoint quorums (R10).
   */
  mayChangeConfiguration(o: {
    commitIndex: LogIndex;
    configurationIndex: LogIndex;
    termStart: LogIndex;
  }): boolean;
  /**
   * §6.4, ReadIndex: a read is confirmed once a quorum acknowledges a round that started after it. No newer leader can
   * have committed a write before that round (R8).
   */
  readIsConfirmed(ackedRounds: readonly number[], round: number): boolean;
  /** §6.2, etcd's CheckQuorum: time without a quorum after which a leader steps down, or it stalls clients (R12). */
  stepDownMs(options: RaftOptions): number;
  /** Time without a quorum after which a leader expects a successor, and appends nothing (R23). */
  cutOffMs(options: RaftOptions): number;
  /** The timer of a candidate or voter starts once its vote is durable, since no peer hears of it earlier (R24). */
  timerWaitsForDisk(): boolean;
  /** Scales the round after failed real votes, so that it outlasts the sync of a slower voter (R24). */
  roundFactor(failedCount: number): number;
  /** §6.4.1: time after a leader's message at which its lease has ended, also by a clock that is 5 % slower (R22). */
  leaseWaitMs(leaseMs: number): number;
  /** §5.1: a snapshot retains its last included term for the consistency check of the next entry. */
  snapshotTerm(term: Term): Term;
  /**
   * Terms never decrease within a log, so two positions in the opposite order belong to different histories. A server
   * that overlooked this below its snapshot would acknowledge entries without storing them (R16).
   */
  areContradictory(a: LogEnd, b: LogEnd): boolean;
  /** A server also rejects the heartbeats of a leader that contradicts its snapshot, or it would seem current (R16). */
  remembersDivergence(): boolean;
  /**
   * A snapshot is installed only in its sender's term. One from a restore may be uncommitted, and would replace entries
   * that this server has acknowledged to the successor (R25).
   */
  mayInstallSnapshot(senderTerm: Term, current: Term): boolean;
  /**
   * Tests a stored snapshot at a start. If the log ends in a later term without continuing it, a crash has preceded its
   * installation or its removal. It was never acknowledged, but the entries may have been (R25).
   */
  isAbandoned(snapshot: LogEnd, log: LogView): boolean;
  /** Returns the least time from a leader's last contact with a quorum to its next campaign (R12). */
  campaignAfterStepDownMs(options: RaftOptions): number;
}

/** The correct rules. Only mutation tests use others. */
export const defaultRules: Rules = Object.freeze({
  isNewerTerm: (seen, current) => seen > current,
  isUpToDate: (candidate, localEnd) =>
    candidate.term !== localEnd.term ? candidate.term > localEnd.term : candidate.index >= localEnd.index,
  mayVote: (votedFor, candidate) => votedFor === undefined || votedFor === candidate,
  areOtherClusters,
  adoptsClusterId: () => true,
  voteToPersist: (candidate) => candidate,
  electionIsWon: (granted, voters) =>
    voters.filter((id) => granted.has(id)).length >= majority(voters.length),
  quorumIsIntact: (o) => o.isUnanimous || o.voterCount - o.intactCount < majority(o.voterCount),
  isVoter: (server) => server.suffrage === "voter",
  previousMatches: (local, previous) => local === previous,
  countPresent: (entries, termAt) => {
    let count = 0;
    for (const entry of entries) {
      if (termAt(entry.index) !== entry.term) break;
      count += 1;
    }
    return count;
  },
  followerCommit: (leaderCommit, matchedThrough) =>
    leaderCommit < matchedThrough ? leaderCommit : matchedThrough,
  replyWaitsForDisk: () => true,
  leaderMatch: (durableIndex) => durableIndex,
  storedByMajority: reachedByMajority,
  mayCommitByCounting: (entryTerm, current) => entryTerm === current,
  applyThrough: (commitIndex) => commitIndex,
  mayChangeConfiguration: (o) => o.commitIndex >= o.configurationIndex && o.commitIndex >= o.termStart,
  readIsConfirmed: (ackedRounds, round) => reachedByMajority(ackedRounds) >= round,
  stepDownMs: (options) => options.electionTimeoutMs,
  cutOffMs: (options) => options.leaderLeaseTimeoutMs,
  timerWaitsForDisk: () => true,
  roundFactor: (failedCount) => Math.min(2 ** failedCount, roundFactorMax),
  leaseWaitMs: (leaseMs) => Math.ceil(leaseMs * 1.05) + 1,
  snapshotTerm: (term) => term,
  areContradictory: (a, b) =>
    (a.index <= b.index && a.term > b.term) || (a.index >= b.index && a.term < b.term),
  remembersDivergence: () => true,
  mayInstallSnapshot: (senderTerm, current) => senderTerm === current,
  isAbandoned: ({ index, term }, log) =>
    log.firstIndex <= index && log.termAt(index) !== term && (log.termAt(log.lastIndex) ?? 0) > term,
  campaignAfterStepDownMs: (options) => 2 * options.electionTimeoutMs,
} satisfies Rules);
