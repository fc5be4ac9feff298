/**
 * Inputs and effects of the Raft core: the complete contract with its driver. `Effects` corresponds to etcd/raft's
 * Ready.
 *
 * The driver batches inputs, calls `core.step(inputs)` and executes the effects:
 *
 *     sockets, timers, disk ── inputs ──▶ core ── effects ──▶ sockets, timers, disk, state machine
 *
 * The driver must:
 * - start each batch with `clock`;
 * - answer every request in `send`, `sendAfterWrite` or `sendSnapshot` with exactly one `response` or `failed`, within
 *   `timeoutMs`, and keep the order of requests per lane and server;
 * - perform writes in token order, and report `written` only when that write and all earlier ones are durable and
 *   visible in the `LogView` (several writes may share one fsync).
 *
 * The core replies to every inbound `request` exactly once, in any order.
 */
import type { MonotonicMs } from "../../lib/clock.ts";
import type { LogIndex, Term } from "../../domain/log-index.ts";
import type {
  Configuration,
  Entry,
  HardState,
  ServerId,
  SnapshotEnd,
  SnapshotMetadata,
  Suffrage,
} from "./entry.ts";
import type { InstallSnapshotRequest, RaftRequest, RaftResponse } from "./messages.ts";

/** A proposed entry. The core assigns its index and term. */
export interface Proposal {
  /** A command, a barrier or a `clusterIdEntry`. Only the core creates the other types. */
  readonly type: number;
  readonly data: Uint8Array;
  readonly extensions?: Uint8Array;
}

/** A single-server membership change (§4.1). Idempotent: a change that has no effect still appends an entry. */
export type ConfigurationChange =
  /** Adds a voter, or promotes a nonvoter, or moves a server to a new address. */
  | { readonly kind: "addVoter"; readonly id: ServerId; readonly address: string }
  /** Adds a nonvoter, or moves a server to a new address; never demotes. */
  | { readonly kind: "addNonvoter"; readonly id: ServerId; readonly address: string }
  | { readonly kind: "demoteVoter"; readonly id: ServerId }
  | { readonly kind: "removeServer"; readonly id: ServerId };

/** Inputs to the core. Unless noted otherwise, the driver chooses the IDs and the effects echo them. */
export type Input =
  /**
   * The current time, and the core's only clock. Must not decrease.
   *
   * Every message that arrived by `lastHeardMs` (default `nowMs`) is in this or an earlier step. The election timeout
   * and the step-down are checked against it. Otherwise a process paused for longer than a timeout would campaign or
   * step down while heartbeats wait unread in its sockets.
   */
  | { readonly kind: "clock"; readonly nowMs: MonotonicMs; readonly lastHeardMs?: MonotonicMs }
  /** An RPC from a peer. Yields an `Outgoing` reply with the same `inboundId`. `from` is echoed in `refused`. */
  | {
      readonly kind: "request";
      readonly inboundId: number;
      readonly message: RaftRequest;
      readonly from?: string | undefined;
    }
  /** A peer's response to the core's request `requestId`. */
  | {
      readonly kind: "response";
      readonly requestId: number;
      readonly message: RaftResponse;
      readonly from?: string | undefined;
    }
  /** The request got no response, or only an error (`remoteError`, such as "unexpected command"). */
  | { readonly kind: "failed"; readonly requestId: number; readonly remoteError?: string }
  /** A server has closed its connections, and refused a new one. Only a hint: it may be false or outdated. */
  | { readonly kind: "connectionRefused"; readonly by: ServerId }
  /** Appends the entries in order, all or none. Yields a `proposed` or `refused` outcome, later if it is held (R23). */
  | { readonly kind: "propose"; readonly proposalId: number; readonly entries: readonly Proposal[] }
  /** Same outcomes as `propose`. With `prevIndex`, refused unless the latest configuration is at that index. */
  | {
      readonly kind: "changeConfiguration";
      readonly proposalId: number;
      readonly change: ConfigurationChange;
      readonly prevIndex?: LogIndex;
    }
  /** Writes the initial configuration, or yields `changeInvalid` if the server has state. Outcomes as for `propose`. */
  | { readonly kind: "bootstrap"; readonly proposalId: number; readonly configuration: Configuration }
  /** Transfers leadership to `to`, or to the most up-to-date voter. Yields `transferred` or `refused`. */
  | { readonly kind: "transferLeadership"; readonly proposalId: number; readonly to?: ServerId }
  /**
   * Reserves a log index for restoring a user snapshot whose own index is `index`. Yields `restorePlanned` or
   * `refused`. Nothing is appended until the driver reports `restored` or `restoreFailed`.
   */
  | { readonly kind: "planRestore"; readonly proposalId: number; readonly index: LogIndex }
  /**
   * The planned snapshot is stored and loaded into the state machine. Valid only right after a step that left
   * `core.isRestoring(proposalId)` true. Yields `proposed` for the no-op that follows the snapshot.
   */
  | {
      readonly kind: "restored";
      readonly proposalId: number;
      readonly checksums?: SnapshotMetadata["checksums"];
    }
  /** The planned snapshot is not in the store, and never will be; normal operation resumes. Ignored if not planned. */
  | { readonly kind: "restoreFailed"; readonly proposalId: number }
  /** ReadIndex request: confirms leadership with a quorum after this input. Yields `verified` or `refused`. */
  | { readonly kind: "verifyLeader"; readonly proposalId: number }
  /** The write `token` and all before it are durable. */
  | { readonly kind: "written"; readonly token: number }
  /**
   * The next write failed because the disk is full, or has now succeeded. Meanwhile the driver queues writes and
   * retries them in order; `written` reports them as usual.
   */
  | { readonly kind: "diskFull"; readonly isFull: boolean }
  /** The server lives on its reserve of disk space, or has room again. It still stores entries and votes. */
  | { readonly kind: "diskShort"; readonly isShort: boolean }
  /** The write in progress has stalled, or has finally completed. */
  | { readonly kind: "diskHangs"; readonly hangs: boolean }
  /** A snapshot at or below the applied index is durable. `through` overrides `trailingLogs`, as in `compact`. */
  | {
      readonly kind: "snapshotTaken";
      readonly snapshot: SnapshotMetadata;
      readonly through?: LogIndex | undefined;
    }
  /** Discards the entries that the snapshot covers, trailing ones included, but none after `through`. */
  | { readonly kind: "compact"; readonly through?: LogIndex }
  /** The data requested by `receiveSnapshot` is complete and durable, or was lost (`ok: false`). */
  | { readonly kind: "snapshotReceived"; readonly inboundId: number; readonly ok: boolean };

