/**
 * Interfaces between the server layer, the consensus engine and the state machine.
 *
 * Code above this interface does not depend on Raft, so the engine can be replaced.
 */
import type { SlicedWork } from "../lib/async/sliced-work.ts";
import * as codes from "../domain/errors/codes.ts";
import { ProconsulError } from "../lib/errors.ts";
import type { ByteSource } from "../lib/bytes/byte-stream.ts";
import type { EncodedChunks, SizedChunks } from "../lib/bytes/sized-chunks.ts";

/** There is no leader, or this server does not know it. */
export class NoLeaderError extends ProconsulError {
  readonly code = "no-leader";
  constructor() {
    super(codes.noLeader.text);
  }
}

/** This server is not the leader, and the proposal will never be applied. */
export class NotLeaderError extends ProconsulError {
  readonly code = "not-leader";
  constructor() {
    super(codes.notLeader.text);
  }
}

/** Leadership was lost after the proposal was accepted. It may or may not be applied. */
export class LeadershipLostError extends ProconsulError {
  readonly code = "leadership-lost";
  constructor() {
    super(codes.leadershipLost.text);
  }
}

/** One member of the replicated configuration. */
export interface ConsensusServer {
  readonly id: string;
  /** host:port of its RPC listener. */
  readonly address: string;
  readonly voter: boolean;
}

export type ConsensusRole = "follower" | "candidate" | "leader" | "shutdown";

export interface ConsensusStatus {
  readonly role: ConsensusRole;
  /** Absent until one is committed, and with an external log. */
  readonly clusterId?: string | undefined;
  readonly term: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastSnapshotIndex: number;
  readonly lastSnapshotTerm: number;
  /** Size of the state in the last snapshot. */
  readonly lastSnapshotBytes?: number;
  /** Size of the entries that were applied since. */
  readonly newLogBytes?: number;
  /** Index through which a new server gets a snapshot instead of the entries of this log. */
  readonly compactedIndex?: number;
  readonly leaderId: string | undefined;
  readonly leaderAddress: string | undefined;
  readonly servers: readonly ConsensusServer[];
  readonly configurationIndex: number;
  /** Milliseconds since the last contact with the leader; 0 on the leader, `undefined` if never. */
  readonly lastContactMs: number | undefined;
  /** Monotonic time of the normal election timeout, while this server has given up a silent leader before it. */
  readonly normalTimeoutAtMs?: number | undefined;
  /** Monotonic time at which this server last stopped leading without a handover. */
  readonly deposedAtMs?: number | undefined;
  /** Highest commit index that the latest leader has announced, even if this log lags. At least `commitIndex`. */
  readonly leaderCommitIndex?: number;
  /** Milliseconds since a leader's last contact with a quorum; 0 for a sole voter, `undefined` in other roles. */
  readonly quorumContactMs?: number | undefined;
  /**
   * True on a leader that has heard no quorum for the leader lease timeout. It may have a successor, and must decide
   * nothing. Unlike a `leaseMs` of 0, this excludes a new leader, a leadership transfer and a short pause.
   */
  readonly isCutOff?: boolean;
  /**
   * True while this server rejects its latest leader, whose log contradicts this server's snapshot. An interrupted
   * restore or `peers.json` leaves such a snapshot. The server's indexes then say nothing about that leader's log.
   */
  readonly isDiverged?: boolean;
  /** True while this server follows its leader, but refuses a log that contradicts its committed entries. */
  readonly contradictsLeader?: boolean;
  /** The leader that a diverged server hears. Only forwarding may use it: see `forwardingTarget`. */
  readonly unfollowedLeader?: { readonly id: string | undefined; readonly address: string } | undefined;
  /** True on the first leader after a quorum of the voters has lost its logs, and on one whose raise has failed. */
  readonly mayLackWrites?: boolean;
  /** True once this leader has raised the index, so that fencing tokens exceed those of the lost writes. */
  readonly hasRaisedIndex?: boolean;
  /** Address of the candidate that got this server's vote in `term`. */
  readonly votedFor?: string | undefined;
  /** Set while this server cannot store entries or votes. */
  readonly diskProblem?: "full" | "stalled" | undefined;
  /** True while this server lives on its reserve of disk space. */
  readonly isDiskShort?: boolean | undefined;
  /**
   * Set while this server withholds its vote until a leader has filled its log: an index that its lost log had reached,
   * or 0 if the server is new or was wiped.
   */
  readonly repairFromIndex?: number | undefined;
  /** The latest damage of stored data that this process has found. */
  readonly damage?: FoundDamage | undefined;
  /** Milliseconds until the read lease expires. Positive only on a leader. If absent, the role decides. */
  readonly leaseMs?: number;
  /** Absent if the servers hold the log themselves. */
  readonly externalLog?: ExternalLog;
}

