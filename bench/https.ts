/**
 * Benchmarks Consul's Go client over HTTPS, through the client agent of the production cluster:
 *
 *     bun bench/https.ts [--program PROGRAM] [--only PATTERN] [--seconds N] [--rounds N] [PEER…]
 *
 * The programs take turns, and a row gives the median round. The floor is `floor/relay.ts` on `node:http2`. A second
 * table has the CPU time of each process. Needs `go`.
 */
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { program } from "../tools/harness/program.ts";
import { ProductionCluster } from "./production/cluster.ts";
import { buildGoLoads, goLoadOptions, measureGoLoads, printMedians } from "./support/go-loads.ts";
import { median, printHead, printRow, renderFigure } from "./support/table.ts";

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
const floor = start(options.program, {
  agent: [process.execPath, join(import.meta.dirname, "floor/relay.ts")],
});
for (const cluster of [...clusters, floor]) await cluster.waitUntilReady();
for (const cluster of clusters) await cluster.populate();
const { body: health } = await ours.application.get("/v1/health/service/s0?passing");
writeFileSync(join(floor.folder, "health.json"), health);

const client = await buildGoLoads(ours.folder);
const targets = [...clusters, floor].map(({ httpsEnvironment, clientPid, serverPids }) => ({
  args: ["https", ""],
  env: { ...httpsEnvironment, MEASURED_PIDS: [clientPid, ...serverPids].join(" ") },
}));
// Warms up, as the production benchmark does.
await measureGoLoads(client, targets, { ...options, rounds: "1" });
const results = await measureGoLoads(client, targets, options);
const names = ["Proconsul", ...peers, "floor"];
printHead(["per second", ...names, ...peers.map(() => "ratio"), "share of the floor"]);
printMedians(results);

printHead(["CPU µs per operation: Go client / client agent / all servers", ...names]);
for (const [name, byTarget] of results) {
  const cells = byTarget.map((rounds) => {
    const [go = 0, agent = 0, ...servers] = (rounds[0]?.cpuMicros ?? []).map((_, at) =>
      median(rounds.map(({ cpuMicros }) => cpuMicros[at] ?? 0)),
    );
    return [go, agent, servers.reduce((sum, micros) => sum + micros, 0)].map(renderFigure).join(" / ");
  });
  printRow([name, ...cells]);
}
