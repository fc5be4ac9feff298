/**
 * Parameters of one seed: cluster size, timing and fault rates.
 *
 * Fault kinds are disabled at random (swarm testing): a little of every fault hides bugs that a lot of one exposes.
 */
import { defaultSilenceTimeoutMs } from "../../src/config/build/build-cluster.ts";
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import { defaultRaftOptions, type RaftOptions } from "../../src/raft/core/options.ts";
import type { DiskPlan } from "./disk.ts";
import type { NetworkPlan } from "./network.ts";
import { drawWallClockPlan, type WallClockPlan } from "./wall-clock.ts";

/** Rates are per 1,000 fault rolls; 0 disables a fault. */
export interface ClusterPlan {
  readonly serverCount: number;
  /** Enables ACLs and a workload that grants and revokes permissions. */
  readonly hasAcls: boolean;
  /** Runs the workload and the checks of `pauses/scenario.ts`. */
  readonly pausesCommands?: boolean;
  /** Runs the scenario of `zones.ts`. */
  readonly zones?: "steady" | "upgrading";
  /** Datacenter of each server, which then has a WAN pool. Client agents are in dc1. */
  readonly datacenters?: readonly string[];
  /** Number of client agents. */
  readonly agentCount: number;
  readonly kvClientCount: number;
  readonly durationMs: number;
  readonly rollMs: number;
  readonly crashRate: number;
  readonly cutRate: number;
  readonly oneWayCutRate: number;
  readonly stallRate: number;
  readonly leaveRate: number;
  readonly transferRate: number;
  /** Rate of the leader's outages in `../histories/short-outages.ts`. */
  readonly shortOutageRate?: number;
  /** Maximum downtime after a crash. Small values restart a host before failure detection. */
  readonly downMs: number;
  /** Maximum partition duration. */
  readonly cutMs: number;
  readonly stallMs: number;
  /** Rate of full-disk faults, which last up to `diskFullMs`. */
  readonly diskFullRate: number;
  readonly diskFullMs: number;
  /** Clock rates vary within 1 ± skew / 1,000. */
  readonly skew: number;
  readonly wallClocks: WallClockPlan;
  readonly network: NetworkPlan;
  readonly disk: DiskPlan;
  /** Scales Raft's timeouts: 1 s, and 500 ms for the leader lease. See `defaultTiming`. */
  readonly raftMultiplier: number;
  /** Entries since the last snapshot that trigger the next one. */
  readonly snapshotThreshold: number;
  readonly trailingLogs: number;
  readonly raftOptions?: Partial<RaftOptions>;
  /** Maximum client think time between operations. */
  readonly thinkMs: number;
  /** Simulated time that long work takes from one yield to the next. */
  readonly stepMs: number;
  /** The scheduler's budget is a sixteenth of it. */
  readonly memoryLimitBytes: number;
}

/** One in this many seeds enables ACLs. */
const accessEvery = 4;

export function drawClusterPlan(seed: number, rng: Rng): ClusterPlan {
  const some = (numerator: number, denominator: number, value: number): number =>
    rng.chance(numerator, denominator) ? 1 + rng.below(value) : 0;
  const of = (values: readonly number[]): number => values[rng.below(values.length)] ?? 0;
  return {
    hasAcls: seed % accessEvery === accessEvery - 1,
    serverCount: of([3, 3, 3, 4, 5]),
    agentCount: rng.below(3),
    kvClientCount: 3 + rng.below(4),
    durationMs: 15_000 + rng.below(25_000),
    rollMs: 500 + rng.below(2_500),
    crashRate: some(2, 3, 250),
    cutRate: some(1, 2, 200),
    oneWayCutRate: some(1, 4, 100),
    stallRate: some(1, 3, 150),
    leaveRate: some(1, 5, 60),
    transferRate: some(1, 4, 100),
    downMs: of([300, 3_000, 30_000]),
    cutMs: of([1_000, 8_000, 30_000]),
    stallMs: of([100, 1_500, 12_000]),
    skew: some(1, 3, 150),
    wallClocks: drawWallClockPlan(rng.fork("wall clocks")),
    network: {
      delayMs: of([1, 4, 20]),
      longDelayMs: 150,
      longDelayRate: some(1, 3, 40),
      lossRate: some(1, 2, 120),
      copyRate: some(1, 3, 100),
    },
    disk: { syncMs: of([1, 5, 20]), slowSyncRate: some(1, 3, 50), lies: false, servesDamage: false },
    raftMultiplier: of([1, 1, 2]),
    snapshotThreshold: of([20, 100, 16_384]),
    trailingLogs: of([0, 10, 10_240]),
    thinkMs: of([40, 150, 400]),
    diskFullRate: some(1, 3, 100),
    diskFullMs: of([500, 5_000, 30_000]),
    stepMs: of([1, 2, 5]),
    memoryLimitBytes: of([32, 64]) * 1024 * 1024,
  };
}

/** The `raftMultiplier` that stands for a configuration without one, which alone has early elections. */
export const defaultTiming = 5;

/** Returns true for half of the seeds. */
export function drawsDefaultTiming(seed: number): boolean {
  return seededRng(seed).fork("timing").chance(1, 2);
}

/** Shortens a plan for the test suite, keeping its fault kinds. */
export function briefPlan(plan: ClusterPlan): ClusterPlan {
  return {
    ...plan,
    durationMs: Math.ceil(plan.durationMs / 3),
    rollMs: Math.ceil(plan.rollMs / 2),
    kvClientCount: 3,
    thinkMs: Math.max(150, plan.thinkMs),
    agentCount: Math.min(1, plan.agentCount),
  };
}

/** Returns the network plan with all faults disabled. */
export function healedNetwork({ network }: ClusterPlan): NetworkPlan {
  return { ...network, longDelayRate: 0, lossRate: 0, copyRate: 0 };
}

/** Scales the product's timeouts, from which Raft derives its read lease. */
export function raftTimeouts(
  multiplier: number,
): Pick<
  RaftOptions,
  "heartbeatTimeoutMs" | "electionTimeoutMs" | "leaderLeaseTimeoutMs" | "silenceTimeoutMs"
> {
  return {
    heartbeatTimeoutMs: defaultRaftOptions.heartbeatTimeoutMs * multiplier,
    electionTimeoutMs: defaultRaftOptions.electionTimeoutMs * multiplier,
    leaderLeaseTimeoutMs: defaultRaftOptions.leaderLeaseTimeoutMs * multiplier,
    silenceTimeoutMs: multiplier === defaultTiming ? defaultSilenceTimeoutMs : 0,
  };
}
