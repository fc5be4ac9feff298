/**
 * Raft configuration: the default, range and effect of each option.
 *
 * Durations are for `raft_multiplier` 1; production clusters scale the timeouts (by 5 by default). Timeouts affect only
 * availability, never safety. Source: protocol/raft.md §4 and hashicorp/raft's Config.
 */

/** A complete, validated configuration. `raftOptionTable` documents each option. */
export interface RaftOptions {
  readonly heartbeatTimeoutMs: number;
  readonly electionTimeoutMs: number;
  readonly leaderLeaseTimeoutMs: number;
  readonly silenceTimeoutMs: number;
  readonly commitTimeoutMs: number;
  readonly appendEntriesMax: number;
  readonly appendBytesMax: number;
  readonly appendInflightMax: number;
  readonly heartbeatInflightMax: number;
  readonly backoffBaseMs: number;
  readonly backoffDoublingsMax: number;
  readonly requestTimeoutMs: number;
  readonly snapshotTimeoutMs: number;
  readonly trailingLogs: number;
  readonly uncommittedEntriesMax: number;
  readonly applyEntriesMax: number;
  readonly applyBytesMax: number;
  readonly windowEntriesMax: number;
  readonly windowBytesMax: number;
  readonly preVote: boolean;
  readonly soleVoterCampaignsAtOnce: boolean;
}

export interface OptionRow<Value> {
  readonly value: Value;
  /** `min` and `max` are inclusive and apply only to numbers. */
  readonly min?: number;
  readonly max?: number;
  readonly help: string;
}

const hourMs = 3_600_000;

/** Every option with its default, range and help. */
export const raftOptionTable: { readonly [Key in keyof RaftOptions]: OptionRow<RaftOptions[Key]> } = {
  heartbeatTimeoutMs: {
    value: 1_000,
    min: 5,
    max: hourMs,
    help: "A follower starts an election after 1 to 2 times this without contact from its leader. Too small: elections under load; too large: long outages.",
  },
  electionTimeoutMs: {
    value: 1_000,
    min: 5,
    max: hourMs,
    help: "A candidate retries after 1 to 2 times this, and later after failed votes. A leader without a quorum steps down after it, and a leadership transfer ends.",
  },
  leaderLeaseTimeoutMs: {
    value: 500,
    min: 5,
    max: hourMs,
    help: "A leader without contact from a quorum for this long holds proposals. Bounds the read lease. At most the heartbeat timeout.",
  },
  silenceTimeoutMs: {
    value: 0,
    min: 0,
    max: hourMs,
    help: "A voter treats a leader that is silent for this long like one that refuses connections. No effect at 0, or from the heartbeat timeout on.",
  },
  commitTimeoutMs: {
    value: 50,
    min: 1,
    max: hourMs,
    help: "Bounds the heartbeat interval. Below 20 ms, it is also the longest time that a new commit index waits for entries to carry it.",
  },
  appendEntriesMax: {
    value: 256,
    min: 1,
    max: 4_096,
    help: "Maximum number of entries in one AppendEntries.",
  },
  appendBytesMax: {
    value: 1_048_576,
    min: 1,
    max: 67_108_864,
    help: "Entries are batched into one AppendEntries until their data exceeds this many bytes.",
  },
  appendInflightMax: {
    value: 16,
    min: 1,
    max: 128,
    help: "Maximum number of in-flight AppendEntries per follower. 1 disables pipelining.",
  },
  heartbeatInflightMax: {
    value: 8,
    min: 1,
    max: 128,
    help: "Maximum number of in-flight heartbeats per follower.",
  },
  backoffBaseMs: {
    value: 10,
    min: 1,
    max: hourMs,
    help: "Backoff after a failed request; doubles from the third consecutive failure.",
  },
  backoffDoublingsMax: {
    value: 10,
    min: 0,
    max: 16,
    help: "Maximum number of times that the backoff doubles. A successful heartbeat ends the backoff.",
  },
  requestTimeoutMs: {
    value: 10_000,
    min: 5,
    max: hourMs,
    help: "Timeout of an AppendEntries or TimeoutNow request.",
  },
  snapshotTimeoutMs: {
    value: hourMs,
    min: 5,
    max: 24 * hourMs,
    help: "Maximum time to send a snapshot; the driver knows its size and may be stricter.",
  },
  trailingLogs: {
    value: 10_240,
    min: 0,
    max: 1e9,
    help: "Trailing entries retained after a snapshot, so that a slow follower can catch up from the log.",
  },
  uncommittedEntriesMax: {
    value: 65_536,
    min: 1,
    max: 1e9,
    help: "Proposals beyond this many uncommitted entries are refused as overloaded.",
  },
  applyEntriesMax: {
    value: 4_096,
    min: 1,
    max: 1e6,
    help: "Maximum number of entries applied to the state machine in one step.",
  },
  applyBytesMax: {
    value: 4_194_304,
    min: 1,
    max: 1e9,
    help: "Entries are batched into one `apply` until their data exceeds this many bytes.",
  },
  windowEntriesMax: {
    value: 4_096,
    min: 0,
    max: 1e7,
    help: "Durable entries kept in memory for followers that keep up.",
  },
  windowBytesMax: {
    value: 16_777_216,
    min: 0,
    max: 1e10,
    help: "Data bytes of durable entries kept in memory.",
  },
  preVote: {
    value: true,
    help: "Enables pre-vote, so that a server that was partitioned does not depose a healthy leader.",
  },
  soleVoterCampaignsAtOnce: {
    value: true,
    help: "A sole voter starts an election immediately on startup, without waiting for a leader.",
  },
};

