/**
 * Validates peer messages before they change any state. All such checks are in this file.
 *
 * Raft assumes that peers are not Byzantine, and the core asserts its invariants on that basis. Without validation, one
 * buggy peer could crash a server or truncate its committed entries (R17). An invalid request gets an error reply, and
 * an invalid response counts as a failed request. Both are reported in `Effects.refused`.
 *
 * Plausible false claims cannot be detected. For example, a leader's commit index is trusted, and a later leader that
 * contradicts it is rejected.
 *
 * Sources: Ongaro 2014, §3.5–3.6 (Log Matching, Leader Completeness); hashicorp/raft, checkConfiguration.
 */
import { unreachable } from "../../lib/assert.ts";
import { messageOf } from "../../lib/errors.ts";
import type { LogIndex, Term } from "../../domain/log-index.ts";
import { entryType, type Configuration, type Entry } from "./entry.ts";
import { isValidConfiguration } from "./membership.ts";
import type {
  AppendEntriesRequest,
  Header,
  InstallSnapshotRequest,
  RaftRequest,
  RaftResponse,
  RequestPreVoteRequest,
  RequestVoteRequest,
} from "./messages.ts";
import { describeContradiction, type LeaderRequest } from "./snapshots/divergence.ts";
import type { RaftState } from "./state.ts";
import { describeLog, isClusterId } from "../../domain/joining/cluster-id.ts";

/** Maximum term. No server campaigns beyond it, so terms remain exact integers. */
export const termMax = 2 ** 52;
/** Largest accepted term increase: 136 years at one election per second. */
export const termLeapMax = 2 ** 32;
/** Maximum log index. Far above any restored snapshot's index, which leaves room for the entries after it. */
export const indexMax = 2 ** 53 - 2 ** 32;

/** Describes the protocol violation in a request, if any. `conflictProblem` compares a valid one with the log. */
export function requestProblem(state: RaftState, message: RaftRequest): string | undefined {
  const problem = clusterProblem(state, message.header);
  if (problem !== undefined) return problem;

  switch (message.kind) {
    case "appendEntries":
      return termProblem(state, message.term) ?? appendProblem(state, message);
    case "installSnapshot":
      return (
        termProblem(state, message.term) ?? snapshotShapeProblem(message) ?? leaderProblem(state, message)
      );
    case "requestVote":
      if (message.candidate === "") return "a candidate without an address";
      return termProblem(state, message.term) ?? candidacyProblem(message);
    case "requestPreVote":
      return termProblem(state, message.term) ?? candidacyProblem(message);
    case "timeoutNow":
      return undefined;
    default:
      return unreachable(message);
  }
}

/** Like `requestProblem`, for a response. */
export function responseProblem(state: RaftState, message: RaftResponse): string | undefined {
  const problem = clusterProblem(state, message.header);
  if (problem !== undefined || !("term" in message)) return problem;
  // A server that has not seen any term responds with 0.
  return message.term === 0 ? undefined : termProblem(state, message.term);
}

/** Rejects a message from another cluster (R21), as etcd's rafthttp does. */
function clusterProblem({ header, rules, log }: RaftState, { clusterId }: Header): string | undefined {
  if (clusterId === undefined || clusterId === header.clusterId) return undefined;
  if (!isClusterId(clusterId)) return "a malformed cluster ID";
  return rules.areOtherClusters(clusterId, header.clusterId)
    ? `the sender has cluster ID ${clusterId}, and the receiver ${describeLog(header.clusterId, log.lastIndex)}: run "proconsul operator diagnose"`
    : undefined;
}

/** Leader Completeness: describes the conflict of a leader's request with the committed log, if any. */
export function conflictProblem(state: RaftState, message: LeaderRequest): string | undefined {
  // A deposed leader's log may legitimately differ. It gets the normal rejection with the current term.
  if (message.term < state.term) return undefined;
  return message.kind === "appendEntries"
    ? logProblem(state, message)
    : snapshotConflictProblem(state, message);
}

/** Revalidates a snapshot once its data has arrived, because the log may have advanced meanwhile. */
export function receivedSnapshotProblem(
  state: RaftState,
  message: InstallSnapshotRequest,
): string | undefined {
  return snapshotConflictProblem(state, message) ?? leaderProblem(state, message);
}

function snapshotConflictProblem(state: RaftState, message: InstallSnapshotRequest): string | undefined {
  const { lastLogIndex, lastLogTerm } = message;
  if (lastLogIndex > state.commitIndex) {
    const committedTerm = state.log.termAt(state.commitIndex) ?? 0;
    if (lastLogTerm < committedTerm) {
      return `a snapshot through ${lastLogIndex} of term ${lastLogTerm}, behind a committed entry of term ${committedTerm}`;
    }
  } else if (contradicts(state, lastLogIndex, lastLogTerm)) {
    return describeContradiction(`a snapshot through ${lastLogIndex}`);
  }
  return undefined;
}

/** Bounds the term. Terms never decrease, so one absurd value would spread and exhaust them for the whole cluster. */
function termProblem(state: RaftState, term: Term): string | undefined {
  if (term === 0) return "invalid term 0";
  if (term > termMax || term - state.term > termLeapMax) return `term ${term}, far beyond our ${state.term}`;
  return undefined;
}

