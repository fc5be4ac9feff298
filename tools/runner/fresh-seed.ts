/**
 * Runs seeded tests with a new seed for a limited time: `npm run test:fresh -- [--seconds 30] [--seed N]`.
 *
 * The simulators and the property tests each get one core. The seed also shuffles their files, so that successive runs
 * reach all of them. Prints the command that repeats each failure, and then exits with 1.
 */
import { randomInt } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { seededRng } from "../../src/lib/rng.ts";
import { ImportGraph } from "./import-graph.ts";
import { processStarters, testFiles } from "./plan.ts";
import { endTests, runTestGroup } from "./process.ts";

const root = join(import.meta.dirname, "../..");
const outputLinesMax = 40;

const { values } = parseArgs({ options: { seconds: { type: "string" }, seed: { type: "string" } } });
const [seconds, seed] = [Number(values.seconds ?? 30), Number(values.seed ?? randomInt(2 ** 30))];
if (!(seconds > 0) || !Number.isSafeInteger(seed)) throw new Error("--seconds and --seed must be numbers");

const graph = new ImportGraph(root);
const seeded = graph.dependentsOf(graph.filesMatching(/from "fast-check"/u));
const starters = processStarters(graph);
const files = testFiles(root).filter((path) => seeded.has(path) && !starters.has(path));
const folder = mkdtempSync(join(tmpdir(), "test-results-"));
const deadline = AbortSignal.timeout(seconds * 1_000);
deadline.addEventListener("abort", endTests);

async function runLane(name: string, waiting: string[]): Promise<void> {
  const rng = seededRng(seed).fork(name);
  const total = waiting.length;
  let [passed, failed] = [0, 0];
  while (waiting.length > 0 && !deadline.aborted) {
    const [path = ""] = waiting.splice(rng.below(waiting.length), 1);
    const group = { name: path, paths: [path] };
    const outcome = await runTestGroup({ root, group, folder, env: { TEST_SEED: String(seed) } });
    if (outcome.failed === 0) passed += 1;
    // The deadline kills a process, which is no failure unless a test had failed before.
    else if (!deadline.aborted || outcome.output.includes("(fail)")) {
      failed += 1;
      process.exitCode = 1;
      console.log(outcome.output.trim().split("\n").slice(-outputLinesMax).join("\n"));
      console.log(`to repeat this failure, run: TEST_SEED=${seed} npm test -- ${path}`);
    }
  }
  const advice = passed + failed === 0 ? "; none finished in time, so raise --seconds" : "";
  console.log(
    `fresh seed ${seed}, ${name}: ran ${passed + failed} of ${total} files, ${failed} with a failure${advice}`,
  );
}

const isSimulator = (path: string): boolean => path.startsWith("sim/");
await Promise.all([
  runLane("simulators", files.filter(isSimulator)),
  runLane(
    "properties",
    files.filter((path) => !isSimulator(path)),
  ),
]);
rmSync(folder, { recursive: true, force: true });
