/**
 * Benchmarks one server with a large, changing catalog of ten instances per node:
 *
 *     bun bench/fleet/main.ts [--peer PROGRAM] [--program PROGRAM] [--nodes N] [--changes N] [--only PATTERN]
 *                             [--rounds N] [--warm-up N] [--settle SECONDS]
 *
 * Each turn starts a new server. The tables have its CPU time for each phase, the longest wait of a small read beside
 * it, and its memory after `--settle` idle seconds.
 */
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { HttpClient } from "../support/http-client.ts";
import { memoryMibOf } from "../../tools/harness/process-usage.ts";
import { columnNames, renderTables, roundOptions, takeTurns, type Figure } from "../support/rounds.ts";
import { startTarget } from "../../tools/harness/measured-agent.ts";
import { Fleet, phasesOf } from "./phases.ts";
import { longestReadMs, warmUpRead } from "../support/probe.ts";

const settings = "limits { http_max_conns_per_client = 10000 } performance { raft_multiplier = 1 }";

const text = { type: "string" } as const;
const { values: options } = parseArgs({
  options: {
    peer: text,
    program: text,
    nodes: text,
    changes: text,
    only: text,
    settle: text,
    ...roundOptions,
  },
});

async function measure(program: string): Promise<readonly Figure[]> {
  await using stack = new AsyncDisposableStack();
  const target = await startTarget(program, resolve(program), {
    extra: ["-log-level=err", "-hcl", settings],
  });
  stack.defer(() => target.stop());
  await warmUpRead(target.url, Number(options["warm-up"]));
  const client = stack.use(new HttpClient(target.url, { "Accept-Encoding": "gzip" }));
  const fleet = new Fleet(client, Number(options.nodes ?? 5_000));
  const phases = phasesOf(Number(options.changes ?? 20));
  const chosen = new RegExp(options.only ?? "", "u");
  const figures: Figure[] = [];
  for (const [name, run] of Object.entries(phases).filter(([phase], at) => at === 0 || chosen.test(phase))) {
    const before = target.cpuSeconds();
    const readMs = await longestReadMs(target.url, () => run(fleet));
    figures.push(
      { table: "CPU seconds", name, value: target.cpuSeconds() - before },
      { table: "Longest read in ms", name, value: readMs },
    );
  }
  await Bun.sleep(Number(options.settle ?? 20) * 1_000);
  for (const name of ["peak", "resident"] as const)
    figures.push({ table: "Memory in MiB", name, value: memoryMibOf(target.pid, name) });
  return figures.map((figure) => ({ ...figure, lessIsBetter: true }));
}

const programs = [
  options.program ?? join(import.meta.dirname, "../../bin/proconsul"),
  options.peer ?? [],
].flat();
console.log(renderTables(columnNames(options), await takeTurns(programs, options, measure)));
