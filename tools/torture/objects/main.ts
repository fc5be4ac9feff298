/**
 * Checks that the writes of every kind of object are linearizable, on three real servers and a client agent.
 *
 *     unshare -n sh -c 'ip link set lo up && npx bun tools/torture/objects/main.ts [--program PATH] [--etcd PATH]'
 *
 * It needs root and iptables, and must run in a network namespace of its own, whose rules it replaces. It exits with 1
 * after an anomaly, if an agent ends by itself, or if a kind has had no acknowledged write.
 *
 * `--multiplier N` sets `raft_multiplier`, and `--multiplier default` omits it. Otherwise odd seeds omit it,
 * and even ones and those with etcd set 1.
 */
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, openSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { countResults, ObjectClients } from "../../../sim/histories/objects/clients.ts";
import {
  earlyElectionFaults,
  faults,
  runRound,
  type FaultName,
  type FaultWorld,
} from "../../../sim/histories/objects/faults.ts";
import { kinds, type Reply } from "../../../sim/histories/objects/kinds.ts";
import type { ObjectHistory } from "../../../sim/histories/objects/model.ts";
import { ShortOutages } from "../../../sim/histories/short-outages.ts";
import { seededRng } from "../../../src/lib/rng.ts";
import { hasStored } from "../raft-files.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string", default: "bin/proconsul" },
    etcd: { type: "string" },
    faults: { type: "string" },
    kinds: { type: "string" },
    seconds: { type: "string", default: "120" },
    multiplier: { type: "string" },
    seed: { type: "string", default: "1" },
  },
});
if (Object.keys(networkInterfaces()).join() !== "lo") throw new Error("run this in a new network namespace");

const multiplier = options.multiplier ?? (Number(options.seed) % 2 === 1 && !options.etcd ? "default" : "1");
const electsEarly = multiplier === "default" && options.etcd === undefined;
const fits = (name: FaultName): boolean => electsEarly || !earlyElectionFaults.includes(name);
const names =
  (options.faults?.split(",") as FaultName[] | undefined) ??
  (Object.keys(faults) as FaultName[]).filter(fits);
if (!names.every(fits))
  throw new Error(`${earlyElectionFaults.join(" and ")} need Raft with the default timing`);

const folder = mkdtempSync(join(tmpdir(), "objects-"));
const secret = "5ec2e700-0000-4000-8000-000000000001";
const agents = [0, 1, 2, 3];
const address = (agent: number): string => `127.0.0.${11 + agent}`;
/** Each server reaches etcd at an address of its own. */
const logAddress = (server: number): string => `127.0.0.${21 + server}`;
const idOf = (agent: number): string => `00000000-0000-4000-8000-00000000000${agent + 1}`;
const processes = new Map<number | "etcd", ChildProcess>();
const pool = new Agent({ keepAlive: true });
process.on("exit", () => {
  for (const one of processes.values()) one.kill("SIGKILL");
  rmSync(folder, { recursive: true, force: true });
});

function launch(name: number | "etcd", program: string, args: readonly string[]): void {
  const log = openSync(join(folder, `${name}.log`), "a");
  const child = spawn(program, args, { stdio: ["ignore", log, log] });
  processes.set(name, child);
  child.on("exit", () => {
    if (processes.get(name) !== child) return;
    throw new Error(`${name} has ended:\n${readFileSync(join(folder, `${name}.log`), "utf8").slice(-3000)}`);
  });
}

async function start(agent: number): Promise<void> {
  const etcd = {
    consensus: "etcd",
    etcd: { endpoints: [`http://${logAddress(agent)}:2379`], lease_ttl: "3s" },
  };
  const server = { server: true, autopilot: { cleanup_dead_servers: false } };
  const config = {
    node_name: `agent-${agent}`,
    node_id: idOf(agent),
    data_dir: join(folder, `${agent}`),
    bind_addr: address(agent),
    client_addr: address(agent),
    retry_join: [0, 1, 2].map(address),
    retry_interval: "1s",
    disable_update_check: true,
    connect: { enabled: true },
    limits: { http_max_conns_per_client: 0, rpc_max_conns_per_client: 0 },
    performance: multiplier === "default" ? {} : { raft_multiplier: Number(multiplier) },
    acl: { enabled: true, default_policy: "deny", tokens: { initial_management: secret, agent: secret } },
    ...(agent < 3 && { ...server, ...(options.etcd === undefined ? { bootstrap_expect: 3 } : etcd) }),
  };
  writeFileSync(join(folder, `${agent}.json`), JSON.stringify(config));
  launch(agent, options.program, ["agent", `-config-file=${join(folder, `${agent}.json`)}`]);
}

