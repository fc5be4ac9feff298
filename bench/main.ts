/**
 * Benchmarks an agent's hot paths, and the latency of a small read beside heavy work:
 *
 *     npm run bench -- [--peer PROGRAM] [--before PROGRAM] [--only TEXT[|TEXT]] [--seconds N] [--rounds N]
 *                      [--hcl TEXT]
 *
 * PROGRAM is an executable that accepts Consul's command line: `--peer` is Consul, and `--before` another build of
 * Proconsul. `--hcl` configures this build only. The agents run concurrently, each as a single durable server; each
 * path is measured on one after the other, and a row gives the median round. Needs `wrk` (Debian: wrk).
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { testAuthority } from "../src/runtime/tls/testing/authority.ts";
import { heavyWork, readBeside } from "./beside.ts";
import { loads, type Load } from "./loads.ts";
import { printHead, printRow, ratios, renderFigure } from "./support/table.ts";
import { startTarget, type Target } from "../tools/harness/measured-agent.ts";
import { runWrk, type Pace } from "./wrk.ts";

/** Idle time in which an agent can release memory that it retained after the load. */
const quietMs = 45_000;
const warmUpSeconds = 1;

const text = { type: "string" } as const;
const { values: options } = parseArgs({
  options: { peer: text, before: text, only: text, seconds: text, rounds: text, hcl: text },
});
const seconds = Number(options.seconds ?? 3);
const rounds = Number(options.rounds ?? 1);

function isChosen(name: string): boolean {
  return (options.only ?? "").split("|").some((part) => name.includes(part));
}

function printCost(name: string, values: readonly number[]): void {
  printRow([name, "", ...values.map(renderFigure), ...ratios(values, "less"), "", ""]);
}

/** The targets take turns, so that other load on the machine affects them alike. */
async function medianPaces(
  targets: readonly Target[],
  load: Load,
  clients: number,
): Promise<readonly Pace[]> {
  const run = (target: Target, duration: number): Promise<Pace> => {
    const url = (load.isTls === true ? target.httpsUrl : target.url) + load.path;
    return runWrk(target, { url, clients, script: load.script, seconds: duration });
  };
  const samples = targets.map((target) => ({ target, paces: [] as Pace[] }));
  for (let round = 0; round < rounds; round += 1) {
    for (const { target, paces } of samples) {
      if (round === 0) await run(target, warmUpSeconds);
      paces.push(await run(target, seconds));
    }
  }
  return samples.flatMap(({ paces }) => paces.toSorted((a, b) => a.rate - b.rate)[rounds >> 1] ?? []);
}

async function measureLoad(targets: readonly Target[], load: Load): Promise<void> {
  for (const target of targets) await load.prepare?.(target.url);
  for (const clients of load.clients) {
    const paces = await medianPaces(targets, load, clients);
    const rates = paces.map(({ rate }) => rate);
    const cpu = paces.map(({ cpuMicros }) => renderFigure(cpuMicros)).join(" : ");
    // Consul has no main thread.
    const main = paces
      .filter((_, at) => targets[at]?.name !== "peer")
      .map((one) => renderFigure(one.mainMicros));
    printRow([
      load.name,
      `${clients}`,
      ...rates.map(renderFigure),
      ...ratios(rates, "more"),
      cpu,
      main.join(" : "),
    ]);
  }
}

async function measureLoads(targets: readonly Target[]): Promise<void> {
  const names = targets.map(({ name }) => name);
  const against = names.slice(1).map((name) => `ratio to ${name}`);
  printHead(["path", "clients", ...names, ...against, "CPU µs, all threads", "CPU µs, main thread"]);
  const memory = (): number[] => targets.map((one) => one.memoryMib());
  printCost(
    "start to first write, ms",
    targets.map((one) => one.firstWriteMs),
  );
  printCost("memory idle, MiB", memory());
  for (const load of loads.filter(({ name }) => isChosen(name))) await measureLoad(targets, load);
  printCost("memory after, MiB", memory());
  if (options.only !== undefined) return;
  await Bun.sleep(quietMs);
  printCost(`memory ${quietMs / 1_000} s later, MiB`, memory());
}

async function measureLatencies(targets: readonly Target[]): Promise<void> {
  const chosen = heavyWork.filter(({ name }) => isChosen(`beside ${name}`));
  if (chosen.length === 0) return;
  printHead(["a small read beside", ...targets.map(({ name }) => `${name}: median, p99, longest ms`)]);
  for (const work of chosen) {
    const cells: string[] = [];
    for (const target of targets) {
      await work.prepare?.(target);
      const tookMs = await readBeside(target, work.run(target, seconds));
      const at = (share: number): string => (tookMs[Math.floor((tookMs.length - 1) * share)] ?? 0).toFixed(1);
      cells.push([0.5, 0.99, 1].map(at).join(", "));
    }
    printRow([work.name, ...cells]);
  }
}

async function main(): Promise<void> {
  if (spawnSync("wrk", ["-v"]).error !== undefined)
    throw new Error("wrk is not installed (Debian: apt-get install wrk)");
  const folder = mkdtempSync(join(tmpdir(), "proconsul-bench-tls-"));
  const targets: Target[] = [];
  try {
    const https = await (await testAuthority(folder)).issue(["localhost"]);
    const ours = join(import.meta.dirname, "../bin/proconsul");
    const extra = options.hcl === undefined ? [] : ["-hcl", options.hcl];
    targets.push(await startTarget("proconsul", ours, { https, extra }));
    for (const name of ["peer", "before"] as const) {
      const program = options[name];
      if (program !== undefined) targets.push(await startTarget(name, program, { https }));
    }
    await measureLoads(targets);
    await measureLatencies(targets);
  } finally {
    for (const target of targets) await target.stop();
    rmSync(folder, { recursive: true });
  }
}

await main();
process.exit(0);
