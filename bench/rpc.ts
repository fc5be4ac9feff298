/**
 * A server's cost per RPC from many client agents, with and without an RPC thread.
 *
 *     npx bun bench/rpc.ts [--seconds N] [--rounds N]
 *
 * Each of 64 connections keeps one KV read in flight. Needs Linux, where 127.0.0.2 is a loopback address.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { utf8ByteString } from "../src/lib/bytes/byte-string.ts";
import { silentLog } from "../src/lib/log.ts";
import type { Net } from "../src/lib/net.ts";
import { clientPoolOptions, RpcPool } from "../src/rpc/rpc-pool.ts";
import { systemClock } from "../src/runtime/clock.ts";
import { systemNet } from "../src/runtime/net/system-net.ts";
import { AgentTls } from "../src/runtime/tls/agent-tls.ts";
import { testAuthority, tlsConfig } from "../src/runtime/tls/testing/authority.ts";
import { kvsGet } from "../src/wire/rpc/methods.ts";
import { KeyRequest } from "../src/wire/structs/kv.ts";
import { startTarget, type Target } from "./target.ts";

const { values } = parseArgs({
  options: { seconds: { type: "string", default: "2" }, rounds: { type: "string", default: "5" } },
});
const connectionCount = 64;
const call = {
  method: kvsGet,
  request: KeyRequest.make({ Datacenter: "dc1", Key: utf8ByteString("bench/first") }),
};
/** The server keeps TLS connections from its own address on the main thread. */
const clientNet: Net = {
  ...systemNet,
  connect: (to, options) => systemNet.connect(to, { ...options, localHost: "127.0.0.2" }),
};

interface Cost {
  readonly rate: number;
  readonly mainMicros: number;
  readonly cpuMicros: number;
}

async function measure(target: Target, pools: readonly RpcPool[]): Promise<Cost> {
  const server = { name: "bench", rpc: { host: "127.0.0.1", port: target.rpcPort } };
  const [mainBefore, cpuBefore, startMs] = [
    target.mainThreadSeconds(),
    target.cpuSeconds(),
    performance.now(),
  ];
  const endMs = startMs + Number(values.seconds) * 1_000;
  let count = 0;
  await Promise.all(
    pools.map(async (pool) => {
      for (; performance.now() < endMs; count += 1) await pool.call(server, call);
    }),
  );
  return {
    rate: (count * 1_000) / (performance.now() - startMs),
    mainMicros: ((target.mainThreadSeconds() - mainBefore) * 1e6) / count,
    cpuMicros: ((target.cpuSeconds() - cpuBefore) * 1e6) / count,
  };
}

/** The targets take turns after a warm-up round. Prints the medians. */
async function compare(name: string, net: Net, targets: readonly Target[]): Promise<void> {
  const rows = targets.map((target) => ({
    target,
    pools: Array.from(
      { length: connectionCount },
      () => new RpcPool({ net, clock: systemClock }, clientPoolOptions),
    ),
    costs: [] as Cost[],
  }));
  for (let round = 0; round <= Number(values.rounds); round += 1)
    for (const { target, pools, costs } of rows) costs.push(await measure(target, pools));
  for (const { target, pools, costs } of rows) {
    const median = (key: keyof Cost): string =>
      (
        costs
          .slice(1)
          .map((cost) => cost[key])
          .toSorted((a, b) => a - b)[(costs.length - 1) >> 1] ?? 0
      ).toFixed(0);
    console.log(
      `| ${name} | ${target.name} | ${median("rate")} | ${median("mainMicros")} | ${median("cpuMicros")} |`,
    );
    for (const pool of pools) pool.close();
  }
}

const folder = mkdtempSync(join(tmpdir(), "proconsul-bench-rpc-"));
const targets: Target[] = [];
try {
  const authority = await testAuthority(folder);
  const { certFile, keyFile } = await authority.issue(["server.dc1.consul"]);
  const stanza = `tls { internal_rpc { cert_file = "${certFile}", key_file = "${keyFile}" } }
    limits { rpc_max_conns_per_client = 1000 }`;
  for (const threads of [0, 1]) {
    const extra = ["-hcl", stanza, "-hcl", `http_config { threads = ${threads} }`];
    targets.push(
      await startTarget(String(threads), join(import.meta.dirname, "../bin/proconsul"), { extra }),
    );
  }
  const tls = new AgentTls(tlsConfig({ ca_file: authority.caFile, verify_outgoing: true }, ""), silentLog);
  console.log(
    "| connections | threads | RPCs/s | main thread, µs | all threads, µs |\n|---|---|---|---|---|",
  );
  await compare("plaintext", clientNet, targets);
  await compare("TLS", tls.secured(clientNet), targets);
} finally {
  for (const target of targets) await target.stop();
  rmSync(folder, { recursive: true });
}
process.exit(0);
