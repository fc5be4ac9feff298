/**
 * Measures how long writes stop when the leader of three servers is killed, frozen or stopped:
 *
 *     bun bench/failover.ts [--program PROGRAM] [--multiplier N] [--only PATTERN] [--rounds N]
 *
 * The program is Proconsul or Consul, written to through a client agent, or one named `etcd`, through a follower. A
 * write starts every 25 ms. Prints one JSON line for each event: every round's longest gap between two
 * acknowledgements, and the failed writes of each round and in total.
 */
import { basename } from "node:path";
import { parseArgs } from "node:util";
import { must } from "../src/lib/assert.ts";
import { program } from "../tools/harness/program.ts";
import { Cluster, until } from "./support/cluster.ts";
import { median } from "./support/table.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string", default: program },
    multiplier: { type: "string", default: "5" },
    only: { type: "string", default: "" },
    rounds: { type: "string", default: "20" },
  },
});

const events = { killed: "SIGKILL", frozen: "SIGSTOP", stopped: "SIGTERM" } as const;
const servers = [0, 1, 2];
const client = 3;
const isEtcd = basename(options.program) === "etcd";
await using cluster = new Cluster();

const url = (node: number, port: number): string => `http://${cluster.addressOf(node)}:${port}`;

const etcdCommand = (node: number): readonly string[] => [
  options.program,
  `--name=n${node}`,
  `--data-dir=${cluster.folder}/${node}`,
  ...["listen", "advertise"].map((kind) => `--${kind}-client-urls=${url(node, 2379)}`),
  ...["listen", "initial-advertise"].map((kind) => `--${kind}-peer-urls=${url(node, 2380)}`),
  `--initial-cluster=${servers.map((one) => `n${one}=${url(one, 2380)}`).join()}`,
];

/** Resolves with "" on any failure. */
function request(address: string, init: RequestInit = {}): Promise<string> {
  const headers = { "X-Consul-Token": cluster.token };
  return fetch(address, { ...init, headers, signal: AbortSignal.timeout(30_000) })
    .then(async (response) => ({ isOk: response.ok, text: await response.text() }))
    .then(
      ({ isOk, text }) => (isOk ? text : ""),
      () => "",
    );
}

/** Returns the leader once all servers are healthy voters. */
async function findLeader(): Promise<number | undefined> {
  await Bun.sleep(250);
  if (isEtcd) {
    const metrics = await Promise.all(servers.map((one) => request(`${url(one, 2379)}/metrics`)));
    const isSettled = metrics.every((lines) => /^etcd_server_has_leader 1/mu.test(lines));
    return isSettled
      ? servers[metrics.findIndex((lines) => /^etcd_server_is_leader 1/mu.test(lines))]
      : undefined;
  }
  const health = JSON.parse((await request(`${url(client, 8500)}/v1/operator/autopilot/health`)) || "{}") as {
    readonly FailureTolerance?: number;
    readonly Servers: readonly { readonly Leader: boolean; readonly Name: string }[];
  };
  const leader = health.FailureTolerance === 1 ? health.Servers.find(({ Leader }) => Leader) : undefined;
  return leader && Number(leader.Name.slice(1));
}

async function measure(signal: NodeJS.Signals): Promise<{ gapMs: number; failed: number }> {
  await until("a healthy cluster", findLeader);
  await Bun.sleep(3_000);
  const leader = await until("a healthy cluster", findLeader);
  const victim = must(cluster.servers[leader], "the leader runs");
  let [lastMs, gapMs, failed] = [performance.now(), 0, 0];
  const write = async (): Promise<void> => {
    const reply = await (isEtcd
      ? request(`${url((leader + 1) % 3, 2379)}/v3/kv/put`, {
          method: "POST",
          body: '{"key":"YQ==","value":"Yg=="}',
        })
      : request(`${url(client, 8500)}/v1/kv/a`, { method: "PUT", body: "b" }));
    if (reply === "") failed += 1;
    else [gapMs, lastMs] = [Math.max(gapMs, performance.now() - lastMs), performance.now()];
  };
  const writes: Promise<void>[] = [];
  const timer = setInterval(() => writes.push(write()), 25);
  await Bun.sleep(1_000);
  if (signal === "SIGSTOP") process.kill(victim.agent.pid, signal);
  else await victim.agent.end(signal);
  const sinceMs = performance.now();
  await until("writes resume", async () => lastMs > sinceMs + 1_000 || undefined).finally(() =>
    clearInterval(timer),
  );
  const measuredMs = Math.round(gapMs);
  await victim.agent.end("SIGKILL");
  await Promise.all(writes);
  victim.start();
  await Bun.sleep(3_000);
  return { gapMs: measuredMs, failed };
}

const config = {
  limits: { http_max_conns_per_client: 2_000 },
  performance: { raft_multiplier: Number(options.multiplier) },
};
await cluster.start({
  program: options.program,
  ...(isEtcd ? { command: etcdCommand } : { clientCount: 1, config, isSecured: true }),
});
for (const [event, signal] of Object.entries(events)) {
  if (!new RegExp(options.only, "u").test(event)) continue;
  const runs = [];
  for (let round = 0; round < Number(options.rounds); round += 1) runs.push(await measure(signal));
  const gapsMs = runs.map(({ gapMs }) => gapMs).toSorted((a, b) => a - b);
  const failed = runs.reduce((sum, run) => sum + run.failed, 0);
  const failedByRound = runs.map((run) => run.failed);
  const failures = { failed, medianFailed: median(failedByRound), failedByRound };
  console.log(JSON.stringify({ event, medianMs: gapsMs[gapsMs.length >> 1], gapsMs, ...failures }));
}
