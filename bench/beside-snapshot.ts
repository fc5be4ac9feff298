/**
 * Measures one server with a million keys: its memory, a small read during snapshots, and a restart.
 *
 *     bun bench/beside-snapshot.ts [--program PROGRAM] [--peer PROGRAM] [--keys N] [--snapshots N] [--settle SECONDS]
 *                                  [--rounds N]
 */
import { parseArgs } from "node:util";
import { memoryMibOf } from "../tools/harness/process-usage.ts";
import { program as defaultProgram } from "../tools/harness/program.ts";
import { Cluster, fastRaft, until } from "./support/cluster.ts";
import { transact } from "./support/http-client.ts";
import { longestReadMs, probedKey } from "./support/probe.ts";
import { columnNames, renderTables, takeTurns, type Figure } from "./support/rounds.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string", default: defaultProgram },
    peer: { type: "string" },
    keys: { type: "string", default: "1000000" },
    snapshots: { type: "string", default: "5" },
    settle: { type: "string", default: "5" },
    rounds: { type: "string", default: "1" },
  },
});
const table = `${Number(options.keys).toLocaleString("en")} keys`;

async function measure(program: string): Promise<readonly Figure[]> {
  await using cluster = new Cluster();
  await cluster.start({ program, serverCount: 1, config: fastRaft });
  const { http, url, agent } = cluster.first;
  const figures: Figure[] = [];
  const report = (name: string, value: number): void =>
    void figures.push({ table, name, value, lessIsBetter: true });
  await transact(http, Number(options.keys), (at) => [
    { KV: { Verb: "set", Key: `bench/${at}`, Value: btoa(`value ${at} `.repeat(4)) } },
  ]);
  await http.put(probedKey, "last");
  report("longest read alone, ms", await longestReadMs(url, () => Bun.sleep(Number(options.settle) * 1_000)));
  for (const kind of ["resident", "private", "peak"] as const)
    report(`${kind} MiB`, memoryMibOf(agent.pid, kind));
  const save = async (): Promise<void> => void (await http.get("/v1/snapshot"));
  for (let at = 0; at < Number(options.snapshots); at += 1) {
    // Writes first; otherwise the previous snapshot would be reused.
    await http.put(probedKey, at);
    report("longest read during a snapshot, ms", await longestReadMs(url, save));
  }
  await agent.end("SIGTERM");
  const { pid, startedMs } = cluster.first.start();
  await until("the last key", () => http.get(`${probedKey}?consistent`));
  report("from a restart to a consistent read, s", (performance.now() - startedMs) / 1_000);
  report("resident MiB after the restart", memoryMibOf(pid, "resident"));
  return figures;
}

const programs = [options.program, options.peer ?? []].flat();
console.log(renderTables(columnNames(options), await takeTurns(programs, options, measure)));
