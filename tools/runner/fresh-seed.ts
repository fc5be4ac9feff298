/**
 * Runs seeded tests with a new seed for a limited time: `npm run test:fresh -- [--seconds 30] [--seed N]`.
 *
 * The simulators and the property tests each get one core. The seed also shuffles them, so that successive runs
 * reach all of them. Prints the command that repeats each failure, and then exits with 1.
 */
import { execFile } from "node:child_process";
import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { shuffled } from "../../src/lib/collections/shuffled.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { ImportGraph } from "./import-graph.ts";
import { isQuick, processStarters, testFiles } from "./plan.ts";
import { endTests, runTestGroup } from "./process.ts";

const root = join(import.meta.dirname, "../..");
const outputLinesMax = 40;
/** Arguments of `npm run sim`. Each takes a few seconds. */
const simulations = [
  "--count 20",
  "agents --count 3",
  "objects --count 2",
  "registry --count 10",
  "quorum --count 1",
  "identity --count 1",
  "recoveries --count 3",
  "federation --count 1",
  "mirrors --brief --count 1",
  ...["acls", "zones", "leases", "health", "backups", "storage", "coordination"].map(
    (mode) => `cluster --${mode} --count 1`,
  ),
];

const { values } = parseArgs({ options: { seconds: { type: "string" }, seed: { type: "string" } } });
const [seconds, seed] = [Number(values.seconds ?? 30), Number(values.seed ?? randomInt(2 ** 30))];
if (!(seconds > 0) || !Number.isSafeInteger(seed)) throw new Error("--seconds and --seed must be numbers");

const graph = new ImportGraph(root);
const seeded = graph.dependentsOf(graph.filesMatching(/from "fast-check"/u));
const starters = processStarters(graph);
/** Includes the long unit tests. The simulators have their own trials. */
const isWanted = (path: string): boolean =>
  path.startsWith("src/") ? !starters.has(path) : isQuick(path, starters);
const files = testFiles(root).filter((path) => seeded.has(path) && isWanted(path));
const folder = mkdtempSync(join(tmpdir(), "test-results-"));
const deadline = AbortSignal.timeout(seconds * 1_000);
deadline.addEventListener("abort", endTests);

interface Trial {
  /** Repeats it. */
  readonly command: string;
  run(): Promise<{ readonly hasPassed: boolean; readonly output: string }>;
}

function propertyTrial(path: string): Trial {
  return {
    command: `TEST_SEED=${seed} npm test -- ${path}`,
    run: async () => {
      const group = { name: path, paths: [path] };
      const { failed, output } = await runTestGroup({
        root,
        group,
        folder,
        env: { TEST_SEED: String(seed) },
      });
      return { hasPassed: failed === 0, output };
    },
  };
}

function simulatorTrial(words: string): Trial {
  const args = [...words.split(" "), "--seed", String(seed)];
  return {
    command: `npm run sim -- ${args.join(" ")}`,
    run: () =>
      new Promise((resolve) => {
        const options = { cwd: root, signal: deadline, maxBuffer: Infinity };
        execFile(process.execPath, ["sim/main.ts", ...args], options, (error, out, err) =>
          resolve({ hasPassed: error === null, output: out + err }),
        );
      }),
  };
}

async function runLane(name: string, trials: readonly Trial[]): Promise<void> {
  const rng = seededRng(seed).fork(name);
  let [ran, failed] = [0, 0];
  for (const trial of shuffled(trials, (limit) => rng.below(limit))) {
    const { hasPassed, output } = await trial.run();
    // The deadline has killed this one.
    if (deadline.aborted) break;
    ran += 1;
    if (hasPassed) continue;
    failed += 1;
    process.exitCode = 1;
    console.log(output.trim().split("\n").slice(-outputLinesMax).join("\n"));
    console.log(`to repeat this failure, run: ${trial.command}`);
  }
  const advice = ran === 0 ? "; none finished in time, so raise --seconds" : "";
  console.log(
    `fresh seed ${seed}, ${name}: ran ${ran} of ${trials.length}, ${failed} with a failure${advice}`,
  );
}

await Promise.all([
  runLane("simulations", simulations.map(simulatorTrial)),
  runLane("files of property tests", files.map(propertyTrial)),
]);
rmSync(folder, { recursive: true, force: true });
