/**
 * Runs one seed of the Raft simulation.
 *
 * Phase one injects faults, runs and interrupts recoveries, and checks safety. Phase two heals the faults and requires
 * an election, a commit and catch-up within a deadline. Then a server restarts in the idle cluster, and finally a user
 * snapshot is restored.
 */
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import { defaultRules, type Rules } from "../../src/raft/core/rules.ts";
import type { RaftStatus } from "../../src/raft/core/status.ts";
import { Violation } from "./violation.ts";
import { drawPlan, type Plan } from "./plan.ts";
import { Workload } from "./workload.ts";
import { World } from "./world.ts";

/** Result of a run. `failure` is undefined on success. */
export interface Verdict {
  readonly seed: number;
  readonly failure: string | undefined;
  readonly plan: Plan;
  readonly stepCount: number;
  readonly appliedCount: number;
  readonly acknowledgedCount: number;
  readonly readCount: number;
  readonly leaderCount: number;
  /** Simulated time to converge after healing. */
  readonly healMs: number;
  /** See `World.events`. */
  readonly events: readonly string[];
}

/** Fixed part of the convergence deadline: the election and other costs independent of log length. */
const healMsBase = 3_000;
/** Per-entry part of the deadline: a worst-case round trip and sync, without batching. */
const healMsPerEntry = 40;
/** Without pre-votes, a removed server with a fast clock takes the votes of most terms. */
const disruptedFactor = 10;
/** Deadline of an election with slow disks, in election timeouts. */
const slowElectionTimeouts = 60;
const checkMs = 20;

/** Runs one seed. `log` receives every event and does not affect the run. */
export function runRaftSeed(seed: number, o: { rules?: Rules; log?: (line: string) => void } = {}): Verdict {
  const rng = seededRng(seed);
  const plan = drawPlan(rng.fork("plan"));
  const world = new World({
    plan,
    rules: o.rules ?? defaultRules,
    rng,
    ...(o.log === undefined ? {} : { log: o.log }),
  });
  let failure: string | undefined;
  let healMs = 0;
  try {
    const workload = new Workload(world, plan, rng.fork("workload"));
    world.runUntil(plan.durationMs);
    matchLogs(world);
    world.record(undefined, () => "heal");
    workload.stopFaults();
    if (plan.slowSyncMs.length > 0) electWithSlowDisks(world, workload, plan);
    const goal = world.checkers.appliedIndex + 1;
    const longest = Math.max(...world.servers.map(({ running }) => lengthOf(running.status())));
    const timeoutMs = healMsBase * (plan.options.preVote ? 1 : disruptedFactor) + healMsPerEntry * longest;
    const isHealed = (): boolean =>
      world.checkers.acknowledgedIndex >= goal && hasConverged(world, workload, goal);
    healMs = waitUntil({ world, timeoutMs, what: "converged" }, isHealed);
    workload.stopClients();
    restartOne(world, rng.fork("restart"));
    const isQuiet = (): boolean => hasConverged(world, workload, world.checkers.appliedIndex);
    waitUntil({ world, timeoutMs, what: "quiet" }, isQuiet);
    matchLogs(world);
    restoreWhileIdle(world, workload, timeoutMs);
    restartOne(world, rng.fork("restart again"));
    waitUntil({ world, timeoutMs, what: "quiet again" }, isQuiet);
  } catch (error) {
    // Any exception, from an assertion or a checker, fails this seed.
    failure = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  }
  return {
    seed,
    failure,
    plan,
    stepCount: world.stepCount,
    appliedCount: world.checkers.history.size,
    acknowledgedCount: world.checkers.acknowledgedCount,
    readCount: world.checkers.readCount,
    leaderCount: world.checkers.leaderCount,
    healMs,
    events: world.events,
  };
}

/** Advances time until `holds` and returns the elapsed time. */
export function waitUntil(
  o: { world: World; timeoutMs: number; what: string },
  holds: () => boolean,
): number {
  const startMs = o.world.nowMs;
  while (!holds()) {
    const waitedMs = o.world.nowMs - startMs;
    if (waitedMs >= o.timeoutMs) throw new Violation(`liveness: not ${o.what} within ${waitedMs} ms`);
    o.world.runUntil(o.world.nowMs + checkMs);
  }
  return o.world.nowMs - startMs;
}

/** Restarts the leader, and heals the disks only once it has a successor (R24). */
function electWithSlowDisks(world: World, workload: Workload, { options, multipliers }: Plan): void {
  const leader = workload.leader();
  if (leader !== undefined) {
    world.crash(leader);
    world.restart(leader);
  }
  const timeoutMs = slowElectionTimeouts * options.electionTimeoutMs * Math.max(1, ...multipliers);
  waitUntil({ world, timeoutMs, what: "elected with slow disks" }, () => workload.leader() !== undefined);
  for (const server of world.servers) server.slowSyncMs = 0;
}

/** Restarts a random server, which must catch up even without client traffic. */
function restartOne(world: World, rng: Rng): void {
  const server = world.servers[rng.below(world.servers.length)];
  if (server === undefined) return;
  world.crash(server);
  world.restart(server);
}

/** Restores a snapshot in the idle cluster. A new leader refuses, so it retries until one takes effect. */
function restoreWhileIdle(world: World, workload: Workload, timeoutMs: number): void {
  const { history, appliedIndex } = world.checkers;
  waitUntil({ world, timeoutMs, what: "restored" }, () => {
    if (history.forcedIndex > appliedIndex) return true;
    const status = workload.leader()?.running.status();
    if (status?.commitIndex === status?.lastIndex) workload.restore();
    return false;
  });
}

function lengthOf({ firstIndex, lastIndex }: RaftStatus): number {
  return lastIndex - firstIndex + 1;
}

function matchLogs(world: World): void {
  world.checkers.matchLogs(world.servers.flatMap((server) => server.core ?? []));
}

/** Reports whether there is a leader and every member has applied the history through `goal`. */
function hasConverged(world: World, workload: Workload, goal: number): boolean {
  const leader = workload.leader();
  if (leader === undefined || world.checkers.appliedIndex < goal) return false;
  const { configuration } = leader.running.status();
  return configuration.servers.every(({ id }) => {
    const server = world.servers.find((candidate) => candidate.id === id);
    const { machineIndex = 0, machineDigest = 0 } = server ?? {};
    return machineIndex >= goal && world.checkers.history.has(machineIndex, machineDigest);
  });
}