export interface FoundDamage {
  /** Names the file. */
  readonly message: string;
  readonly isRepaired: boolean;
}

/** A store outside the servers that holds the log and provides the quorum. */
export interface ExternalLog {
  /** Name of the engine, such as "etcd". */
  readonly engine: string;
  /** Endpoints and prefix, for messages. */
  readonly location: string;
  /** Reason why this server cannot use the store now; `undefined` if it can. */
  readonly problem: string | undefined;
  /** Set if the store has lost entries, so that a restart of this server may destroy their only copy. */
  readonly hasLostEntries?: boolean;
}

/** The end of the log that another running server has applied. */
export interface PeerPosition {
  readonly name: string;
  readonly index: number;
  readonly term: number;
}

/** Returns engine and location of an external log, for operators; "" if there is none. */
export function describeExternalLog({ externalLog }: Pick<ConsensusStatus, "externalLog">): string {
  return externalLog === undefined ? "" : `${externalLog.engine} (${externalLog.location})`;
}

/**
 * Reports whether a majority of the voters is needed to elect a leader and to commit. Otherwise the log is external:
 * any single voter can lead, no server holds data that matters, and there is no quorum of servers to lose or recover.
 */
export function serversFormQuorum(status: Pick<ConsensusStatus, "externalLog">): boolean {
  return status.externalLog === undefined;
}

/** Returns the leader that serves this server's callers, unless it is unknown or this server. */
export function forwardingTarget(
  status: ConsensusStatus,
): Pick<ConsensusServer, "id" | "address"> | undefined {
  const { role, leaderId, leaderAddress, unfollowedLeader } = status;
  const id = leaderId ?? unfollowedLeader?.id;
  const address = leaderAddress ?? unfollowedLeader?.address;
  return role === "leader" || id === undefined || address === undefined ? undefined : { id, address };
}

/** A replicated log that applies to the local `StateMachine`. */
export interface Consensus {
  status(): ConsensusStatus;
  /** Returns `status().isDiverged` without building a status, since each token resolution asks. */
  isDiverged?(): boolean;
  /**
   * Replicates a command and resolves with the state machine's result, once it is durable on a quorum and applied
   * locally. `decoded` may carry the command in memory, to skip decoding. Rejects with `NotLeaderError` or
   * `LeadershipLostError`.
   */
  propose(command: Uint8Array, decoded?: unknown): Promise<unknown>;
  /**
   * Reports whether new data of this size would use the disk reserve of the leader, or of a follower that its quorum
   * needs. `propose` does not check this.
   */
  lacksRoom?(bytes: number): boolean;
  /** Reports whether this server has no space left beyond the room for an election and a compaction. */
  isReserveSpent?(): boolean;
  /** Replicates a cluster ID, by default a random one. No peer may have another. Rejects like `propose`. */
  proposeClusterId?(id?: string): Promise<void>;
  /** Resolves when everything committed before the call is applied here. */
  barrier(): Promise<void>;
  /** Resolves once a quorum has confirmed, after the call, that this server is still the leader. */
  verifyLeader(): Promise<void>;
  /** Calls `listener` immediately and on each change. Dispose to unsubscribe. */
  onLeadership(listener: (leading: boolean, term: number) => void): Disposable;
  /** Calls `listener` when this server begins to follow a leader. Dispose to unsubscribe. */
  onFollowing?(listener: () => void): Disposable | undefined;
  addServer(server: ConsensusServer): Promise<void>;
  removeServer(id: string): Promise<void>;
  /** Makes a voter a non-voter, which follows the log but is no candidate. `addServer` never does that. */
  demoteServer(id: string): Promise<void>;
  /** Transfers leadership to the given server, or to the most up-to-date voter. */
  transferLeadership(id?: string): Promise<void>;
  /** Captures the applied state for a backup. Works without a usable disk. */
  snapshot(): Promise<ConsensusSnapshot>;
  /**
   * Takes a snapshot, and starts to discard this server's log through an applied index, trailing entries included.
   * With an external log, only the leader may call it, and it schedules the snapshot from which new servers start.
   */
  compactLog?(throughIndex: number): Promise<void>;
  /**
   * Replaces the state on every server, and resolves when a quorum has it. The log continues after `lastIndex`, the
   * last index that clients of the archive's cluster may have seen. In-flight proposals may be aborted. A state that
   * is corrupt, fails `check` or does not fit in memory changes nothing. A planner is called after `check`, and that
   * after the last chunk, even if the leadership has ended while the chunks arrived.
   */
  restore(state: ByteSource, lastIndex?: number | RestorePlanner, check?: StateCheck): Promise<void>;
  close(): Promise<void>;
}

