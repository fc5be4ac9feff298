/**
 * Benchmarks three servers with Raft, then three with their log in three etcd members, all on loopback:
 *
 *     bun bench/etcd.ts [--etcd PROGRAM] [--only TEXT] [--seconds N]
 *
 * Needs `wrk`, `etcd` and `etcdctl` (Debian: wrk, etcd-server, etcd-client).
 */
import { parseArgs } from "node:util";
import { etcdProgram, startEtcd } from "../tools/harness/etcd-server.ts";
import { program } from "../tools/harness/program.ts";
import { BenchCluster, failOver, rates, type Figure } from "./cluster-kit.ts";

const { values } = parseArgs({
  options: {
    etcd: { type: "string", default: etcdProgram },
    only: { type: "string", default: "" },
    seconds: { type: "string", default: "3" },
  },
});
const options = { only: values.only, seconds: Number(values.seconds) };

async function measure(engineFlags?: string[]): Promise<readonly Figure[]> {
  await using cluster = new BenchCluster(program, 0, engineFlags);
  await cluster.start();
  const figures = await rates(cluster, options);
  return "fail-over".includes(options.only) ? [...figures, await failOver(cluster)] : figures;
}

async function measureEtcd(): Promise<readonly Figure[]> {
  await using etcd = await startEtcd({ count: 3, program: values.etcd });
  console.log(`etcd ${await etcd.version()}`);
  // The shortest lease, as Raft runs with its shortest timeouts.
  const lease = '-hcl=etcd { lease_ttl = "2s" }';
  return await measure(["-consensus=etcd", `-etcd-endpoint=${etcd.endpoints.join()}`, lease]);
}

const native = await measure();
const external = await measureEtcd();
const shown = (value: number): string => Math.round(value).toLocaleString("en");
console.log("| three servers, clients | Raft | etcd | etcd / Raft |\n|---|---|---|---|");
for (const [at, { name, value }] of native.entries()) {
  const other = external[at]?.value ?? 0;
  console.log(`| ${name} | ${shown(value)} | ${shown(other)} | ${(other / value).toFixed(2)} |`);
}
