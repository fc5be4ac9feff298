/** Runs two to four recoveries in a row, and then crashes the leader. */
import { must } from "../../../../src/lib/assert.ts";
import { seededRng, type Rng } from "../../../../src/lib/rng.ts";
import { pick } from "../../../agents/scenario.ts";
import { keysOf } from "../../../quorum/recovery.ts";
import { Violation } from "../../../raft/violation.ts";
import { leaderOf } from "../../convergence.ts";
import type { SimHost } from "../../host.ts";
import { drawsDefaultTiming } from "../../plan.ts";
import { actions, playInterlude, type Action } from "./actions.ts";
import { isPeerOf, Observer } from "./observer.ts";
import { SequenceWorld, type SequenceOptions } from "./world.ts";

export const alarmMsMax = 30_000;
/** Covers a comparison of the logs and a poll of autopilot. */
export const falseHealthMsMax = 14_000;
const failoverMsMax = 30_000;

/** Histories part when some servers go on without the others, and meet when those return. */
const parting: readonly Action[] = ["peers-some", "peers-some", "recover"];
const meeting: readonly Action[] = ["peers-all", "peers-all", "return"];
const anyAction = Object.keys(actions) as readonly Action[];

export type Script = readonly (readonly [name: string, play: (world: SequenceWorld) => string])[];

export interface Failover {
  /** Autopilot's verdict before the crash: all servers are healthy, and one may fail. */
  readonly lookedSafe: boolean;
  /** Acknowledged writes that the leader had, and that its successor lacks. */
  readonly lost: readonly string[];
  readonly keptCount: number;
  readonly isServed: boolean;
}

export interface SequenceVerdict {
  /** The cluster, and each action with the servers that it took. */
  readonly title: string;
  readonly failure: string | undefined;
  readonly hasContradiction: boolean;
  /** The longest time for which peers have contradicted each other without an alarm. */
  readonly silentMs: number;
  /** The longest time for which a server has counted as healthy with other data than its leader. */
  readonly falseHealthMs: number;
  readonly falseAcknowledgers: readonly string[];
  /** Acknowledged writes that the leader lacks after the last action, apart from those that a restore discarded. */
  readonly supersededCount: number;
  /** Undefined if the last action leaves no leader. */
  readonly failover: Failover | undefined;
}

export function runSequenceSeed(seed: number, options: Partial<SequenceOptions> = {}): SequenceVerdict {
  const rng = seededRng(seed).fork("sequence");
  const drawn = {
    serverCount: pick(rng, [3, 3, 5]),
    hasAcls: rng.chance(1, 2),
    hasDefaultTiming: drawsDefaultTiming(seed),
  };
  const script = drawActions(rng).map((name) => [name, actions[name]] as const);
  return runSequence(seed, script, { ...drawn, ...options });
}

function drawActions(rng: Rng): readonly Action[] {
  const count = 2 + rng.below(3);
  return Array.from({ length: count }, (_, at) => {
    const likely = at === 0 ? parting : at === count - 1 ? meeting : anyAction;
    return pick(rng, rng.chance(3, 4) ? likely : anyAction);
  });
}

export function runSequence(seed: number, script: Script, options: SequenceOptions): SequenceVerdict {
  const world = new SequenceWorld(seed, options);
  const observer = new Observer(world);
  const played: string[] = [];

  let outcome: Pick<SequenceVerdict, "supersededCount" | "failover"> | undefined;
  let crash: string | undefined;
  try {
    form(world);
    for (const [name, play] of script) {
      playInterlude(world);
      world.log(`OPERATOR ${name}`);
      played.push(`${name}(${play(world)})`);
    }

    world.pass(alarmMsMax + 5_000);
    outcome = crashLeader(world, observer);
  } catch (error) {
    crash = error instanceof Violation || !(error instanceof Error) ? String(error) : error.stack;
  }
  for (const host of world.hosts) host.crash(false);

  const timing = options.hasDefaultTiming === true ? ", default timing" : "";
  const verdict = {
    title: `${options.serverCount} servers${options.hasAcls ? " with ACLs" : ""}${timing}, ${played.join(" ")}`,
    hasContradiction: observer.hasSeenContradiction,
    silentMs: observer.silence.longestMs,
    falseHealthMs: observer.falseHealth.longestMs,
    falseAcknowledgers: [...world.falseAcknowledgers].map(({ name }) => name),
    supersededCount: outcome?.supersededCount ?? 0,
    failover: outcome?.failover,
  };
  return { ...verdict, failure: crash ?? brokenRule(verdict) };
}

function form(world: SequenceWorld): void {
  world.converge();
  world.wait(alarmMsMax, () =>
    world.hosts
      .find(({ core }) => core?.consensus?.status().clusterId === undefined)
      ?.name.concat(" has no cluster ID"),
  );
}

function crashLeader(
  world: SequenceWorld,
  observer: Observer,
): Pick<SequenceVerdict, "supersededCount" | "failover"> | undefined {
  const leader = world.awaitService(5_000) ? world.currentLeader : undefined;
  if (leader === undefined) return undefined;

  const expected = world.acknowledged.filter((key) => !world.discarded.has(key));
  const before = keysAt(leader);
  const held = expected.filter((key) => before.has(key));
  const health = observer.healthAt(leader);
  // The other servers may be a cluster of their own.
  const peers = world.hosts.filter((host) => isPeerOf(leader, host));

  world.log(`FAULT ${leader.name} crashes`);
  leader.crash(false);
  world.pass(1_000);
  const successor = awaitSuccessor(world, peers);

  const after = successor === undefined ? before : keysAt(successor);
  const lost = held.filter((key) => !after.has(key));
  return {
    supersededCount: expected.length - held.length,
    failover: {
      lookedSafe: health?.Healthy === true && health.FailureTolerance > 0,
      lost,
      keptCount: held.length - lost.length,
      isServed: successor !== undefined,
    },
  };
}

/** Returns the server that has become the leader and committed a write, if one does in time. */
function awaitSuccessor(world: SequenceWorld, peers: readonly SimHost[]): SimHost | undefined {
  const endMs = world.scheduler.nowMs + failoverMsMax;
  const { length } = world.acknowledged;
  while (world.scheduler.nowMs < endMs) {
    world.pass(500);
    const leader = leaderOf(peers);
    if (leader !== undefined && world.acknowledged.slice(length).some((key) => keysAt(leader).has(key)))
      return leader;
  }
  return undefined;
}

function keysAt({ store }: SimHost): ReadonlySet<string> {
  return new Set(keysOf(must(store, "a leader has a state")));
}

function brokenRule(verdict: Omit<SequenceVerdict, "failure">): string | undefined {
  const { silentMs, falseHealthMs, failover } = verdict;
  const broken = [
    silentMs > alarmMsMax && "peers contradict each other without an alarm",
    falseHealthMs > falseHealthMsMax && "a server with other data counts as healthy",
    failover?.lookedSafe === true &&
      failover.lost.length > 0 &&
      "a healthy cluster loses writes with its leader",
    failover?.lookedSafe === true &&
      !failover.isServed &&
      "a healthy cluster loses its quorum with its leader",
  ];
  return broken.filter((rule) => rule !== false).join("; ") || undefined;
}