/** Default values from `raftOptionTable`. */
export const defaultRaftOptions: RaftOptions = Object.freeze(
  Object.fromEntries(Object.entries(raftOptionTable).map(([key, row]) => [key, row.value])),
) as unknown as RaftOptions;

/**
 * Returns the RPC timeout for a response expected within `timeoutMs`.
 *
 * A timeout closes the connection and loses all responses in flight. The margin keeps a slow peer, whose responses are
 * always late, from never being heard at all.
 */
export function rpcTimeoutMs(options: RaftOptions, timeoutMs: number): number {
  return Math.min(3 * timeoutMs, options.requestTimeoutMs);
}

/** Outlasts a round trip of 600 ms and a heartbeat interval. */
const shortLeaseMs = 750;
/** The leader lease timeout at the default `raft_multiplier` of 5. */
const defaultLeaseTimeoutMs = 2_500;

/**
 * Returns the length of the read lease, which a leader announces and a dead leader's followers wait out (R22). Its end
 * deposes nobody, so it can be short. Timeouts above the default indicate slow links, which need the full length.
 */
export function readLeaseMs({ leaderLeaseTimeoutMs }: Pick<RaftOptions, "leaderLeaseTimeoutMs">): number {
  if (leaderLeaseTimeoutMs > defaultLeaseTimeoutMs) return leaderLeaseTimeoutMs;
  return Math.min(leaderLeaseTimeoutMs, shortLeaseMs);
}

/** Validates the options and returns all errors. */
export function checkOptions(options: RaftOptions): readonly string[] {
  const problems: string[] = [];
  for (const key of Object.keys(raftOptionTable) as (keyof RaftOptions)[]) {
    const row = raftOptionTable[key];
    const value = options[key];
    if (typeof value !== typeof row.value) {
      problems.push(`${key} must be a ${typeof row.value}`);
    } else if (typeof value === "number") {
      const min = row.min ?? 0;
      const max = row.max ?? Number.MAX_SAFE_INTEGER;
      if (!Number.isSafeInteger(value)) problems.push(`${key} must be an integer`);
      else if (value < min || value > max) problems.push(`${key} must be between ${min} and ${max}`);
    }
  }

  if (options.leaderLeaseTimeoutMs > options.heartbeatTimeoutMs) {
    problems.push("leaderLeaseTimeoutMs must not exceed heartbeatTimeoutMs");
  }
  if (options.electionTimeoutMs < options.heartbeatTimeoutMs) {
    problems.push("electionTimeoutMs must not be below heartbeatTimeoutMs");
  }
  return problems;
}
