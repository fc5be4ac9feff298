/**
 * Parameters of one seed: cluster size, fault rates and Raft options.
 *
 * Fault kinds are disabled at random (swarm testing): a little of every fault hides bugs that a lot of one exposes.
 */
import type { Rng } from "../../src/lib/rng.ts";
import { defaultRaftOptions, type RaftOptions } from "../../src/raft/core/options.ts";

export const recoverySteps = [
  "restore planned",
  "restore stored",
  "restore installed",
  "snapshot sent",
  "snapshot decoding",
  "snapshot stored",
  "snapshot installed",
  "snapshot dropped",
  "repair begun",
  "repair filling",
  "repair complete",
  "peers.json applied",
] as const;
export type RecoveryStep = (typeof recoverySteps)[number];

/** Rates are per 1,000 unless noted; 0 disables a fault. */
export interface Plan extends Recoveries {
  readonly serverCount: number;
  /** Running servers that are not in the initial configuration. */
  readonly spareCount: number;
  readonly options: RaftOptions;
  readonly durationMs: number;
  readonly lossRate: number;
  readonly duplicateRate: number;
  readonly delayMs: number;
  readonly longDelayRate: number;
  /** Keeps requests and responses of each lane in order, as a TCP connection does. */
  readonly keepsOrder: boolean;
  readonly syncMs: number;
  /** Chance of each kind per fault roll. */
  readonly cutRate: number;
  readonly oneWayCutRate: number;
  readonly crashRate: number;
  /** Chance that a server crashes right after persisting a vote and restarts immediately. */
  readonly crashAfterVoteRate: number;
  readonly pauseRate: number;
  readonly snapshotRate: number;
  readonly membershipRate: number;
  readonly transferRate: number;
  /** Clock rates vary within 1 ± skew / 1,000. */
  readonly skew: number;
  /** Maximum downtime after a crash. */
  readonly restartMs: number;
  readonly rollMs: number;
  readonly proposeMs: number;
  readonly readMs: number;
  /** Chance per fault roll of a full disk, lasting up to `diskFullMs`. */
  readonly diskFullRate: number;
  readonly diskFullMs: number;
  /** Chance per fault roll that a server loses its storage. */
  readonly storageLossRate: number;
  /** The loss is damage, after which the server still knows where its log ended. */
  readonly knowsLostEnd: boolean;
  /** Chance per millisecond that a leader which is down or cut off refuses a follower's connection. */
  readonly refusalRate: number;
  /** Time that each sync of a server takes in addition, by its index. Lasts until an election after the healing. */
  readonly slowSyncMs: readonly number[];
  /** Scales the timeouts and the lease of a server, by its index; 1 if absent. */
  readonly multipliers: readonly number[];
}

type Faults = Omit<Plan, "slowSyncMs" | "multipliers" | keyof Recoveries>;

interface Recoveries {
  /** Chances per fault roll of a restore, and of a recovery by `peers.json`. */
  readonly restoreRate: number;
  readonly peersFileRate: number;
  /** A subset, since a recovery that is interrupted early never reaches its later steps. */
  readonly interruptedSteps: readonly RecoveryStep[];
  /** Chance that a server crashes or is cut off after such a step. */
  readonly interruptionRate: number;
  /** Longest time to decode and store a snapshot. */
  readonly snapshotMs: number;
}

export function drawPlan(rng: Rng): Plan {
  const plan = drawFaults(rng);
  const { electionTimeoutMs, preVote } = plan.options;
  const perServer = (draw: () => number): number[] => Array.from({ length: plan.serverCount }, draw);
  const syncMs = rng.below(3 * electionTimeoutMs);
  return {
    ...plan,
    slowSyncMs: preVote && rng.chance(1, 4) ? perServer(() => (rng.chance(2, 3) ? syncMs : 0)) : [],
    multipliers: preVote && rng.chance(1, 4) ? perServer(() => (rng.chance(1, 2) ? 3 : 1)) : [],
    ...drawRecoveries(rng, plan),
  };
}

function drawRecoveries(rng: Rng, { options, storageLossRate }: Faults): Recoveries & Partial<Faults> {
  const slowMs = 4 * options.electionTimeoutMs;
  if (rng.chance(1, 8)) {
    // A successor must replicate while a follower still decodes, which few seeds with other faults allow.
    const calm = { cutRate: 0, oneWayCutRate: 0, crashRate: 0, diskFullRate: 0, storageLossRate: 0 };
    const interruptedSteps = ["snapshot sent", "snapshot dropped"] as const;
    return {
      ...calm,
      restoreRate: 500,
      peersFileRate: 0,
      interruptedSteps,
      interruptionRate: 1_000,
      snapshotMs: slowMs,
    };
  }

  return {
    restoreRate: rng.chance(1, 3) ? 1 + rng.below(300) : 0,
    // The only voter of a recovered cluster must keep its log.
    peersFileRate: storageLossRate === 0 && rng.chance(1, 6) ? 40 : 0,
    interruptedSteps: recoverySteps.filter(() => rng.chance(1, 2)),
    interruptionRate: rng.chance(2, 3) ? 1 + rng.below(1_000) : 0,
    snapshotMs: rng.chance(2, 3) ? 30 : slowMs,
  };
}

