/**
 * Benchmarks one server with a large, changing catalog of ten instances per node:
 *
 *     bun bench/fleet/main.ts [--peer PROGRAM] [--program PROGRAM] [--nodes N] [--changes N] [--only PATTERN]
 *
 * A row gives the server's CPU time for a phase, and the longest wait of a small read beside it.
 */
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { HttpClient } from "../support/http-client.ts";
import { memoryMibOf } from "../../tools/harness/process-usage.ts";
import { printHead, printRow, ratios, renderFigure } from "../support/table.ts";
import { startTarget, type Target } from "../../tools/harness/measured-agent.ts";
import { Fleet, phasesOf } from "./phases.ts";
import { longestReadMs } from "../support/probe.ts";

const idleMs = 20_000;
const settings = "limits { http_max_conns_per_client = 10000 } performance { raft_multiplier = 1 }";

const text = { type: "string" } as const;
const { values: options } = parseArgs({
  options: { peer: text, program: text, nodes: text, changes: text, only: text },
});

async function main(): Promise<void> {
  const ours = options.program ?? join(import.meta.dirname, "../../bin/proconsul");
  await using stack = new AsyncDisposableStack();
  const servers: { readonly target: Target; readonly fleet: Fleet }[] = [];
  for (const program of [ours, options.peer ?? []].flat()) {
    const target = await startTarget(program, resolve(program), {
      extra: ["-log-level=err", "-hcl", settings],
    });
    stack.defer(() => target.stop());
    const client = stack.use(new HttpClient(target.url, { "Accept-Encoding": "gzip" }));
    servers.push({ target, fleet: new Fleet(client, Number(options.nodes ?? 5_000)) });
  }
  printHead([
    "CPU seconds",
    "Proconsul",
    ...(options.peer === undefined ? [] : ["peer", "ratio"]),
    "longest read, ms",
  ]);
  const phases = phasesOf(Number(options.changes ?? 20));
  const chosen = new RegExp(options.only ?? "", "u");
  for (const [name, run] of Object.entries(phases).filter(([phase], at) => at === 0 || chosen.test(phase))) {
    const cpuSeconds: number[] = [];
    const waitsMs: string[] = [];
    for (const { target, fleet } of servers) {
      const before = target.cpuSeconds();
      waitsMs.push((await longestReadMs(target.url, () => run(fleet))).toFixed(0));
      cpuSeconds.push(target.cpuSeconds() - before);
    }
    printRow([name, ...cpuSeconds.map(renderFigure), ...ratios(cpuSeconds, "less"), waitsMs.join(" / ")]);
  }
  await Bun.sleep(idleMs);
  for (const kind of ["peak", "resident"] as const) {
    const values = servers.map(({ target }) => memoryMibOf(target.pid, kind));
    printRow([`${kind} memory, MiB`, ...values.map(renderFigure), ...ratios(values, "less"), ""]);
  }
}

await main();