/** Adapts a restore to a cluster whose writes continue while the new state is encoded. */
export interface RestorePlanner {
  lastIndex(): number;
  /** Runs once the writes have stopped. Returns true if it has changed the state, which is then encoded again. */
  revise(): SlicedWork<boolean> | boolean;
}

/** Inspects or amends a snapshot in the form to which the state machine has decoded it. Throws to refuse it. */
export type StateCheck = (decoded: unknown, encode: LoadedState["encode"]) => SlicedWork<void>;

export interface ConsensusSnapshot {
  readonly id: string;
  readonly index: number;
  readonly term: number;
  readonly servers: readonly ConsensusServer[];
  readonly configurationIndex: number;
  /** As `StateMachine.snapshot` returns it. */
  readonly state: EncodedChunks;
  /**
   * The same bytes in other chunks, which need no encoding. Reading them verifies the engine's stored snapshot, and
   * throws if that is damaged or its disk fails. Iterate at most once.
   */
  readonly stored?: SizedChunks;
}

/** A long command between two of its turns. Readers see the state before it, and no other command may begin. */
export class PausedCommand {
  /** Runs a turn of well under a millisecond. Returns like `StateMachine.apply`. */
  readonly resume: () => unknown;

  constructor(resume: () => unknown) {
    this.resume = resume;
  }
}

/** Returns the result of `StateMachine.apply`, and runs a paused command to its end for that. */
export function completeCommand(outcome: unknown): unknown {
  let last = outcome;
  while (last instanceof PausedCommand) last = last.resume();
  return last;
}

/** Passes on the outcome of `StateMachine.apply`, and calls `listener` with the result once the command has ended. */
export function onCommandEnd(outcome: unknown, listener: (result: unknown) => void): unknown {
  if (outcome instanceof PausedCommand) {
    return new PausedCommand(() => onCommandEnd(outcome.resume(), listener));
  }
  listener(outcome);
  return outcome;
}

/** Runs `work` as the first turns of a command, one step each, and continues with `apply`. Returns like that. */
export function applyAfter<T>(work: SlicedWork<T>, apply: (value: T) => unknown): unknown {
  const step = work.next();
  return step.done === true ? apply(step.value) : new PausedCommand(() => applyAfter(work, apply));
}

/** The deterministic state machine that the log drives. */
export interface StateMachine {
  /**
   * Applies one command, and returns its result or a `PausedCommand`. Throws only on a bug: rejections are part of the
   * result.
   */
  apply(index: number, command: Uint8Array, decoded?: unknown): unknown;
  /**
   * Decodes a command for `apply`. Returns `undefined` for an ignored command type. Throws `DecodeError` if it is
   * invalid.
   */
  decode(command: Uint8Array): unknown;
  /**
   * Captures the state at once, unaffected by later applies. Each iteration encodes the same chunks anew. No command
   * may be paused.
   */
  snapshot(): EncodedChunks;
  /** Begins to decode a snapshot without touching the current state, which may change meanwhile. */
  load(): StateLoader;
}

export interface StateLoader {
  /**
   * Decodes the next chunk, and retains no view of it. Leaves its errors to `end`, so that the source can first report
   * a wrong checksum.
   */
  write(chunk: Uint8Array): SlicedWork<void>;
  /** Throws `DecodeError`, or the error of `check`. */
  end(check?: StateCheck): SlicedWork<LoadedState>;
}

export interface LoadedState {
  /** Replaces the current state at once. */
  readonly install: () => void;
  /** Returns a snapshot of the loaded state, with the amendments of the check. */
  readonly encode: () => EncodedChunks;
}
