/**
 * Measures the time from exec to an agent's first HTTP response.
 *
 *     npm run build && bun bench/startup.ts [--peer PROGRAM] [--rounds 9]
 *
 * Prints medians. The programs take turns, so that other load on the machine affects them alike.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { measureStartup, type Startup } from "../tools/harness/measured-agent.ts";
import { installPackage } from "./support/installed-package.ts";

const { values } = parseArgs({
  options: { peer: { type: "string" }, rounds: { type: "string", default: "9" } },
});
const root = join(import.meta.dirname, "..");

interface Row {
  readonly name: string;
  readonly program: string;
  readonly extra: readonly string[];
  readonly samples: Startup[];
}

const ours = Object.entries({
  executable: join(root, "dist/proconsul"),
  "compiled npm package": installPackage(),
  checkout: join(root, "bin/proconsul"),
}).flatMap(([name, program]): Row[] => [
  { name: `${name}, server`, program, extra: [], samples: [] },
  { name: `${name}, \`-dev\``, program, extra: ["-dev"], samples: [] },
]);
const peer: Row | undefined =
  values.peer === undefined
    ? undefined
    : { name: "peer, server", program: values.peer, extra: [], samples: [] };
const floor: Row = {
  name: "floor",
  program: `${process.execPath} ${join(root, "bench/floor/idle-agent.ts")}`,
  extra: [],
  samples: [],
};
const rows = peer === undefined ? [...ours, floor] : [...ours, peer, floor];

function median({ samples }: Row, key: keyof Startup): number {
  return samples.map((sample) => sample[key]).toSorted((a, b) => a - b)[samples.length >> 1] ?? Number.NaN;
}

for (let round = 0; round < Number(values.rounds); round += 1) {
  for (const row of rows) row.samples.push(await measureStartup(row.program, row.extra));
}
console.log("| program | first response, ms | CPU until then, ms | ratio |\n|---|---|---|---|");
for (const row of rows) {
  const ratio = peer === undefined ? "" : `${(median(peer, "wallMs") / median(row, "wallMs")).toFixed(2)}×`;
  console.log(
    `| ${row.name} | ${median(row, "wallMs").toFixed(0)} | ${median(row, "cpuMs").toFixed(0)} | ${ratio} |`,
  );
}
