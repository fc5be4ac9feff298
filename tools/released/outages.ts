/** Runs the table of outages in the simulators of a release and of the working tree. */
import { spawn } from "node:child_process";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { outages, type Sample } from "../../sim/agents/outages/table.ts";
import { root, unpack } from "./checkout.ts";
import { needsSeed, outageHeader, outageProblems, renderOutage } from "./outage-verdict.ts";
import { lastRelease } from "./releases.ts";

interface Simulator extends Disposable {
  /** Rejects if the process has ended. Calls must not overlap. */
  run(name: string, seed: number): Promise<Sample>;
}

const driver = "sim/agents/outages";

/** Keeps one process for all runs, because warming it up costs more than a row. It ends with its input. */
function startSimulator(tree: string): Simulator {
  const child = spawn(process.execPath, [join(driver, "main.ts")], {
    cwd: tree,
    // The top compiler tier and parallel marking cost more CPU time than they save here.
    env: { ...process.env, BUN_JSC_useFTLJIT: "0", BUN_JSC_numberOfGCMarkers: "1" },
    stdio: ["pipe", "pipe", "inherit"],
  });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();

  return {
    run: async (name, seed) => {
      child.stdin.write(`${name} ${seed}\n`);
      const line = await lines.next();
      if (line.done === true) throw new Error(`the simulator in ${tree} ended during ${name}, seed ${seed}`);
      return JSON.parse(line.value) as Sample;
    },
    [Symbol.dispose]: () => void child.kill(),
  };
}

/** Prints the rows whose name contains one of the words, or all without words. Returns the problems found. */
export async function compareOutages(scratch: string, words: readonly string[]): Promise<readonly string[]> {
  const selected = outages.filter(
    ({ name }) => words.length === 0 || words.some((word) => name.includes(word)),
  );
  if (selected.length === 0) return [`no outage's name contains ${words.join(" or ")}`];

  const tree = join(scratch, "outages");
  unpack(lastRelease.commit, tree);
  cpSync(join(root, driver), join(tree, driver), { recursive: true });
  using released = startSimulator(tree);
  using current = startSimulator(root);
  console.log(`\nMedians, as "release -> working tree" where they differ\n${outageHeader}`);

  const accepted = lastRelease.worseOutages ?? [];
  const problems: string[] = [];
  for (const { name } of selected) {
    const row = { name, before: [] as Sample[], after: [] as Sample[] };
    for (let seed = 1; needsSeed(row, accepted); seed += 1) {
      const [before, after] = await Promise.all([released.run(name, seed), current.run(name, seed)]);
      row.before.push(before);
      row.after.push(after);
    }
    console.log(renderOutage(row, accepted));
    problems.push(...outageProblems(row, accepted));
  }
  return problems;
}
