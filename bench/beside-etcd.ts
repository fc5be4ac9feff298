/**
 * Benchmarks three servers beside three members of etcd, each at its leader and through its own Go client:
 *
 *     bun bench/beside-etcd.ts [--program PROGRAM] [--only PATTERN] [--seconds N] [--rounds N]
 *
 * The clusters take turns, and a row gives the median round. Needs `go`, `etcd` and `etcdctl`.
 */
import { execFile } from "node:child_process";
import { join, resolve } from "node:path";
import { parseArgs, promisify } from "node:util";
import { startEtcd } from "../test/support/etcd-server.ts";
import { program } from "../test/support/program.ts";
import { BenchCluster } from "./cluster-kit.ts";
import { printHead, printRow, ratios, renderFigure } from "./support/table.ts";

const text = { type: "string" } as const;
const { values: options } = parseArgs({
  options: { program: text, only: text, seconds: text, rounds: text },
});
const rounds = Number(options.rounds ?? 3);
const run = promisify(execFile);

interface EtcdStatus {
  readonly Endpoint: string;
  readonly Status: { readonly header: { readonly member_id: number }; readonly leader: number };
}

await using etcd = await startEtcd({ count: 3 });
const flags = ["-bootstrap-expect=3", "-hcl=limits { http_max_conns_per_client = 5000 }"];
await using cluster = new BenchCluster(resolve(options.program ?? program), 0, flags);
const client = join(etcd.folder, "client");
await run("go", ["build", "-o", client, "."], { cwd: join(import.meta.dirname, "../interop/beside-etcd") });
await cluster.start();
const statuses = JSON.parse(
  await etcd.ctl("endpoint", "status", "--write-out=json"),
) as readonly EtcdStatus[];
const targets = [
  ["consul", `${(await cluster.leader()).address}:8500`],
  ["etcd", statuses.find(({ Status }) => Status.leader === Status.header.member_id)?.Endpoint ?? ""],
];

/** Each load's rates, by target and round. */
const rates = new Map<string, number[][]>();
for (let round = 0; round < rounds; round += 1) {
  for (const [at, target] of targets.entries()) {
    const { stdout } = await run(client, [...target, options.seconds ?? "3", options.only ?? ""]);
    for (const [name = "", rate] of stdout
      .trim()
      .split("\n")
      .map((line) => line.split("\t"))) {
      const byTarget = rates.get(name) ?? [[], []];
      byTarget[at]?.push(Number(rate));
      rates.set(name, byTarget);
    }
  }
}
const spreads = rates.get("spread")?.map((all) => Math.max(...all).toFixed(2));
rates.delete("spread");
printHead(["per second", "Proconsul", "etcd", "ratio"]);
for (const [name, byTarget] of rates) {
  const medians = byTarget.map((all) => all.toSorted((a, b) => a - b)[rounds >> 1] ?? 0);
  printRow([name, ...medians.map(renderFigure), ...ratios(medians, "more")]);
}
if (spreads !== undefined)
  printRow(["most / fewest acquisitions of a contender, worst round", ...spreads, ""]);