interface SendOptions {
  readonly body?: object | string | undefined;
  readonly timeoutMs?: number;
}

function send(agent: number, line: string, { body, timeoutMs = 30_000 }: SendOptions = {}): Promise<Reply> {
  const [method, path] = line.split(" ");
  const target = { host: address(agent), port: 8500, method, path, agent: pool };
  return new Promise((resolve) => {
    const fail = ({ code, message }: NodeJS.ErrnoException): void =>
      resolve({ status: 0, text: message, isUnsent: code === "ECONNREFUSED" });
    const signal = AbortSignal.timeout(timeoutMs);
    const sent = request({ ...target, headers: { "X-Consul-Token": secret }, signal }, (reply) => {
      let text = "";
      reply.on("data", (part) => (text += part)).on("error", fail);
      reply.on("end", () => resolve({ status: reply.statusCode ?? 0, text }));
    });
    sent.on("error", fail).end(typeof body === "object" ? JSON.stringify(body) : body);
  });
}

let rules: string[] = [];
let isScheduled = false;
function setRules(): void {
  isScheduled = false;
  const { status } = spawnSync("iptables-restore", { input: ["*filter", ...rules, "COMMIT", ""].join("\n") });
  if (status !== 0) throw new Error("iptables-restore has failed");
}

/** The cuts of one moment take effect together, before the next request or signal. */
function flush(): void {
  if (isScheduled) setRules();
}

function drop(match: string): void {
  rules.push(`-A INPUT ${match} -j DROP`);
  isScheduled = true;
  queueMicrotask(flush);
}

const faulting = {
  pause: (server: number) => void processes.get(server)?.kill("SIGSTOP"),
  resume: (server: number) => (flush(), void processes.get(server)?.kill("SIGCONT")),
  cut: (from: number, to: number) => drop(`-s ${address(from)} -d ${address(to)}`),
  heal: () => {
    rules = [];
    setRules();
  },
};

const outages = new ShortOutages({
  ...faulting,
  rng: seededRng(Number(options.seed)).fork("outages"),
  sleep: (ms) => sleep(ms),
  hasStored: (text) =>
    hasStored(
      [0, 1, 2].map((server) => join(folder, `${server}`)),
      text,
    ),
  request: async (agent, { method, path, body }, timeoutMs) => {
    flush();
    const reply = await send(agent, `${method} ${path}`, { body, timeoutMs });
    return reply.status === 0 && /abort|timed out/u.test(reply.text) ? undefined : reply;
  },
});

async function logs(server: number, message: string): Promise<void> {
  const path = join(folder, `${server}.log`);
  const { size } = statSync(path);
  for (const endMs = Date.now() + 60_000; Date.now() < endMs; await sleep(1))
    if (readFileSync(path).includes(message, size)) return;
  throw new Error(`server ${server} has not logged "${message}" after 60 s`);
}

/** Makes a snapshot's transfer long enough for a pause to precede its end. */
async function addBallast(server: number): Promise<void> {
  for (let number = 0; number < 16; number += 1)
    await send(server, `PUT /v1/kv/ballast/${number}`, { body: "x".repeat(400_000) });
}