/** Validates a log position: the index is in range, and is 0 exactly if the term is 0. */
function logPositionProblem(index: LogIndex, term: Term): string | undefined {
  if (index > indexMax) return `index ${index}, which is out of range`;
  if ((index === 0) !== (term === 0)) return `index ${index} with term ${term}`;
  return undefined;
}

/** A candidate has just started its term, so its log cannot contain entries of that term. */
function candidacyProblem(message: RequestVoteRequest | RequestPreVoteRequest): string | undefined {
  const { term, lastLogIndex, lastLogTerm } = message;
  if (lastLogTerm >= term) return `a candidate of term ${term} whose log ends in term ${lastLogTerm}`;
  return logPositionProblem(lastLogIndex, lastLogTerm);
}

function appendProblem(state: RaftState, message: AppendEntriesRequest): string | undefined {
  const { prevLogIndex, prevLogTerm, term } = message;
  if (prevLogTerm > term) return `a previous entry of term ${prevLogTerm} from a leader of term ${term}`;
  const problem =
    logPositionProblem(prevLogIndex, prevLogTerm) ??
    orderProblem(message) ??
    contentProblem(state, message.entries);
  if (problem !== undefined || term < state.term) return problem;
  return leaderProblem(state, message);
}

/** Checks that indexes are contiguous, and that terms neither decrease nor exceed the leader's. */
function orderProblem(message: AppendEntriesRequest): string | undefined {
  let index: number = message.prevLogIndex;
  let term: number = Math.max(1, message.prevLogTerm);
  for (const entry of message.entries) {
    if (entry.index !== index + 1 || entry.index > indexMax) return `entry ${entry.index} after ${index}`;
    if (entry.term < term || entry.term > message.term) {
      return `entry ${entry.index} of term ${entry.term}, after term ${term}, from a leader of term ${message.term}`;
    }
    ({ index, term } = entry);
  }
  return undefined;
}

/** Validates the payloads from the first new entry on. Entries already in the log were validated earlier. */
function contentProblem(state: RaftState, entries: readonly Entry[]): string | undefined {
  let isNew = false;
  for (const entry of entries) {
    isNew ||= state.log.termAt(entry.index) !== entry.term;
    if (!isNew) continue;
    const problem = entryProblem(state, entry);
    if (problem !== undefined) return `entry ${entry.index}: ${problem}`;
  }
  return undefined;
}

function entryProblem(state: RaftState, entry: Entry): string | undefined {
  if (entry.type === entryType.configuration) return configurationEntryProblem(state, entry);
  // A chunk cannot be decoded alone. An invalid chunked command is skipped when it is applied.
  if (entry.type !== entryType.command || entry.extensions !== undefined) return undefined;
  return state.commandProblem(entry);
}

function configurationEntryProblem(state: RaftState, entry: Entry): string | undefined {
  let configuration: Configuration;
  try {
    configuration = state.codec.decode(entry.data);
  } catch (error) {
    return `no configuration: ${messageOf(error)}`;
  }
  return configurationProblem(configuration);
}

function configurationProblem(configuration: Configuration): string | undefined {
  return isValidConfiguration(configuration)
    ? undefined
    : "a configuration without voters, with a server twice, or without its address";
}

function snapshotShapeProblem(message: InstallSnapshotRequest): string | undefined {
  const { lastLogIndex, lastLogTerm, configurationIndex, term } = message;
  if (lastLogIndex === 0) return "an empty snapshot";
  if (lastLogTerm > term) return `a snapshot of term ${lastLogTerm} from a leader of term ${term}`;
  if (configurationIndex > lastLogIndex) {
    return `a snapshot through ${lastLogIndex} with a configuration of ${configurationIndex}`;
  }
  return logPositionProblem(lastLogIndex, lastLogTerm) ?? configurationProblem(message.configuration);
}

/** Election Safety: rejects a second leader in the current term. */
function leaderProblem(state: RaftState, message: LeaderRequest): string | undefined {
  if (message.leader === "") return "a leader without an address";
  const { leader } = state;
  if (message.term !== state.term || leader === undefined) return undefined;
  if (leader.id === state.id) {
    return `another leader of term ${state.term}, in which this server is the leader`;
  }
  const { id } = message.header;
  const isSame = leader.address === message.leader || (id !== undefined && leader.id === id);
  return isSame ? undefined : `a second leader of term ${state.term} beside ${leader.address}`;
}

function logProblem(state: RaftState, message: AppendEntriesRequest): string | undefined {
  const { prevLogIndex, prevLogTerm } = message;
  // A configuration is known to be committed once a later one follows it, even if `commitIndex` lags.
  const through = Math.max(state.commitIndex, state.membership.committed.index);
  if (prevLogIndex > 0 && prevLogIndex <= through && contradicts(state, prevLogIndex, prevLogTerm)) {
    return describeContradiction(`entries after ${prevLogIndex}`);
  }
  for (const { index, term } of message.entries) {
    if (index > through) break;
    if (contradicts(state, index, term)) return describeContradiction(`entry ${index}`);
  }
  return undefined;
}

/** Reports whether the log has a different term at `index`. False for compacted entries, whose terms are unknown. */
function contradicts(state: RaftState, index: LogIndex, term: Term): boolean {
  const localTerm = state.log.termAt(index);
  return localTerm !== undefined && localTerm !== term;
}
