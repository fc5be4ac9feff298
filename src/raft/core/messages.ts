/**
 * The RPC messages of hashicorp/raft as plain values. The transport encodes them.
 *
 * Each RPC has one request and one response. Peers before raft 1.3.7 send no ID or address in the header, so they are
 * identified by the address in `leader` or `candidate`.
 *
 * Source: protocol/raft.md §2.
 */
import type { LogChecksum } from "../../domain/checksums/log-checksums.ts";
import type { LogIndex, Term } from "../../domain/log-index.ts";
import type { Configuration, Entry, ServerId } from "./entry.ts";

/** Raft protocol version of this server. In version 3, server IDs are distinct from addresses. */
export const protocolVersion = 3;

/** RPC header, common to all messages. */
export interface Header {
  readonly protocolVersion: number;
  readonly id?: ServerId;
  readonly address?: string;
  /** Absent from Consul, and until the cluster has one. */
  readonly clusterId?: string;
}

/** Replicates entries. Without entries it is a heartbeat or a commit index update. */
export interface AppendEntriesRequest {
  readonly kind: "appendEntries";
  readonly header: Header;
  readonly term: Term;
  /** Address of the sender. */
  readonly leader: string;
  /** Wire name PrevLogEntry. 0 (with term 0) if the entries start at index 1 or this is a heartbeat. */
  readonly prevLogIndex: LogIndex;
  readonly prevLogTerm: Term;
  readonly entries: readonly Entry[];
  /**
   * Wire name LeaderCommitIndex. 0 in heartbeats, which do not verify the log and so cannot advance the commit index.
   */
  readonly leaderCommit: LogIndex;
  /** The commit index in a heartbeat, which only shows a follower its lag. Absent from Consul. */
  readonly commitHint?: LogIndex | undefined;
  /** The follower's repair that the leader has confirmed, or 0. Absent from leaders that know no repairs. */
  readonly repairId?: number;
  /** Time after sending for which a response lets the leader serve reads. Absent from Consul, and during a restore. */
  readonly leaseMs?: number | undefined;
}

export interface AppendEntriesResponse {
  readonly kind: "appendEntriesResponse";
  readonly header: Header;
  readonly term: Term;
  /** The follower's last index before it handled the request. Lets the leader skip back after a mismatch. */
  readonly lastLog: LogIndex;
  readonly success: boolean;
  /** Set on a log mismatch: the leader should retry from an earlier index without backoff. */
  readonly noRetryBackoff: boolean;
  /** Set while the follower's log is under repair. */
  readonly repairId?: number;
  /** Set while the follower's disk is full or short of space. */
  readonly lacksRoom?: true;
}

/** Requests a vote in `term`. Voters compare the last log index and term with their own (§3.6.1). */
export interface RequestVoteRequest {
  readonly kind: "requestVote";
  readonly header: Header;
  readonly term: Term;
  /** Address of the sender. */
  readonly candidate: string;
  readonly lastLogIndex: LogIndex;
  readonly lastLogTerm: Term;
  /** Set if the leader requested this election. Voters then grant even though they have a leader (§4.2.3). */
  readonly leadershipTransfer: boolean;
}

export interface RequestVoteResponse {
  readonly kind: "requestVoteResponse";
  readonly header: Header;
  readonly term: Term;
  readonly granted: boolean;
  /** Set instead of `granted` by a server whose log is under repair. */
  readonly provisional?: true;
}

/**
 * Asks whether a vote would be granted, without changing the receiver's state. `term` is the sender's term plus one.
 */
export interface RequestPreVoteRequest {
  readonly kind: "requestPreVote";
  readonly header: Header;
  readonly term: Term;
  readonly lastLogIndex: LogIndex;
  readonly lastLogTerm: Term;
  /** The leader's lease, if a refused connection has started this round before the timeout. */
  readonly leaseMs?: number;
}

export interface RequestPreVoteResponse {
  readonly kind: "requestPreVoteResponse";
  readonly header: Header;
  readonly term: Term;
  readonly granted: boolean;
  /** Set instead of `granted` by a server whose log is under repair. */
  readonly provisional?: true;
}

/** Announces a snapshot, whose data follows on the same connection. */
export interface InstallSnapshotRequest {
  readonly kind: "installSnapshot";
  readonly header: Header;
  readonly term: Term;
  /** Address of the sender. */
  readonly leader: string;
  readonly lastLogIndex: LogIndex;
  readonly lastLogTerm: Term;
  readonly configuration: Configuration;
  readonly configurationIndex: LogIndex;
  /** Size of the data. The core sets 0, and the driver fills it in when it opens the snapshot. */
  readonly sizeBytes: number;
  /** CRC-64 of the data. Filled in by the driver; absent from Consul. */
  readonly crc?: Uint8Array;
  /** See `SnapshotMetadata`. Filled in by the driver; absent from Consul. */
  readonly checksums?: readonly LogChecksum[] | undefined;
}

export interface InstallSnapshotResponse {
  readonly kind: "installSnapshotResponse";
  readonly header: Header;
  readonly term: Term;
  readonly success: boolean;
}

/** Makes the target of a leadership transfer campaign immediately (§3.10). Carries no term. */
export interface TimeoutNowRequest {
  readonly kind: "timeoutNow";
  readonly header: Header;
}

export interface TimeoutNowResponse {
  readonly kind: "timeoutNowResponse";
  readonly header: Header;
}

export type RaftRequest =
  | AppendEntriesRequest
  | RequestVoteRequest
  | RequestPreVoteRequest
  | InstallSnapshotRequest
  | TimeoutNowRequest;

export type RaftResponse =
  | AppendEntriesResponse
  | RequestVoteResponse
  | RequestPreVoteResponse
  | InstallSnapshotResponse
  | TimeoutNowResponse;
