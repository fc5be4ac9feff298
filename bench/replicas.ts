/**
 * Measures the spread of stale reads over replicas: `bun bench/replicas.ts [--replicas N] [--seconds S]`. Needs `wrk`.
 *
 * All processes share this machine's cores, so the measured rate cannot grow. The busiest server's CPU time per read
 * gives the rate that the servers sustain with a core each.
 */
import { parseArgs } from "node:util";
import { program } from "../tools/harness/program.ts";
import { startTarget, type Target } from "../tools/harness/measured-agent.ts";
import { runWrk } from "./wrk.ts";

/** A filter over many instances makes the servers the bottleneck, not the one agent. */
const instanceCount = 10_000;
const txnSize = 50;
const script = `request = function()
  local filter = "ServiceID+matches+%22w" .. math.random(0, ${instanceCount - 1}) .. "x%22"
  return wrk.format("GET", "/v1/catalog/service/web?stale&filter=" .. filter)
end`;
const clients = 16;
const idleMs = 3_000;
const telemetry = '-hcl=telemetry { prometheus_retention_time = "1h" disable_hostname = true }';

const { values } = parseArgs({
  options: { replicas: { type: "string", default: "4" }, seconds: { type: "string", default: "8" } },
});

async function registerInstances({ url }: Target): Promise<void> {
  for (let first = 0; first < instanceCount; first += txnSize) {
    const Node = `n${first}`;
    const services = Array.from({ length: txnSize }, (_, at) => ({
      Service: { Verb: "set", Node, Service: { ID: `w${first + at}x`, Service: "web" } },
    }));
    const body = JSON.stringify([
      { Node: { Verb: "set", Node: { Node, Address: "10.0.0.1" } } },
      ...services,
    ]);
    const response = await fetch(`${url}/v1/txn`, { method: "PUT", body });
    if (!response.ok) throw new Error(`registration failed: ${await response.text()}`);
  }
}

/** Returns the flags that join an agent to `voter`. */
async function joinFlags({ url }: Target): Promise<readonly string[]> {
  const { Member } = (await (await fetch(`${url}/v1/agent/self`)).json()) as { Member: { Port: number } };
  return ["-bootstrap-expect=0", `-retry-join=127.0.0.1:${Member.Port}`];
}

interface Usage {
  readonly cpuSeconds: number;
  readonly rpcCount: number;
}

async function usageOf(server: Target): Promise<Usage> {
  const text = await (await fetch(`${server.url}/v1/agent/metrics?format=prometheus`)).text();
  const rpcCount = Number(/^consul_rpc_request (\S+)$/mu.exec(text)?.[1] ?? 0);
  return { cpuSeconds: server.mainThreadSeconds(), rpcCount };
}

/** Returns each server's usage per second while `work` runs. */
async function usageDuring(
  servers: readonly Target[],
  work: () => Promise<unknown>,
): Promise<readonly Usage[]> {
  const before = await Promise.all(servers.map(usageOf));
  const startMs = performance.now();
  await work();
  const seconds = (performance.now() - startMs) / 1_000;
  const after = await Promise.all(servers.map(usageOf));
  return after.map(({ cpuSeconds, rpcCount }, at) => ({
    cpuSeconds: (cpuSeconds - (before[at]?.cpuSeconds ?? 0)) / seconds,
    rpcCount: (rpcCount - (before[at]?.rpcCount ?? 0)) / seconds,
  }));
}

/** Loads the agent, and prints one table row. The voter is the first server. */
async function measure(agent: Target, servers: readonly Target[]): Promise<void> {
  const load = { url: agent.url, script, clients, seconds: Number(values.seconds) };
  // Warms up the newest replica, and gives the agent time to poll it.
  await runWrk(agent, load);
  const idle = await usageDuring(servers, () => Bun.sleep(idleMs));
  const busy = await usageDuring(servers, () => runWrk(agent, load));
  const net = (field: keyof Usage): number[] =>
    busy.map((one, at) => Math.max(0, one[field] - (idle[at]?.[field] ?? 0)));
  const rate = net("rpcCount").reduce((sum, count) => sum + count);
  const [voter, ...replicas] = net("rpcCount").map((count) => `${Math.round((100 * count) / rate)} %`);
  const micros = (Math.max(...net("cpuSeconds")) * 1e6) / rate;
  const capacity = Math.round(1e6 / micros / 100) * 100;
  const cells = [replicas.length, Math.round(rate), voter, replicas.join(", "), Math.round(micros), capacity];
  console.log(`| ${cells.join(" | ")} |`);
}

const running: Target[] = [];
async function start(name: string, extra: readonly string[]): Promise<Target> {
  const target = await startTarget(name, program, { extra: [`-node=${name}`, telemetry, ...extra] });
  running.push(target);
  return target;
}

try {
  const voter = await start("voter", []);
  await registerInstances(voter);
  const join = await joinFlags(voter);
  const agent = await start("agent", ["-server=false", ...join]);
  const servers = [voter];
  console.log(
    "| replicas | reads/s | voter's share | replicas' shares | busiest server, µs per read | capacity, reads/s |",
  );
  console.log("|---|---|---|---|---|---|");
  await measure(agent, servers);
  while (servers.length <= Number(values.replicas)) {
    servers.push(await start(`replica-${servers.length}`, ["-read-replica", ...join]));
    await measure(agent, servers);
  }
} finally {
  await Promise.all(running.map((one) => one.stop()));
}
