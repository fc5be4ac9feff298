/** Runs the actions of one seed on a new cluster. */
import { messageOf } from "../../src/lib/errors.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { actions, pick, rollBack, upgrade, type Actions } from "./actions.ts";
import { init, invite, settle, setUp } from "./advice.ts";
import { copyActions } from "./copies.ts";
import { flagActions, startWithFlags } from "./flag-cluster.ts";
import { remedyActions } from "./remedies.ts";
import { Site, type SiteOptions } from "./site.ts";

export const allActions: Actions = {
  ...actions,
  ...copyActions,
  ...remedyActions,
  ...flagActions,
  rollback: rollBack,
};

export interface RunOptions extends SiteOptions {
  readonly seed: number;
  readonly count: number;
  readonly names: readonly string[];
  readonly onDone?: (name: string, durationMs: number) => void;
  /** Ends the run after the current action. */
  readonly signal?: AbortSignal;
}

export interface RunResult {
  /** Names of the begun actions. Violations belong to the last one. */
  readonly begun: readonly string[];
  readonly writeCount: number;
  readonly violations: readonly string[];
}

function leastUsed(names: readonly string[], begun: readonly string[]): readonly string[] {
  const counts = names.map((name) => begun.filter((one) => one === name).length);
  return names.filter((_, at) => counts[at] === Math.min(...counts));
}

async function setUpMachines(site: Site): Promise<void> {
  for (const first of site.machines.slice(0, 1)) await setUp(site, first, init);
  // This backup lacks the other machines.
  await site.saveBackup();
  const joins = site.machines.slice(1).map(async (one) => setUp(site, one, await invite(site, one, false)));
  // After a failure, no join may start an agent later than the cleanup.
  await Promise.allSettled(joins);
  await Promise.all(joins);
}

export async function runSeed(options: RunOptions): Promise<RunResult> {
  const { seed, count, names, oldProgram, usesFlags = false, signal } = options;
  await using site = new Site(options);
  const { violations } = site.ledger;
  const begun: string[] = [];
  try {
    await (usesFlags ? startWithFlags(site) : setUpMachines(site));
    await settle(site);
    while (begun.length < count && violations.length === 0 && signal?.aborted !== true) {
      const rng = seededRng(seed).fork(`action ${begun.length}`);
      if (rng.chance(1, 3)) await site.saveBackup();
      const name =
        begun.length === 0 && oldProgram !== undefined ? "upgrade" : pick(rng, leastUsed(names, begun));
      site.log(`ACTION ${begun.push(name)}: ${name}`);
      const begunMs = performance.now();
      await (allActions[name] ?? upgrade)(site, rng);
      await settle(site);
      options.onDone?.(name, performance.now() - begunMs);
    }
  } catch (error) {
    violations.push(messageOf(error).trim());
  }
  return { begun, violations, writeCount: site.ledger.acknowledgedCount };
}