export function optionsOf({ options, multipliers }: Plan, serverIndex: number): RaftOptions {
  const multiplier = multipliers[serverIndex] ?? 1;
  return {
    ...options,
    heartbeatTimeoutMs: options.heartbeatTimeoutMs * multiplier,
    electionTimeoutMs: options.electionTimeoutMs * multiplier,
    leaderLeaseTimeoutMs: options.leaderLeaseTimeoutMs * multiplier,
  };
}

function drawFaults(rng: Rng): Faults {
  const some = (numerator: number, denominator: number, value: number): number =>
    rng.chance(numerator, denominator) ? 1 + rng.below(value) : 0;
  const serverCount = [1, 3, 3, 3, 5, 5][rng.below(6)] ?? 3;
  const membershipRate = some(1, 3, 300);
  // Timeouts close to the network latency cause frequent split votes.
  const isTight = rng.chance(1, 4);
  const plan = {
    serverCount,
    spareCount: membershipRate > 0 ? 1 + rng.below(2) : 0,
    options: drawOptions(rng, isTight),
    durationMs: 600 + rng.below(900),
    lossRate: some(1, 2, 200),
    duplicateRate: some(1, 2, 100),
    delayMs: 1 + rng.below(isTight ? 3 : 10),
    longDelayRate: some(1, 3, 60),
    keepsOrder: rng.chance(1, 2),
    syncMs: 1 + rng.below(isTight ? 3 : 12),
    cutRate: some(1, 2, 300),
    oneWayCutRate: some(1, 3, 200),
    crashRate: some(2, 3, 250),
    crashAfterVoteRate: some(1, 4, 600),
    pauseRate: some(1, 4, 150),
    snapshotRate: some(1, 2, 400),
    membershipRate,
    transferRate: some(1, 3, 150),
    skew: some(1, 3, isTight ? 100 : 450),
    restartMs: [5, 30, 120][rng.below(3)] ?? 120,
    rollMs: 10 + rng.below(40),
    proposeMs: 2 + rng.below(15),
    readMs: 5 + rng.below(30),
    diskFullRate: some(1, 3, 200),
    diskFullMs: [10, 100, 400][rng.below(3)] ?? 100,
    storageLossRate: some(1, 3, 400),
    knowsLostEnd: rng.chance(1, 2),
    refusalRate: some(1, 3, 500),
  };
  if (plan.refusalRate === 0) return plan;
  // A refusal shortens the wait only with pre-votes, and with a lease below the timeout.
  const timeoutMs = 2 * plan.options.leaderLeaseTimeoutMs;
  const options = {
    ...plan.options,
    preVote: true,
    heartbeatTimeoutMs: timeoutMs,
    electionTimeoutMs: timeoutMs,
    // Within the lease, which the followers must still wait out.
    silenceTimeoutMs: plan.skew % 2 === 0 ? 0 : Math.ceil(timeoutMs / 3),
  };
  // Most of these plans have the partitions that endanger a lease, and no fault that suspends its check.
  const forLeases = {
    cutRate: 300,
    skew: plan.skew % 25,
    transferRate: 0,
    diskFullRate: 0,
    delayMs: 2,
    syncMs: 2,
  };
  return { ...plan, options, ...(rng.chance(2, 3) && forLeases) };
}

function drawOptions(rng: Rng, isTight: boolean): RaftOptions {
  const timeoutMs = isTight ? 25 : 60;
  return {
    ...defaultRaftOptions,
    heartbeatTimeoutMs: timeoutMs,
    electionTimeoutMs: timeoutMs,
    // The maximum lease gives deposed leaders the most time to do harm.
    leaderLeaseTimeoutMs: rng.chance(1, 2) ? timeoutMs : timeoutMs - 10,
    commitTimeoutMs: 5,
    requestTimeoutMs: 80,
    snapshotTimeoutMs: 200,
    appendEntriesMax: [1, 2, 8, 64][rng.below(4)] ?? 64,
    appendBytesMax: [8, 32, 1_048_576][rng.below(3)] ?? 1_048_576,
    appendInflightMax: [1, 2, 16][rng.below(3)] ?? 16,
    trailingLogs: [0, 3, 20][rng.below(3)] ?? 0,
    windowEntriesMax: [0, 4, 4_096][rng.below(3)] ?? 0,
    windowBytesMax: [0, 64, 65_536][rng.below(3)] ?? 0,
    applyEntriesMax: [1, 5, 1_024][rng.below(3)] ?? 1_024,
    uncommittedEntriesMax: [8, 64, 200][rng.below(3)] ?? 64,
    preVote: !rng.chance(2, 5),
    soleVoterCampaignsAtOnce: rng.chance(1, 2),
  };
}
