/** Startup arguments and status of the Raft core. */
import type { MonotonicMs } from "../../lib/clock.ts";
import type { LogIndex, Term } from "../../domain/log-index.ts";
import type { Rng } from "../../lib/rng.ts";
import type { FollowerStatus, Leader, Role } from "./effects.ts";
import type {
  Configuration,
  ConfigurationCodec,
  Entry,
  HardState,
  LogEnd,
  LogView,
  ServerId,
  SnapshotMetadata,
} from "./entry.ts";
import type { RaftOptions } from "./options.ts";
import type { Rules } from "./rules.ts";

/**
 * Arguments of `new RaftCore(start)`. `log`, `hardState` and `snapshot` are the persisted state; a fresh disk has `{
 * term: 0, votedFor: undefined }`. The state machine must be at `snapshot`, or empty without one.
 */
export interface RaftStart {
  readonly id: ServerId;
  /** Advertised address, sent as `leader` and `candidate`. */
  readonly address: string;
  readonly options: RaftOptions;
  readonly rng: Rng;
  readonly codec: ConfigurationCodec;
  /** Validates a replicated command and returns the error, if any. By default all commands are valid. */
  readonly commandProblem?: (entry: Entry) => string | undefined;
  /** Tests whether all these voters take part in an election after `silenceTimeoutMs`. By default they do. */
  readonly electsEarly?: ((voters: readonly ServerId[]) => boolean) | undefined;
  readonly log: LogView;
  readonly hardState: HardState;
  readonly snapshot: SnapshotMetadata | undefined;
  /** Something outside the stores shows that this server has had a log, even if they are empty. */
  readonly wasMember?: boolean | undefined;
  /** A random ID, for a cluster that has none and consists of this server. */
  readonly newClusterId?: string | undefined;
  readonly nowMs: MonotonicMs;
  /** Overrides `defaultRules`. Only for mutation tests of the simulator. */
  readonly rules?: Rules;
}

/** Status of a core between two steps. */
export interface RaftStatus {
  readonly id: ServerId;
  readonly clusterId: string | undefined;
  readonly role: Role;
  readonly term: Term;
  readonly votedFor: string | undefined;
  readonly leader: Leader | undefined;
  /** See `ConsensusStatus`. */
  readonly isDiverged: boolean;
  readonly contradictsLeader: boolean;
  readonly unfollowedLeader: Leader | undefined;
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /** Highest durable index. */
  readonly durableIndex: LogIndex;
  readonly commitIndex: LogIndex;
  /** See `ConsensusStatus`. */
  readonly leaderCommitIndex: LogIndex;
  /** Highest index handed to the state machine. */
  readonly appliedIndex: LogIndex;
  readonly snapshotIndex: LogIndex;
  readonly snapshotTerm: Term;
  /** Latest configuration, committed or not. */
  readonly configuration: Configuration;
  readonly configurationIndex: LogIndex;
  readonly committedConfiguration: Configuration;
  readonly committedConfigurationIndex: LogIndex;
  /** Time of the last leader contact; undefined on a leader and before the first contact. */
  readonly lastContactMs: MonotonicMs | undefined;
  /** See `RaftState`. */
  readonly normalTimeoutAtMs: number | undefined;
  readonly deposedAtMs: number | undefined;
  readonly diskProblem: "full" | "stalled" | undefined;
  /** Set while the log is under repair. See `HardState`. */
  readonly repair: LogEnd | undefined;
  /** On a leader only. */
  readonly followers: readonly FollowerStatus[];
  /** Time of a leader's last contact with a quorum; infinite for a sole voter. */
  readonly quorumContactMs: number | undefined;
  /** Time after which a leader is cut off (R23); infinite in other roles. */
  readonly cutOffAtMs: number;
  /** Expiry time of the read lease; `-Infinity` without one. */
  readonly leadsUntilMs: number;
}
