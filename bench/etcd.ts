/**
 * Benchmarks three servers with Raft, then three with their log in three etcd members, all on loopback:
 *
 *     bun bench/etcd.ts [--etcd PROGRAM] [--only TEXT] [--seconds N] [--rounds N] [--warm-up N]
 *
 * Needs `wrk`, `etcd` and `etcdctl` (Debian: wrk, etcd-server, etcd-client).
 */
import { parseArgs } from "node:util";
import { etcdProgram, startEtcd } from "../tools/harness/etcd-server.ts";
import { program } from "../tools/harness/program.ts";
import { failOver, rates } from "./support/cluster-loads.ts";
import { Cluster, fastRaft } from "./support/cluster.ts";
import { renderTables, roundOptions, takeTurns, type Figure } from "./support/rounds.ts";

const { values: options } = parseArgs({
  options: {
    etcd: { type: "string", default: etcdProgram },
    only: { type: "string", default: "" },
    seconds: { type: "string", default: "3" },
    ...roundOptions,
  },
});

async function measure(engineFlags?: string[]): Promise<readonly Figure[]> {
  await using cluster = new Cluster();
  await cluster.start({ program, config: fastRaft, engineFlags });
  const figures = await rates(cluster, options);
  return "fail-over".includes(options.only) ? [...figures, await failOver(cluster)] : figures;
}

async function measureEtcd(): Promise<readonly Figure[]> {
  await using etcd = await startEtcd({ count: 3, program: options.etcd });
  console.error(`etcd ${await etcd.version()}`);
  // The shortest lease, as Raft runs with its shortest timeouts.
  const lease = '-hcl=etcd { lease_ttl = "2s" }';
  return await measure(["-consensus=etcd", `-etcd-endpoint=${etcd.endpoints.join()}`, lease]);
}

const samples = await takeTurns([() => measure(), measureEtcd], options, (run) => run());
console.log(renderTables(["Raft", "etcd"], samples));
