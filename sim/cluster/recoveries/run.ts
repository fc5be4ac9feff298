/** Runs one recovery, and interrupts it at one of its steps. */
import { must } from "../../../src/lib/assert.ts";
import { Violation } from "../../raft/violation.ts";
import { pick } from "../../agents/scenario.ts";
import { drawsDefaultTiming } from "../plan.ts";
import {
  catchUp,
  recoverAllByHand,
  recoverByHand,
  recoverByPlan,
  repairDamaged,
  repairWiped,
  rewriteLog,
} from "./repairs.ts";
import { raiseIndex, restoreAnyBackup, restoreForeignBackup, restoreOwnBackup } from "./restores.ts";
import {
  dropStep,
  exposedSteps,
  peersSteps,
  repairSteps,
  restoreSteps,
  rewriteSteps,
  transferSteps,
  type Step,
} from "./steps.ts";
import { RecoveryWorld, type RecoveryOptions } from "./world.ts";

interface Recovery {
  readonly name: string;
  readonly steps: readonly Step[];
  /** Only pauses the leader briefly, with the default timing. No server may diverge. */
  readonly isBrief?: boolean;
  readonly play: (world: RecoveryWorld, steps: readonly Step[]) => void;
}

const recoveries: readonly Recovery[] = [
  { name: "own-backup", play: restoreOwnBackup, steps: [...restoreSteps, ...transferSteps, dropStep] },
  {
    name: "foreign-backup",
    play: restoreForeignBackup,
    steps: [...restoreSteps, ...transferSteps, dropStep],
  },
  { name: "index-raise", play: raiseIndex, steps: [...restoreSteps, ...transferSteps, dropStep] },
  { name: "catch-up", play: catchUp, steps: transferSteps },
  { name: "wiped", play: repairWiped, steps: [...repairSteps, ...transferSteps] },
  { name: "damaged", play: repairDamaged, steps: [...repairSteps, ...transferSteps] },
  { name: "damaged-running", play: rewriteLog, steps: rewriteSteps },
  { name: "peers-by-plan", play: recoverByPlan, steps: [...peersSteps, ...transferSteps] },
  { name: "peers-by-hand", play: recoverByHand, steps: peersSteps },
  { name: "paused-restore", play: restoreAnyBackup, steps: exposedSteps, isBrief: true },
  { name: "paused-raise", play: recoverAllByHand, steps: exposedSteps, isBrief: true },
];

/** Each recovery with each of its steps. Consecutive seeds take them in turn. */
export const cells = recoveries.flatMap((recovery) =>
  recovery.steps.map((step) => ({ name: `${recovery.name}/${step}`, recovery, step })),
);

export interface RecoveryVerdict {
  readonly cell: string;
  readonly failure: string | undefined;
  /** The cells that were interrupted. */
  readonly hit: readonly string[];
  readonly events: readonly string[];
}

export function runRecoverySeed(seed: number, options: RecoveryOptions = {}): RecoveryVerdict {
  const { name, recovery, step } = must(cells.at(seed % cells.length), "each seed has a cell");
  const { isBrief = false } = recovery;
  const world = new RecoveryWorld(seed, {
    hasDefaultTiming: isBrief || drawsDefaultTiming(seed),
    ...options,
  });
  world.interruptions.isBrief = isBrief;
  const further = Array.from({ length: pick(world.rng, [0, 0, 1, 2]) }, () =>
    pick(world.rng, recovery.steps),
  );

  let failure: string | undefined;
  try {
    world.form();
    recovery.play(world, [step, ...further]);
  } catch (error) {
    failure = error instanceof Violation || !(error instanceof Error) ? String(error) : error.stack;
  }

  for (const host of world.hosts) host.crash(false);
  const hit = world.interruptions.hit.map((one) => `${recovery.name}/${one}`);
  return { cell: name, failure, hit, events: world.events };
}
