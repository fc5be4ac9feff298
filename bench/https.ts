/**
 * Benchmarks Consul's Go client over HTTPS, through the client agent of the production cluster:
 *
 *     bun bench/https.ts [--only PATTERN] [--seconds N] [--rounds N] [PEER…]
 *
 * The programs take turns, and a row gives the median round. Needs `go`.
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { program } from "../tools/harness/program.ts";
import { ProductionCluster } from "./production/cluster.ts";
import { buildGoLoads, goLoadOptions, measureGoLoads, printMedians } from "./support/go-loads.ts";
import { printHead } from "./support/table.ts";

const { values: options, positionals: peers } = parseArgs({ options: goLoadOptions, allowPositionals: true });
const serviceCount = 100;

await using stack = new AsyncDisposableStack();
const clusters: ProductionCluster[] = [];
for (const one of [program, ...peers]) {
  const cluster = stack.use(new ProductionCluster(resolve(one), serviceCount, { hasHttps: true }));
  await cluster.waitUntilReady();
  await cluster.populate();
  clusters.push(cluster);
}
const client = await buildGoLoads(clusters[0]?.folder ?? "");
const targets = clusters.map(({ httpsEnvironment }) => ({ args: ["https", ""], env: httpsEnvironment }));
// Warms up, as the production benchmark does.
await measureGoLoads(client, targets, { ...options, rounds: "1" });
const rates = await measureGoLoads(client, targets, options);
printHead(["per second", "Proconsul", ...peers, ...peers.map(() => "ratio")]);
printMedians(rates);
