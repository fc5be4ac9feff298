/**
 * Sends valid requests at their largest to a real server, through a client agent. Each read goes to both.
 *
 *     npx bun test/stretch/sweep.ts [--program PROGRAM] [--rows REGEX] [--list]
 *
 * Prints one line for each row. Exits with 1 if an agent exits, or exceeds a bound of `monitor.ts`. Needs Linux, and
 * 5 GB of memory.
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { program as defaultProgram } from "../../tools/harness/program.ts";
import { bounds, exceeds, type Cost } from "./monitor.ts";
import { rows } from "./rows.ts";
import { runRow, type RowOutcome } from "./run-row.ts";
import type { Row } from "./sample.ts";
import { Site } from "./site.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string", default: defaultProgram },
    rows: { type: "string", default: "" },
    list: { type: "boolean", default: false },
  },
});

/** Agents that have held more are replaced, since their memory would count against the next row. */
const reusable: Cost = { ...bounds, peakMib: 350 };

const costText = ({ silentMs, cpuMs, peakMib }: Cost): string =>
  `silent ${Math.round(silentMs)} of ${Math.round(cpuMs)} ms, ${Math.round(peakMib)} MiB`;

function describe({ acceptedBytes, costs, failure, stage }: RowOutcome): string {
  const figures = `${acceptedBytes} bytes | server ${costText(costs.server)} | client ${costText(costs.client)}`;
  return failure === undefined ? figures : `${figures} | ${stage}: ${failure}`;
}

async function sweep(selected: readonly Row[]): Promise<boolean> {
  const counts = { ok: 0, FAIL: 0 };
  // The harness throws when an agent logs a bug.
  const bugs: string[] = [];
  process.on("uncaughtException", (error) => void bugs.push(error.message.slice(0, 400)));

  let site: Site | undefined;
  const interrupt = async (): Promise<void> => {
    await site?.[Symbol.asyncDispose]();
    process.exit(1);
  };
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => void interrupt());

  try {
    for (const row of selected) {
      site ??= await Site.open(resolve(options.program));
      const measured = await runRow(site, row);
      const [bug] = bugs.splice(0);
      const outcome = bug === undefined ? measured : { ...measured, failure: bug };
      const verdict = outcome.failure === undefined && !exceeds(outcome.costs, bounds) ? "ok" : "FAIL";
      counts[verdict] += 1;
      console.log(`${verdict.padEnd(4)} ${row.title} | ${describe(outcome)}`);

      if (verdict === "ok" && !exceeds(outcome.costs, reusable)) continue;
      await site[Symbol.asyncDispose]();
      site = undefined;
    }
  } finally {
    await site?.[Symbol.asyncDispose]();
  }

  console.log(`${counts.ok} ok, ${counts.FAIL} failed`);
  return counts.FAIL === 0 && selected.length > 0;
}

const pattern = new RegExp(options.rows, "u");
const selected = rows.filter(({ title }) => pattern.test(title));
if (options.list) for (const { title } of selected) console.log(title);
else process.exit((await sweep(selected)) ? 0 : 1);
