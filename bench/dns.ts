/**
 * Benchmarks the DNS server, with ratios against `--peer` if given:
 *
 *     bun bench/dns.ts [--peer PROGRAM] [--program PROGRAM] [--only TEXT] [--seconds N] [--cache]
 *                  [--role leader|follower|client]
 *
 * Both agents run concurrently, each in its own cluster, and each query is measured on one and then the other. `--role`
 * selects the queried agent; `--cache` enables `use_cache`. The load comes from `dnsperf` (Debian: dnsperf) if
 * installed, otherwise from a slower in-process generator. The agent's CPU time comes from /proc and is independent of
 * other load.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dnsLoadGenerator, range, type DnsLoad } from "./dns-load.ts";
import { startDnsTarget, type DnsRole, type DnsTarget } from "./dns-target.ts";
import { printHead, printRow } from "./support/table.ts";

const roles: readonly DnsRole[] = ["leader", "follower", "client"];

const loads: readonly DnsLoad[] = [
  { name: "A, 10 instances", type: "A", names: ["ten.service.consul"] },
  { name: "A, 10 instances, EDNS 1232", type: "A", names: ["ten.service.consul"], ednsBytes: 1232 },
  { name: "SRV, 10 instances", type: "SRV", names: ["ten.service.consul"] },
  { name: "SRV, 10 instances, EDNS 1232", type: "SRV", names: ["ten.service.consul"], ednsBytes: 1232 },
  { name: "A, 1,000 instances", type: "A", names: ["thousand.service.consul"] },
  { name: "A, 1,000 instances, EDNS 1232", type: "A", names: ["thousand.service.consul"], ednsBytes: 1232 },
  { name: "SRV, 1,000 instances", type: "SRV", names: ["thousand.service.consul"] },
  {
    name: "SRV, 1,000 instances, EDNS 1232",
    type: "SRV",
    names: ["thousand.service.consul"],
    ednsBytes: 1232,
  },
  { name: "A, a node", type: "A", names: ["bench-ten-3.node.consul"] },
  {
    name: "A, 1,000 nodes in turn",
    type: "A",
    names: range(1000).map((i) => `bench-thousand-${i}.node.consul`),
  },
  { name: "NXDOMAIN, one name", type: "A", names: ["gone.service.consul"] },
  {
    name: "NXDOMAIN, 20,000 names in turn",
    type: "A",
    names: range(20_000).map((i) => `gone-${i}.service.consul`),
  },
];

async function register(target: DnsTarget, service: string, count: number): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    for (let i = next++; i < count; i = next++) {
      const answer = await fetch(`${target.url}/v1/catalog/register`, {
        method: "PUT",
        body: JSON.stringify({
          Node: `bench-${service}-${i}`,
          Address: `10.${count % 200}.${i >> 8}.${i & 255}`,
          Service: { Service: service, Port: 8000 + i },
          Check: { Name: "alive", Status: "passing", ServiceID: service },
        }),
      });
      if (!answer.ok) throw new Error(await answer.text());
    }
  };
  await Promise.all(range(16).map(worker));
}

function option(name: string): string | undefined {
  const at = process.argv.indexOf(name);
  return at < 0 ? undefined : process.argv[at + 1];
}

function shown(rate: number): string {
  return rate >= 10_000 ? `${(rate / 1000).toFixed(1)} k` : rate.toFixed(0);
}

async function main(): Promise<void> {
  const ask = dnsLoadGenerator();
  const seconds = Number(option("--seconds") ?? 3);
  const ours = option("--program") ?? join(import.meta.dirname, "../bin/proconsul");
  const peer = option("--peer");
  const role = roles.find((one) => one === option("--role")) ?? "leader";
  const settings = { useCache: process.argv.includes("--cache") };
  const programs = [
    { name: "proconsul", path: ours },
    ...(peer === undefined ? [] : [{ name: "peer", path: peer }]),
  ];
  const targets: DnsTarget[] = [];
  for (const program of programs) targets.push(await startDnsTarget(program, role, settings));
  const folder = mkdtempSync(join(tmpdir(), "proconsul-dns-"));
  try {
    for (const target of targets) {
      await register(target, "ten", 10);
      await register(target, "thousand", 1000);
    }
    const columns = targets.flatMap(({ name }) => [`${name}, 1/s`, `${name}, CPU µs`]);
    printHead(["question", ...columns, "ratio", "ratio of CPU"]);
    for (const load of loads.filter(({ name }) => name.includes(option("--only") ?? ""))) {
      const figures: { readonly rate: number; readonly cpuMicros: number }[] = [];
      for (const target of targets) {
        const run = { port: target.dnsPort, seconds, folder };
        const before = target.cpuSeconds();
        const rate = await ask(load, run);
        figures.push({ rate, cpuMicros: ((target.cpuSeconds() - before) * 1e6) / (rate * seconds) });
      }
      const [a, b] = figures;
      const cells = figures.flatMap(({ rate, cpuMicros }) => [shown(rate), cpuMicros.toFixed(1)]);
      const ratios =
        a === undefined || b === undefined
          ? ["", ""]
          : [`${(a.rate / b.rate).toFixed(1)}×`, `${(b.cpuMicros / a.cpuMicros).toFixed(1)}×`];
      printRow([load.name, ...cells, ...ratios]);
    }
  } finally {
    rmSync(folder, { recursive: true });
    for (const target of targets) await target.stop();
  }
}

await main();
