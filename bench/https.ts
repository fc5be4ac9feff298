/**
 * Benchmarks Consul's Go client over HTTPS, through the client agent of the production cluster:
 *
 *     bun bench/https.ts [--program PROGRAM] [--only PATTERN] [--seconds N] [--rounds N]
 *                        [--warm-up N] [--floor] [PEER…]
 *
 * `--floor` adds `floor/relay.ts` on `node:http2`. Further tables have the CPU time of each process. Needs `go`.
 */
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { program } from "../tools/harness/program.ts";
import { ProductionCluster } from "./production/cluster.ts";
import { buildGoLoads, goLoadOptions, measureGoLoads } from "./support/go-loads.ts";
import { renderTables } from "./support/rounds.ts";

const { values: options, positionals: peers } = parseArgs({
  options: { program: { type: "string", default: program }, ...goLoadOptions },
  allowPositionals: true,
});
const serviceCount = 100;

await using stack = new AsyncDisposableStack();
const start = (path: string, overrides = {}): ProductionCluster =>
  stack.use(new ProductionCluster(resolve(path), serviceCount, { hasHttps: true, ...overrides }));
const ours = start(options.program);
const clusters = [ours, ...peers.map((peer) => start(peer))];
const agent = [process.execPath, join(import.meta.dirname, "floor/relay.ts")];
const floor = options.floor === true ? [start(options.program, { agent })] : [];
for (const cluster of [...clusters, ...floor]) await cluster.waitUntilReady();
for (const cluster of clusters) await cluster.populate();
const { body: health } = await ours.application.get("/v1/health/service/s0?passing");
for (const { folder } of floor) writeFileSync(join(folder, "health.json"), health);

const client = await buildGoLoads(ours.folder);
const targets = [...clusters, ...floor].map(({ httpsEnvironment, clientPid, serverPids }) => ({
  args: ["https", ""],
  env: { ...httpsEnvironment, MEASURED_PIDS: [clientPid, ...serverPids].join(" ") },
}));
const names = ["Proconsul", ...(peers.length === 1 ? ["Consul"] : peers), ...floor.map(() => "Floor")];
console.log(renderTables(names, await measureGoLoads(client, targets, options)));