const world: FaultWorld = {
  ...faulting,
  outages,
  logs,
  agentCount: agents.length,
  rng: seededRng(Number(options.seed)),
  nowUs: () => Math.round(performance.now() * 1000),
  sleep: (ms) => sleep(ms),
  send: (agent, line, body) => (flush(), send(agent, line, { body })),
  leaderAmong: async (servers) => {
    for (const endMs = Date.now() + 60_000; Date.now() < endMs; await sleep(5)) {
      for (const one of servers) {
        const { text } = await send(one, "GET /v1/status/leader", { timeoutMs: 1_000 });
        if (text.includes(`${address(one)}:`) && text.startsWith('"')) return one;
      }
    }
    throw new Error("no leader after 60 s");
  },
  idOf,
  cutFromLog: (server) => drop(`-d ${logAddress(server)}`),
  save: async (server) => {
    const url = `http://${address(server)}:8500/v1/snapshot`;
    const headers = { "X-Consul-Token": secret };
    const body = await (await fetch(url, { headers })).arrayBuffer();
    return async () => {
      const reply = await fetch(url, { method: "PUT", headers, body });
      if (!reply.ok) throw new Error(`the restore has failed: ${await reply.text()}`);
    };
  },
  stop: async (server, how) => {
    const running = processes.get(server) as ChildProcess;
    processes.delete(server);
    running.kill(how === "kill" ? "SIGKILL" : "SIGTERM");
    await once(running, "exit");
  },
  start,
};

async function awaitHealth(): Promise<void> {
  for (const endMs = Date.now() + 90_000; Date.now() < endMs; await sleep(200)) {
    const reads = await Promise.all(agents.map((one) => send(one, "GET /v1/acl/policies?consistent")));
    // A diverged server forwards those reads, but is not ready.
    const readiness = await Promise.all([0, 1, 2].map((one) => send(one, "GET /v1/agent/ready")));
    const { text } = await send(0, "GET /v1/operator/raft/configuration");
    if (
      [...reads, ...readiness].every(({ status }) => status === 200) &&
      text.match(/"Voter":true/gu)?.length === 3
    )
      return;
  }
  throw new Error("the cluster is not healthy after 90 s");
}

if (options.etcd !== undefined) {
  const urls = [0, 1, 2].map((server) => `http://${logAddress(server)}:2379`).join();
  const listening = [`--listen-client-urls=${urls}`, `--advertise-client-urls=${urls}`];
  launch("etcd", options.etcd, [`--data-dir=${join(folder, "etcd")}`, ...listening]);
}
for (const agent of agents) await start(agent);
await awaitHealth();

const selected = kinds.filter(({ name }) => options.kinds?.split(",").includes(name) ?? true);
const clients = new ObjectClients(world, selected);
await clients.setUp();
const faultOf = new Map<object, FaultName>();
const endMs = Date.now() + 1000 * Number(options.seconds);
let roundCount = 0;
for (; Date.now() < endMs || roundCount < names.length; roundCount += 1) {
  const fault = names[roundCount % names.length] as FaultName;
  const known = clients.histories.length;
  if (fault === "paused-restore") await addBallast(0);
  await runRound(world, clients, fault);
  if (fault === "paused-restore") await send(0, "DELETE /v1/kv/ballast/?recurse");
  for (const history of clients.histories.slice(known)) faultOf.set(history, fault);
  await awaitHealth();
}

const anomalies = clients.anomalies();
const shown = new Set<string>();
const stale = new Map<string | undefined, number>();
for (const { name, history, excerpt } of anomalies) {
  const fault = name === "stale answer" ? faultOf.get(history) : "any fault";
  if (name === "stale answer") stale.set(fault, (stale.get(fault) ?? 0) + 1);
  if (!shown.has(name + fault)) console.log(`${name}, ${history.kind}, with ${fault}:\n${excerpt}`);
  shown.add(name + fault);
}
for (const [text, count] of clients.failures) console.log(`no outcome, ${count} times: ${text}`);
console.log(`${roundCount} rounds`, countResults(clients, anomalies), "stale answers by fault:", stale);

const isWritten = ({ operations }: ObjectHistory): boolean =>
  operations.some(({ text }) => text.endsWith(": done"));
const written = new Set(clients.histories.filter(isWritten).map(({ kind }) => kind));
const unwritten = selected.filter(({ name }) => !written.has(name));
for (const { name } of unwritten) console.log(`no acknowledged write of the kind "${name}"`);

const problems = [await outages.corrections.judge(0), outages.findCoverageGap() ?? []].flat();
console.log(outages.counts);
for (const text of problems) console.log(text);
process.exit(anomalies.length + unwritten.length + problems.length > 0 ? 1 : 0);
