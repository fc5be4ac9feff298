/** The outages that `npm run test:released` compares between two checkouts. */
import { must } from "../../../src/lib/assert.ts";

export type Outage = FaultOutage | ProcedureOutage;

interface Row {
  /** For example `2of3-followers/killed/6s/x5` or `peers-all/leader-ahead/leader-last`. */
  readonly name: string;
  readonly voterCount: number;
  readonly raftMultiplier: number;
}

export interface FaultOutage extends Row {
  readonly victimCount: number;
  readonly hitsLeader: boolean;
  /** A cut server reaches no other agent. A wiped one is killed, and returns with an empty disk and a new node ID. */
  readonly fault: "killed" | "cut" | "wiped";
  readonly durationMs: number;
}

export interface ProcedureOutage extends Row {
  readonly procedure: (typeof procedures)[number][0] | "restore-wiped";
  /** The leader alone has an unacknowledged write, or one follower lacks an acknowledged one. */
  readonly logs: (typeof logStates)[number];
  /** The procedure begins with the former leader, or applies only to it. */
  readonly isLeaderFirst: boolean;
}

/** Victims, voters, and the role that the first victim has. */
const scopes = [
  [1, 1, "all"],
  [1, 2, "leader"],
  [1, 2, "followers"],
  [2, 2, "all"],
  [1, 3, "leader"],
  [1, 3, "followers"],
  [2, 3, "leader"],
  [2, 3, "followers"],
  [3, 3, "all"],
  [2, 5, "leader"],
  [3, 5, "followers"],
  [5, 5, "all"],
] as const;
const faults = ["killed", "cut", "wiped"] as const;

/** Ends within an election's timeout, so it shows most about Raft's timers. */
const commonTiming = { durationMs: 6_000, raftMultiplier: 5 };
/** Rotate over the faults of a scope, which halves the table's cost. 45 s outlast failure detection and a TTL. */
const otherTimings = [
  { durationMs: 45_000, raftMultiplier: 5 },
  { durationMs: 6_000, raftMultiplier: 1 },
  { durationMs: 45_000, raftMultiplier: 1 },
];

function* listFaults(): Generator<FaultOutage> {
  for (const [row, [victimCount, voterCount, role]] of scopes.entries()) {
    for (const [column, fault] of faults.entries()) {
      const other = must(otherTimings[(row + column) % otherTimings.length], "the index is in range");
      for (const timing of [commonTiming, other]) {
        const name = `${victimCount}of${voterCount}-${role}/${fault}/${timing.durationMs / 1_000}s/x${timing.raftMultiplier}`;
        yield { name, voterCount, victimCount, hitsLeader: role !== "followers", fault, ...timing };
      }
    }
  }
}

/** Each procedure, and its rows' names with and without `isLeaderFirst`. */
const procedures = [
  ["peers-all", "leader-first", "leader-last"],
  ["peers-survivor", "leader", "follower"],
  ["force-leave", "leader", "follower"],
  ["leave", "leader", "follower"],
  ["restore", "leader", "follower"],
  ["restore-restarted", "leader-first", "leader-last"],
] as const;
const logStates = ["equal", "leader-ahead", "follower-behind"] as const;

function* listProcedures(): Generator<ProcedureOutage> {
  const cluster = { voterCount: 3, raftMultiplier: commonTiming.raftMultiplier };
  for (const [procedure, first, last] of procedures) {
    for (const logs of logStates) {
      for (const role of [first, last]) {
        yield {
          name: `${procedure}/${logs}/${role}`,
          procedure,
          logs,
          isLeaderFirst: role === first,
          ...cluster,
        };
      }
    }
  }

  // Empty servers have neither logs nor a former leader.
  yield { name: "restore-wiped", procedure: "restore-wiped", logs: "equal", isLeaderFirst: true, ...cluster };
}

export const outages: readonly Outage[] = [...listFaults(), ...listProcedures()];

export function outageNamed(name: string): Outage {
  return must(
    outages.find((one) => one.name === name),
    `the table has the outage ${name}`,
  );
}

export function keepsQuorum({ victimCount, voterCount }: FaultOutage): boolean {
  return 2 * victimCount < voterCount;
}

/** Limit of the wait for a recovery. As a result, it means that the cluster needs an operator. */
export const operatorMs = 150_000;

export type Probe = "reads" | "staleReads" | "writes" | "dns";

/** The cluster's state after an outage. */
export interface Availability {
  readonly failureTolerance: number;
  /** Names of the running agents that fail each probe. */
  readonly failingAgents: Readonly<Record<Probe, readonly string[]>>;
}

/** Times count from the fault if a quorum remains, and otherwise from the return of a quorum. */
export interface Figures extends Availability {
  readonly writesMs: number;
  readonly watchesMs: number;
  readonly registrationsMs: number;
  readonly failedRequests: number;
  readonly lostLocks: number;
}

/** The figures of one seed, or the error that ended its run. */
export type Sample = Figures | string;
