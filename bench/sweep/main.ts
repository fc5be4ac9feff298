/**
 * Measures the CPU time of ordinary operations in new processes: a secured server and its client agent.
 *
 *     bun bench/sweep/main.ts [--program PROGRAM] [--peer PROGRAM] [--rounds N] [--only PATTERN] [--no-audit]
 *
 * `--no-audit` turns off the client agent's audit log, which Consul lacks.
 * Earlier rows warm up the code of later ones, so compare only runs with the same `--only`.
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "../../src/lib/errors.ts";
import { program } from "../../tools/harness/program.ts";
import { forEachConcurrently } from "../support/http-client.ts";
import { columnNames, renderTablesAbreast, roundOptions, takeTurns, type Figure } from "../support/rounds.ts";
import { median } from "../support/table.ts";
import { Datacenter } from "./datacenter.ts";
import { clientCount, type Row } from "./row.ts";
import { rows } from "./rows.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string", default: program },
    peer: { type: "string" },
    only: { type: "string", default: "" },
    "no-audit": { type: "boolean", default: false },
    rounds: roundOptions.rounds,
  },
});
const programs = [options.program, options.peer].filter((one) => one !== undefined);
const selected = rows.filter(({ name }) => new RegExp(options.only, "u").test(name));
if (selected.length === 0) throw new Error("--only selects no row");

const rowTimeoutMs = 120_000;

/** Returns the microseconds per operation. */
async function measureRow(datacenter: Datacenter, row: Row): Promise<Record<"warm" | "cold", number>> {
  const { count, concurrency = clientCount } = row;
  await using cleanup = new AsyncDisposableStack();
  // Killing the agents fails the operation that hangs.
  const timeout = setTimeout(() => void datacenter[Symbol.asyncDispose](), rowTimeoutMs);
  cleanup.defer(() => clearTimeout(timeout));
  if (row.needsLargeCatalog === true) await datacenter.growCatalog();
  const operate = await row.prepare(datacenter, cleanup);
  const run = async (first: number): Promise<number> => {
    const work = (): Promise<void> =>
      forEachConcurrently({ count, concurrency }, (at) => operate(first + at));
    return ((await datacenter.cpuSecondsOf(work)) * 1e6) / count;
  };
  const cold = await run(0);
  return { warm: await run(count), cold };
}

await using stack = new AsyncDisposableStack();
/** The round's datacenters that await their turn, by column. They start together, because settling takes long. */
const waiting = new Map<number, Datacenter>();

async function measure(_: string, column: number): Promise<readonly Figure[]> {
  if (waiting.size === 0) {
    for (const [at, one] of programs.entries())
      waiting.set(at, stack.use(new Datacenter(resolve(one), at === 0 && options["no-audit"])));
    await Promise.all([...waiting.values()].map((one) => one.start()));
  }
  await using datacenter = waiting.get(column) as Datacenter;
  waiting.delete(column);
  const figures: Figure[] = [];
  for (const row of selected) {
    const costs = await measureRow(datacenter, row).catch((error: unknown) => {
      console.error(`${row.name}: ${messageOf(error)}`);
      process.exitCode = 1;
      return { warm: Number.NaN, cold: Number.NaN };
    });
    for (const [table, value] of Object.entries(costs))
      figures.push({ table, name: row.name, value, lessIsBetter: true });
  }
  return figures;
}

const samples = await takeTurns(programs, options, measure);
console.log(renderTablesAbreast("CPU µs per operation", columnNames(options), samples));

function summarize(table: string): string {
  const ratios = selected.map(({ name }) => {
    const row = samples.filter((one) => one.table === table && one.name === name);
    const costOf = (at: number): number =>
      median(row.filter(({ column }) => column === at).map(({ value }) => value));
    return costOf(0) / costOf(1);
  });
  return `CPU time to the peer's, ${table}: median ${median(ratios).toFixed(2)}, highest ${Math.max(...ratios).toFixed(2)}`;
}

if (options.peer !== undefined) console.log(["warm", "cold"].map(summarize).join("\n"));
