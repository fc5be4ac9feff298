/**
 * Follower side of log replication: handles AppendEntries.
 *
 * The consistency check on the previous entry maintains the Log Matching Property (R14). The caller has already checked
 * the term and validated the message (`message-problem.ts`); the assertions reached from here rely on that.
 *
 * Source: protocol/raft.md §3; Ongaro 2014, §3.5, §5.
 */
import { logIndex, term as toTerm, type LogIndex } from "../../domain/log-index.ts";
import type { AppendEntriesRequest, AppendEntriesResponse } from "./messages.ts";
import type { RaftState } from "./state.ts";

const diskFullError = "no space left on device";
const diskHangsError = "the disk does not answer";

/**
 * Handles AppendEntries from the current leader.
 *
 * A success response is held until the entries are durable, because the leader counts it toward the commit quorum (R3).
 * The commit index advances only through the last entry that this request verifies; the log beyond it may be a stale
 * suffix from an earlier term.
 */
export function acceptEntries(state: RaftState, inboundId: number, message: AppendEntriesRequest): void {
  const lastLog = state.log.lastIndex;
  const mayFill = state.repair?.accepts(message) !== false;
  if (mayFill && !state.isDiskStuck) state.followRepair(message);

  const matches = mayFill && previousMatches(state, message);
  if (matches) {
    if (message.prevLogIndex >= state.commitIndex) state.divergence = undefined;
    // A full or stalled disk accepts no new entries, but those already stored can still be committed.
    if (!state.isDiskStuck) appendNewEntries(state, message);
    const matched = logIndex(message.prevLogIndex + (state.isDiskStuck ? 0 : message.entries.length));
    state.commitThrough(state.rules.followerCommit(message.leaderCommit, matched));
  }
  if (matches && !state.isDiskStuck) endRepairIfComplete(state, message);

  const reply = appendResponse(state, { lastLog, success: matches });
  // A heartbeat acknowledges no entries and must not wait for the disk, or a slow disk would end the leader lease.
  const acksEntries = matches && message.prevLogIndex + message.entries.length > 0;
  if (acksEntries && !state.isDiskStuck) state.adoptClusterId(message.header.clusterId);

  if ((acksEntries && state.rules.replyWaitsForDisk()) || state.hardStateIsDirty) {
    // Fail now. Responses are ordered, so holding this one would block the leader's connection.
    if (state.isDiskStuck) {
      state.outbox.replyError(inboundId, state.isDiskFull ? diskFullError : diskHangsError);
    } else state.outbox.replyAfterWrite(inboundId, reply);
  } else {
    state.outbox.reply(inboundId, reply);
  }
}

/** Builds an AppendEntries response in the current term. */
export function appendResponse(
  state: RaftState,
  o: { lastLog: LogIndex; success: boolean },
): AppendEntriesResponse {
  const response = {
    kind: "appendEntriesResponse",
    header: state.header,
    term: state.term,
    lastLog: o.lastLog,
    success: o.success,
    noRetryBackoff: !o.success,
  } as const;
  const flagged =
    state.isDiskShort || state.isDiskFull ? ({ ...response, lacksRoom: true } as const) : response;
  return state.repair === undefined ? flagged : { ...flagged, repairId: state.repair.id };
}

function endRepairIfComplete(state: RaftState, message: AppendEntriesRequest): void {
  const { repair, commitIndex: index, log } = state;
  if (repair?.isComplete(message, () => ({ index, term: log.termAt(index) ?? toTerm(0) })) !== true) return;
  state.endRepair();
  // This server may have elected the leader, and must not elect a second one in its term.
  if (state.votedFor === undefined) state.vote(message.leader);
}

/** Runs the consistency check (§3.5). A compacted entry matches, since `findDivergence` has passed its term. */
function previousMatches(state: RaftState, message: AppendEntriesRequest): boolean {
  if (message.prevLogIndex === 0) return true;
  const local = state.log.termAt(message.prevLogIndex);
  if (local === undefined && message.prevLogIndex < state.log.firstIndex) return true;
  return state.rules.previousMatches(local, message.prevLogTerm);
}

/**
 * Appends the entries that the log lacks. Truncates only at the first conflict, so that a delayed or duplicated request
 * cannot remove entries that were already acknowledged (§3.5).
 */
function appendNewEntries(state: RaftState, message: AppendEntriesRequest): void {
  // Skip compacted entries, which the snapshot covers.
  const first = state.log.firstIndex;
  const entries = message.entries.filter((entry) => entry.index >= first);
  const present = state.rules.countPresent(entries, (index) => state.log.termAt(index));
  const conflict = entries[present];
  if (conflict === undefined) return;
  if (conflict.index <= state.log.lastIndex) state.truncateFrom(conflict.index);
  for (const entry of entries.slice(present)) state.append(entry);
}