/**
 * Connection class of a request. Order is preserved within a lane, but not across lanes. Heartbeats have their own
 * lane, so that large appends cannot delay them and trigger an election.
 */
export type Lane = "heartbeat" | "replicate" | "control";

export interface OutgoingRequest {
  readonly kind: "request";
  /** Assigned by the core and unique while in flight. Echoed in `response` and `failed`. */
  readonly requestId: number;
  readonly to: ServerId;
  /** Address from the configuration. The driver may use a newer one. */
  readonly address: string;
  readonly lane: Lane;
  /** The driver reports `failed` if no response arrives within this time. */
  readonly timeoutMs: number;
  readonly message: RaftRequest;
}

/** Reply to an inbound request: a message, or an error string that peers match on. */
export type OutgoingReply =
  | { readonly kind: "reply"; readonly inboundId: number; readonly message: RaftResponse }
  | { readonly kind: "reply"; readonly inboundId: number; readonly error: string };

export type Outgoing = OutgoingRequest | OutgoingReply;

/** One atomic storage write: truncate, then append, together with the hard state. */
export interface LogWrite {
  /** Sequence number; increases by one with each write. */
  readonly token: number;
  /** New hard state, or undefined if unchanged. */
  readonly hardState: HardState | undefined;
  /** Discard the whole log; it continues after this index. */
  readonly restartAfter: LogIndex | undefined;
  /** Discard this entry and all later ones. */
  readonly truncateFrom: LogIndex | undefined;
  /** Entries to append, contiguous with the remaining log. */
  readonly entries: readonly Entry[];
}

/** Streams the snapshot named by `message` to a follower. Completed like any other request. */
export interface SendSnapshot {
  readonly requestId: number;
  readonly to: ServerId;
  readonly address: string;
  readonly message: InstallSnapshotRequest;
}

/** Stream this inbound snapshot to disk, fsync and verify it, then report `snapshotReceived`. */
export interface ReceiveSnapshot {
  readonly inboundId: number;
  readonly message: InstallSnapshotRequest;
  /** Echoed from the input. */
  readonly from: string | undefined;
}

/** A message that violates the protocol and was rejected without effect. The driver counts and logs it. */
export interface RefusedMessage {
  readonly message: RaftRequest | RaftResponse;
  /** Echoed from the input. */
  readonly from: string | undefined;
  /** Description of the violation. */
  readonly problem: string;
}

