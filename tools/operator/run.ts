/** Runs the actions of one seed on a new cluster. */
import { messageOf } from "../../src/lib/errors.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { program } from "../harness/program.ts";
import { actions, pick, upgrade } from "./actions.ts";
import { init, invite, settle, setUp } from "./advice.ts";
import { Site } from "./site.ts";

export interface RunOptions {
  readonly seed: number;
  readonly count: number;
  readonly names: readonly string[];
  readonly folder: string;
  /** Creates the cluster. The first action is then the upgrade. */
  readonly oldProgram?: string | undefined;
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

export async function runSeed({
  seed,
  count,
  names,
  folder,
  oldProgram,
  signal,
}: RunOptions): Promise<RunResult> {
  await using site = new Site(folder, oldProgram ?? program);
  const { violations } = site.ledger;
  const begun: string[] = [];
  try {
    for (const first of site.machines.slice(0, 1)) await setUp(site, first, init);
    // This backup lacks the other machines.
    await site.saveBackup();
    const joins = site.machines.slice(1).map(async (one) => setUp(site, one, await invite(site, one, false)));
    // After a failure, no join may start an agent later than the cleanup.
    await Promise.allSettled(joins);
    await Promise.all(joins);
    await settle(site);
    while (begun.length < count && violations.length === 0 && signal?.aborted !== true) {
      const rng = seededRng(seed).fork(`action ${begun.length}`);
      if (rng.chance(1, 3)) await site.saveBackup();
      const name =
        begun.length === 0 && oldProgram !== undefined ? "upgrade" : pick(rng, leastUsed(names, begun));
      site.log(`ACTION ${begun.push(name)}: ${name}`);
      await (actions[name] ?? upgrade)(site, rng);
      await settle(site);
    }
  } catch (error) {
    violations.push(messageOf(error).trim());
  }
  return { begun, violations, writeCount: site.ledger.acknowledgedCount };
}
