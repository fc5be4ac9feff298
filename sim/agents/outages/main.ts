/**
 * Runs outages in this checkout, and prints one line of JSON for each run.
 *
 *     bun sim/agents/outages/main.ts NAME SEED   one run, with the log of all agents
 *     bun sim/agents/outages/main.ts             one run for each line "NAME SEED" of standard input
 */
import { createInterface } from "node:readline";
import { messageOf } from "../../../src/lib/errors.ts";
import { runOutage } from "./run.ts";
import { outageNamed, type Sample } from "./table.ts";

function sample([name = "", seed = "1"]: readonly string[], log?: (line: string) => void): Sample {
  try {
    return runOutage(outageNamed(name), Number(seed), log);
  } catch (error) {
    return `seed ${seed}: ${messageOf(error)}`;
  }
}

const args = process.argv.slice(2);
if (args.length > 0) {
  console.log(JSON.stringify(sample(args, console.log)));
} else {
  // The simulator drains microtasks, so each run needs a task of its own.
  createInterface({ input: process.stdin }).on("line", (line) => {
    setImmediate(() => console.log(JSON.stringify(sample(line.split(" ")))));
  });
}