/** Why a proposal, change, transfer or read was refused. Nothing was appended. */
export type RefusalReason =
  | "notLeader"
  /** Leadership ended before the read or transfer completed. Not used for proposals. */
  | "leadershipLost"
  | "transferInProgress"
  | "restoreInProgress"
  /** The leader's disk is full, and no voter could take over. */
  | "diskFull"
  /** The leader's disk has stalled, and no voter could take over. */
  | "diskHangs"
  /** Too many uncommitted entries. */
  | "overloaded"
  /** A previous configuration change or this term's no-op is not yet committed. Retryable. */
  | "changePending"
  /** Invalid for the current configuration: unknown server, address in use, last voter, or wrong `prevIndex`. */
  | "changeInvalid"
  /** The transfer target is not a voter, or is the leader itself. */
  | "targetInvalid"
  /** The target did not take over within the election timeout; this server remains leader. */
  | "transferTimedOut";

export type Outcome =
  /** Appended as `firstIndex` … `firstIndex + count - 1` in `term`; not yet committed. */
  | {
      readonly kind: "proposed";
      readonly proposalId: number;
      readonly firstIndex: LogIndex;
      readonly count: number;
      readonly term: Term;
    }
  /** Leadership was confirmed after the request. A read is linearizable once `readIndex` has been applied. */
  | { readonly kind: "verified"; readonly proposalId: number; readonly readIndex: LogIndex }
  /** Store the user snapshot under this mark, whose index and term no log entry has. */
  | {
      readonly kind: "restorePlanned";
      readonly proposalId: number;
      readonly metadata: SnapshotMetadata;
    }
  /** Another server took over. */
  | { readonly kind: "transferred"; readonly proposalId: number }
  | { readonly kind: "refused"; readonly proposalId: number; readonly reason: RefusalReason };

export type Role = "follower" | "candidate" | "leader";

/** The leader known to this server. */
export interface Leader {
  /** Undefined for an old peer that sends no ID and whose address is not in the configuration. */
  readonly id: ServerId | undefined;
  readonly address: string;
}

/** The state after a change of role, term or known leader. */
export interface Leadership {
  readonly role: Role;
  readonly term: Term;
  readonly leader: Leader | undefined;
  /** Set on a leader whose log records that a quorum of the voters has lost its logs. */
  readonly mayHaveLostEntries?: true;
}

/** Actions for the driver, to be executed in field order unless noted otherwise. */
export interface Effects {
  /** May be sent immediately, in parallel with `write` (§10.2.1). */
  readonly send: readonly Outgoing[];
  /** Must be durable before the driver reports `written`. */
  readonly write: LogWrite | undefined;
  /**
   * Must be held until the latest write, from this step or an earlier one, is durable. These messages acknowledge votes
   * or entries, which a crash must not undo (R3). Empty if no write is pending.
   */
  readonly sendAfterWrite: readonly Outgoing[];
  readonly receiveSnapshot: readonly ReceiveSnapshot[];
  readonly sendSnapshot: readonly SendSnapshot[];
  /** Received snapshots to delete before the next one is stored, so that a restart cannot load them. */
  readonly dropSnapshots: readonly SnapshotEnd[];
  readonly refused: readonly RefusedMessage[];
  /** Restore the state machine from this received snapshot, after all earlier `apply` and before this one. */
  readonly installSnapshot: SnapshotMetadata | undefined;
  /** Newly committed entries in index order, each exactly once. Includes no-ops and configurations. */
  readonly apply: readonly Entry[];
  readonly outcomes: readonly Outcome[];
  /** Set on step-down. Proposals from this index on have an unknown outcome: the next leader may commit them. */
  readonly lostFrom: LogIndex | undefined;
  /**
   * Set when the leader cannot write and no voter takes over. Proposals from this index on have an unknown outcome:
   * they may commit much later, or be lost.
   */
  readonly stuckFrom: LogIndex | undefined;
  /** Set when role, term or leader changed in this step. */
  readonly leadership: Leadership | undefined;
  /** The log may be compacted through this index, lazily and after earlier writes. */
  readonly compactThrough: LogIndex | undefined;
  /** True if more committed entries remain than `apply` holds. The next step returns them. */
  readonly hasMore: boolean;
  /** Deadline for the next step. If it has already passed, step after handling pending I/O. */
  readonly wakeAtMs: MonotonicMs | undefined;
}

/** The leader's view of a follower's suffrage and progress, for operators. */
export interface FollowerStatus {
  readonly id: ServerId;
  readonly address: string;
  readonly suffrage: Suffrage;
  readonly matchIndex: LogIndex;
  readonly nextIndex: LogIndex;
  readonly lastContactMs: MonotonicMs | undefined;
}
