/**
 * Measures the peak memory of each path that a snapshot takes, on durable servers.
 *
 *     bun bench/snapshot-memory/main.ts [--program PROGRAM]... [--peer PROGRAM] [--data 80MiB,800MiB,1000000keys]
 *                                       [--only REGEX] [--settle SECONDS]
 */
import { statfsSync } from "node:fs";
import { tmpdir } from "node:os";
import { parseArgs } from "node:util";
import { program as defaultProgram } from "../../tools/harness/program.ts";
import { printHead, printRow } from "../support/table.ts";
import { DataSet } from "./data-set.ts";
import { subtract } from "./meter.ts";
import { runPass, type Result } from "./pass.ts";
import { paths as allPaths } from "./paths.ts";

const allowanceMib = 64;
const stateFactor = 1.3;
/** See statfs(2). */
const tmpfsMagic = 0x01_02_19_94;
const figureNames = ["Before", "Resident", "tmpfs", "Peak", "State", "Target"];

function renderCells({ measurement, stateMib, failure }: Result): readonly string[] {
  if (measurement === undefined || failure !== undefined)
    return [...figureNames.map(() => ""), "**failed**", ""];

  const { before, peak, seconds } = measurement;
  const { residentMib, tmpfsMib, totalMib } = subtract(peak, before);
  const targetMib = allowanceMib + stateFactor * Math.max(0, stateMib ?? 0);
  const figures = [before.totalMib, residentMib, tmpfsMib, totalMib, stateMib, targetMib];
  return [
    ...figures.map((figure) => (figure === undefined ? "" : String(Math.round(figure)))),
    totalMib <= targetMib ? "yes" : "**no**",
    seconds.toFixed(1),
  ];
}

function printResults(title: string, results: readonly Result[]): void {
  console.log(`\n### ${title}`);
  printHead(["Path; memory in MiB", ...figureNames, "Met", "Seconds"]);
  for (const result of results) printRow([result.path.name, ...renderCells(result)]);

  for (const { path, failure } of results)
    if (failure !== undefined) console.log(`\n${path.name} failed: ${failure}`);
}

const { values: options } = parseArgs({
  options: {
    program: { type: "string", multiple: true, default: [defaultProgram] },
    peer: { type: "string" },
    data: { type: "string", default: "80MiB,800MiB,1000000keys" },
    only: { type: "string", default: "" },
    settle: { type: "string", default: "40" },
  },
});
const dataSets = options.data.split(",").map((name) => new DataSet(name));
const paths = allPaths.filter(({ name }) => new RegExp(options.only, "u").test(name));
const settleSeconds = Number(options.settle);
const contenders = options.program.map((program) => ({ program, isConsul: false }));
if (options.peer !== undefined) contenders.push({ program: options.peer, isConsul: true });

if (paths.length === 0)
  throw new Error(`--only matches none of: ${allPaths.map(({ name }) => name).join(", ")}`);
if (!(settleSeconds >= 0)) throw new Error("--settle takes a number of seconds");
if (statfsSync(tmpdir()).type === tmpfsMagic)
  throw new Error("the data directories would be on tmpfs: set TMPDIR to a folder on a disk");

for (const data of dataSets) {
  for (const contender of contenders) {
    const results = await runPass(contender, { data, paths, settleSeconds });
    printResults(`${data.title}: ${contender.program}`, results);
    if (results.some(({ failure }) => failure !== undefined)) process.exitCode = 1;
  }
}
