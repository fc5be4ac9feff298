/** Runs one loss of servers or of log entries, with the recovery that follows. */
import { must } from "../../../../src/lib/assert.ts";
import { seededRng } from "../../../../src/lib/rng.ts";
import { pick, verdictOf, type RunOptions } from "../../../agents/scenario.ts";
import { meet, type Meeting } from "./meetings.ts";
import { emptyMajority, salvageAll, salvageOne } from "./repairs.ts";
import { requireRaises } from "./rules.ts";
import { LossWorld } from "./world.ts";

interface Loss {
  readonly name: string;
  readonly serverCounts: readonly number[];
  readonly play: (world: LossWorld) => void;
}

function meeting(name: string, plan: Partial<Meeting>): Loss {
  const full = { survivorCount: 1, method: "peers", othersWrite: true, ...plan } as const;
  return {
    name,
    serverCounts: full.survivorCount === 1 ? [3, 3, 5] : [5],
    play: (world) => meet(world, full),
  };
}

/** Consecutive seeds take them in turn. */
export const losses: readonly Loss[] = [
  meeting("peers-sole", {}),
  meeting("peers-sole-idle", { othersWrite: false }),
  meeting("peers-several", { survivorCount: 2 }),
  meeting("peers-several-idle", { survivorCount: 2, othersWrite: false }),
  meeting("peers-salvaged", { method: "salvage" }),
  meeting("plan", { method: "plan" }),
  { name: "salvage-one", serverCounts: [3], play: salvageOne },
  { name: "salvage-all", serverCounts: [1, 3], play: salvageAll },
  { name: "emptied-majority", serverCounts: [3, 3, 5], play: emptyMajority },
];

export interface LossVerdict {
  readonly name: string;
  readonly failure: string | undefined;
  readonly events: readonly string[];
}

export function runLossSeed(seed: number, options: RunOptions = {}): LossVerdict {
  const { name, serverCounts, play } = must(losses[seed % losses.length], "each seed has a loss");
  const world = new LossWorld(seed, pick(seededRng(seed).fork("size"), serverCounts), options);
  const run = (): void => {
    world.form();
    requireRaises(world.hosts, 0);
    play(world);
  };

  const { failure } = verdictOf(seed, { run, counts: () => ({}) });
  for (const host of world.hosts) host.crash(false);
  return { name, failure, events: world.events };
}
