/**
 * Measures how long writes stop when the leader of three servers is killed, frozen or stopped:
 *
 *     bun bench/failover.ts [--program PROGRAM]... [--multiplier N] [--only PATTERN] [--rounds N]
 *
 * A program is Proconsul or Consul, written to through a client agent, or one named `etcd`, through a follower. Several
 * run side by side, each with its default timing unless `--multiplier` is given. A write starts every 25 ms. Prints one
 * JSON line for each program and event: every round's longest gap between two acknowledgements, and the failed writes
 * of each round and in total.
 */
import { basename } from "node:path";
import { parseArgs } from "node:util";
import { must } from "../src/lib/assert.ts";
import { program as ownProgram } from "../tools/harness/program.ts";
import { Cluster, until } from "./support/cluster.ts";
import { median } from "./support/table.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string", multiple: true, default: [ownProgram] },
    multiplier: { type: "string" },
    only: { type: "string", default: "" },
    rounds: { type: "string", default: "20" },
  },
});

const events = { killed: "SIGKILL", frozen: "SIGSTOP", stopped: "SIGTERM" } as const;
const servers = [0, 1, 2];
const client = 3;

interface Subject {
  readonly program: string;
  readonly isEtcd: boolean;
  readonly cluster: Cluster;
  url(node: number, port: number): string;
}

const etcdCommand = ({ program, cluster, url }: Subject, node: number): readonly string[] => [
  program,
  `--name=n${node}`,
  `--data-dir=${cluster.folder}/${node}`,
  ...["listen", "advertise"].map((kind) => `--${kind}-client-urls=${url(node, 2379)}`),
  ...["listen", "initial-advertise"].map((kind) => `--${kind}-peer-urls=${url(node, 2380)}`),
  `--initial-cluster=${servers.map((one) => `n${one}=${url(one, 2380)}`).join()}`,
];

/** Resolves with "" on any failure. */
function request({ cluster }: Subject, address: string, init: RequestInit = {}): Promise<string> {
  const headers = { "X-Consul-Token": cluster.token };
  return fetch(address, { ...init, headers, signal: AbortSignal.timeout(30_000) })
    .then(async (response) => ({ isOk: response.ok, text: await response.text() }))
    .then(
      ({ isOk, text }) => (isOk ? text : ""),
      () => "",
    );
}

/** Returns the leader once all servers are healthy voters. */
async function findLeader(subject: Subject): Promise<number | undefined> {
  const { isEtcd, url } = subject;
  await Bun.sleep(250);
  if (isEtcd) {
    const metrics = await Promise.all(servers.map((one) => request(subject, `${url(one, 2379)}/metrics`)));
    const isSettled = metrics.every((lines) => /^etcd_server_has_leader 1/mu.test(lines));
    return isSettled
      ? servers[metrics.findIndex((lines) => /^etcd_server_is_leader 1/mu.test(lines))]
      : undefined;
  }
  const reply = await request(subject, `${url(client, 8500)}/v1/operator/autopilot/health`);
  const health = JSON.parse(reply || "{}") as {
    readonly FailureTolerance?: number;
    readonly Servers: readonly { readonly Leader: boolean; readonly Name: string }[];
  };
  const leader = health.FailureTolerance === 1 ? health.Servers.find(({ Leader }) => Leader) : undefined;
  return leader && Number(leader.Name.slice(1));
}

async function measure(subject: Subject, signal: NodeJS.Signals): Promise<{ gapMs: number; failed: number }> {
  const { isEtcd, cluster, url } = subject;
  await until("a healthy cluster", () => findLeader(subject));
  await Bun.sleep(3_000);
  const leader = await until("a healthy cluster", () => findLeader(subject));
  const victim = must(cluster.servers[leader], "the leader runs");
  let [lastMs, gapMs, failed] = [performance.now(), 0, 0];
  const write = async (): Promise<void> => {
    const reply = await (isEtcd
      ? request(subject, `${url((leader + 1) % 3, 2379)}/v3/kv/put`, {
          method: "POST",
          body: '{"key":"YQ==","value":"Yg=="}',
        })
      : request(subject, `${url(client, 8500)}/v1/kv/a`, { method: "PUT", body: "b" }));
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

async function run(program: string): Promise<void> {
  await using cluster = new Cluster();
  const isEtcd = basename(program) === "etcd";
  const url = (node: number, port: number): string => `http://${cluster.addressOf(node)}:${port}`;
  const subject = { program, isEtcd, cluster, url };
  const { multiplier } = options;
  const config = {
    limits: { http_max_conns_per_client: 2_000 },
    performance: multiplier === undefined ? {} : { raft_multiplier: Number(multiplier) },
  };
  // `cluster init` would write a multiplier.
  const agents = { clientCount: 1, config, isSecured: true, skipsInit: multiplier === undefined };
  await cluster.start({ program, ...(isEtcd ? { command: (node) => etcdCommand(subject, node) } : agents) });

  for (const [event, signal] of Object.entries(events)) {
    if (!new RegExp(options.only, "u").test(event)) continue;
    const runs = [];
    for (let round = 0; round < Number(options.rounds); round += 1) runs.push(await measure(subject, signal));
    const gapsMs = runs.map(({ gapMs }) => gapMs).toSorted((a, b) => a - b);
    const failedByRound = runs.map(({ failed }) => failed);
    const failed = failedByRound.reduce((sum, count) => sum + count, 0);
    const failures = { failed, medianFailed: median(failedByRound), failedByRound };
    console.log(
      JSON.stringify({ program, event, medianMs: gapsMs[gapsMs.length >> 1], gapsMs, ...failures }),
    );
  }
}

// A failure must not end the process while the other clusters run.
for (const result of await Promise.allSettled(options.program.map(run))) {
  if (result.status === "rejected") throw result.reason;
}
