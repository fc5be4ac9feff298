/**
 * Measures the private memory and the CPU time of idle agents, in secured clusters without data:
 *
 *     npm run build && bun bench/idle.ts [--peer PROGRAM]
 *
 * All clusters run at the same time, for about 90 seconds. A server's figure is the mean of the three.
 */
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { ProductionCluster } from "./production/cluster.ts";
import { memoryMibOf, threadSecondsOf } from "../tools/harness/process-usage.ts";
import { installPackage } from "./support/installed-package.ts";
import { printHead, printRow } from "./support/table.ts";

/** Seconds since a cluster's first write. In the first window, an agent still compiles code and releases memory. */
const windows = [
  [15, 25],
  [50, 80],
] as const;
const sampleIntervalMs = 1_000;

const { values } = parseArgs({ options: { peer: { type: "string" } } });
const root = join(import.meta.dirname, "..");
const executable = join(root, "dist/proconsul");

/** Returns the mean percentage of a core. Samples repeatedly, because a thread takes its count along when it ends. */
async function measureCpu(pids: readonly number[], seconds: number): Promise<number> {
  const sample = (): readonly (readonly [string, number])[] => pids.flatMap(threadSecondsOf);
  const startMs = performance.now();
  const threads = new Map(sample());
  const total = (): number => [...threads.values()].reduce((sum, one) => sum + one, 0);
  const before = total();
  while (performance.now() - startMs < seconds * 1_000) {
    await Bun.sleep(sampleIntervalMs);
    for (const [id, used] of sample()) threads.set(id, used);
  }
  return ((total() - before) * 100_000) / (performance.now() - startMs) / pids.length;
}

/** Returns the figures by row name. */
async function measure(cluster: ProductionCluster): Promise<ReadonlyMap<string, string>> {
  await cluster.waitUntilReady();
  const roles = Object.entries({ "client agent": [cluster.clientPid], server: cluster.serverPids });
  const rows = windows.flatMap(([from, to]) =>
    roles.map(async ([role, pids]) => {
      await Bun.sleep(from * 1_000);
      const percent = await measureCpu(pids, to - from);
      const mib = pids.reduce((sum, pid) => sum + memoryMibOf(pid, "private"), 0) / pids.length;
      return [
        [`${role}, private MiB, at ${to} s`, mib.toFixed(1)],
        [`${role}, % of a core, ${from} to ${to} s`, percent.toFixed(2)],
      ] as const;
    }),
  );
  return new Map((await Promise.all(rows)).flat());
}

await using stack = new AsyncDisposableStack();
const bareAgent = [process.execPath, join(root, "bench/floor/idle-agent.ts")];
const clusters = {
  executable: stack.use(new ProductionCluster(executable, 0)),
  "compiled npm package": stack.use(new ProductionCluster(installPackage(), 0)),
  ...(values.peer !== undefined && { peer: stack.use(new ProductionCluster(resolve(values.peer), 0)) }),
  floor: stack.use(new ProductionCluster(executable, 0, { agent: bareAgent })),
};
const columns = await Promise.all(Object.values(clusters).map(measure));
printHead(["idle", ...Object.keys(clusters)]);
for (const name of columns[0]?.keys() ?? [])
  printRow([name, ...columns.map((column) => column.get(name) ?? "")]);
