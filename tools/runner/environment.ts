/** The environment of a test process: the program under test and the runtime's settings. */
import { join } from "node:path";
import { programVariable } from "../harness/program.ts";
import { buildApp, isAppCurrent } from "../build/app.ts";
import { buildExecutable } from "../build/main.ts";
import { uiPlugin } from "../build/ui-plugin.ts";

const root = join(import.meta.dirname, "../..");
/**
 * Most test processes live for seconds, where optimizing JIT tiers cost more than they gain. Disables FTL and raises
 * the DFG threshold tenfold.
 */
const runtimeSettings = { BUN_JSC_useFTLJIT: "0", BUN_JSC_thresholdForOptimizeAfterWarmUp: "10000" };
/** Processes of end-to-end tests are even shorter-lived, so the baseline JIT is delayed too. */
const shortLifeSettings = { BUN_JSC_thresholdForJITAfterWarmUp: "5000" };
/** Collects garbage only when a heap of 64 MiB is full, not on timers. Saves a quarter of a short run's CPU time. */
const rareCollectionSettings = {
  BUN_GC_TIMER_DISABLE: "1",
  BUN_JSC_collectionTimerMaxPercentCPU: "0.0001",
  BUN_JSC_largeHeapSize: String(64 * 1024 * 1024),
};
/** These assert an agent's peak memory, so they keep the collector's defaults. */
const memoryTests = /(?:request-bounds|unread-connections)\.test\.ts$/u;
/** These run on a simulated clock, so the collector cannot change their outcome. */
const simulations = /^(?:sim|test\/wake-ups)\//u;

export function settingsFor(paths: readonly string[], isEndToEnd: boolean): Readonly<Record<string, string>> {
  const isSimulated = paths.every((path) => simulations.test(path));
  const collectsRarely = (isEndToEnd || isSimulated) && !paths.some((path) => memoryTests.test(path));
  return {
    ...runtimeSettings,
    ...(isEndToEnd && shortLifeSettings),
    ...(collectsRarely && rareCollectionSettings),
  };
}

/**
 * Builds the program that tests start hundreds of times. A full run also builds the executable, which starts fastest; a
 * partial run would not recoup its build time. Returns the environment that selects it.
 */
export async function buildProgram(
  isComplete: boolean,
  folder: string,
): Promise<Readonly<Record<string, string>>> {
  const entry = join(root, "src/main.ts");
  const app = { root, folder: join(root, "dist/app") };
  try {
    const ui = await uiPlugin({ quick: true });
    const options = { entry, outFolder: folder, revision: "", buildDate: "", ui };
    const [executable] = await Promise.all([
      isComplete ? buildExecutable(options) : undefined,
      isAppCurrent(app) ? undefined : buildApp({ ...app, entry, ui }),
    ]);
    return executable === undefined ? {} : { [programVariable]: executable };
  } catch (error) {
    // The launcher then runs the sources, and the tests report the error.
    console.error(error);
    return {};
  }
}
