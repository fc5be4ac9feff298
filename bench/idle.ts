/**
 * Measures the private memory and the CPU time of idle agents, in secured clusters without data:
 *
 *     npm run build && bun bench/idle.ts [--peer PROGRAM] [--rounds N] [--settle SECONDS] [--seconds N]
 *                                        [--no-package]
 *
 * Each round starts new clusters, which run at the same time, for about 90 seconds. A server's figure is the mean of
 * the three. `--no-package` leaves out the compiled npm package.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Application } from "./production/application.ts";
import type { Layout } from "./support/cluster.ts";
import { memoryMibOf } from "../tools/harness/process-usage.ts";
import { installPackage } from "./support/installed-package.ts";
import { cpuMeter } from "./support/meters.ts";
import { columnNames, renderTables, roundOptions, takeTurns, type Figure } from "./support/rounds.ts";

const { values: options } = parseArgs({
  options: {
    peer: { type: "string" },
    rounds: roundOptions.rounds,
    settle: { type: "string", default: "50" },
    seconds: { type: "string", default: "30" },
    "no-package": { type: "boolean" },
  },
});
const settleSeconds = Number(options.settle);
/** Seconds since a cluster's first write. In the first window, an agent still compiles code and releases memory. */
const windows = [
  [Math.floor(settleSeconds * 0.3), Math.ceil(settleSeconds * 0.5)],
  [settleSeconds, settleSeconds + Number(options.seconds)],
] as const;
const root = join(import.meta.dirname, "..");
const executable = join(root, "dist/proconsul");

/** Returns the mean percentage of a core. */
async function measureCpu(pids: readonly number[], seconds: number): Promise<number> {
  const cpuMs = cpuMeter(pids);
  const startMs = performance.now();
  await Bun.sleep(seconds * 1_000);
  return (cpuMs() * 100) / (performance.now() - startMs);
}

async function measure(layout: Layout): Promise<readonly Figure[]> {
  await using app = new Application(0);
  await app.start(layout);
  const roles = Object.entries({ "client agent": [app.clientPid], server: app.serverPids });
  const rows = windows.flatMap(([from, to]) =>
    roles.map(async ([role, pids]) => {
      await Bun.sleep(from * 1_000);
      const percent = await measureCpu(pids, to - from);
      const mib = pids.reduce((sum, pid) => sum + memoryMibOf(pid, "private"), 0) / pids.length;
      const table = `Idle from ${from} to ${to} s`;
      return [
        { table, name: `${role}, private MiB`, value: mib, lessIsBetter: true },
        { table, name: `${role}, % of a core`, value: percent, lessIsBetter: true },
      ];
    }),
  );
  return (await Promise.all(rows)).flat();
}

const installed = options["no-package"] === true ? [] : [{ program: installPackage() }];
const layouts: readonly Layout[] = [
  ...[executable, options.peer ?? []].flat().map((program) => ({ program })),
  ...installed,
];
const samples = await takeTurns(layouts, { rounds: options.rounds, isConcurrent: true }, measure);
console.log(renderTables([...columnNames(options), ...installed.map(() => "npm package")], samples));
