/**
 * Measures single features on a small and a tenfold input, through a client agent of one secured server:
 *
 *     bun bench/features/main.ts [--program PROGRAM] [--peer PROGRAM] [--only REGEX] [--rounds N]
 *
 * Each row gets new processes. The programs stay up side by side, and take turns. One turn warms up.
 */
import { parseArgs } from "node:util";
import { program as ownProgram } from "../../tools/harness/program.ts";
import { columnNames, renderTables, roundOptions, takeTurns, type Sample } from "../support/rounds.ts";
import { features } from "./rows.ts";
import { Side, type Feature } from "./side.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string", default: ownProgram },
    peer: { type: "string" },
    only: { type: "string", default: "" },
    rounds: roundOptions.rounds,
  },
});

async function measure(feature: Feature, size: number): Promise<readonly Sample[]> {
  await using stack = new AsyncDisposableStack();
  const programs = [options.program, options.peer].filter((one) => one !== undefined);
  const sides = programs.map((program) => stack.use(new Side(program)));
  await Promise.all(
    sides.map(async (side) => {
      await side.start();
      await feature.prepare(side, size);
      await feature.measure(side, size);
    }),
  );

  const name = feature.name.replace("N", size.toLocaleString("en"));
  return await takeTurns(sides, options, async (side) => {
    const costs = Object.entries(await feature.measure(side, size));
    return costs.map(([table, value]) => ({ table, name, value, lessIsBetter: true }));
  });
}

const samples: Sample[] = [];
for (const feature of features.filter(({ name }) => new RegExp(options.only, "u").test(name))) {
  for (const size of [feature.size, 10 * feature.size]) samples.push(...(await measure(feature, size)));
}
console.log(renderTables(columnNames(options), samples));
