/**
 * Measures a bystander's requests while another application misbehaves within all default limits:
 *
 *     bun bench/overload/main.ts [--program PROGRAM] [--keys N] [--connections N] [--seconds N] [--only PATTERN]
 *                                [--at-leader]
 *
 * Each row starts three secured servers, and prints one line of JSON. Both applications have a client agent and a
 * token of their own. `--at-leader` sends the noise straight to the leader. `topRank` is the noisy token's place in
 * `proconsul top` during the noise, or 0. It leaves out the management token, which has just loaded the data.
 */
import { randomBytes, randomUUID } from "node:crypto";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { must } from "../../src/lib/assert.ts";
import { memoryMibOf } from "../../tools/harness/process-usage.ts";
import { program as defaultProgram } from "../../tools/harness/program.ts";
import { forEachConcurrently, transact } from "../support/http-client.ts";
import { jsonOf, Cluster, type Member } from "../support/cluster.ts";
import { makeNoise, noises, timeCall, type Application, type Call, type Timed } from "./noise.ts";
import type { LoadReport } from "../../src/wire/load/structs.ts";

/** An agent above this is killed, to protect the machine. */
const memoryMibMax = 4_096;
const recoveryMsMax = 60_000;
const probesPerSecond = 4;

const { values: options } = parseArgs({
  options: {
    program: { type: "string", default: defaultProgram },
    keys: { type: "string", default: "20000" },
    connections: { type: "string", default: "150" },
    seconds: { type: "string", default: "20" },
    only: { type: "string", default: "." },
    "at-leader": { type: "boolean", default: false },
  },
});
const size = {
  nodeCount: Math.ceil(Number(options.keys) / 20),
  connections: Number(options.connections),
  seconds: Number(options.seconds),
};
const write = (): Call => ({ path: "kv/tree/0", body: randomUUID() });
const health = (): Call => ({ path: "health/service/s1" });

async function startCluster(cluster: Cluster): Promise<void> {
  await cluster.start({ program: resolve(options.program), clientCount: 2, isSecured: true });
  const { http } = await cluster.leader();
  const rules = ["key", "session", "service", "node"].map((kind) => `${kind}_prefix "" { policy = "write" }`);
  await http.put("/v1/acl/policy", { Name: "app", Rules: [...rules, 'acl = "write"'].join("\n") });
  const Value = btoa("v".repeat(100));
  await transact(http, Number(options.keys), (at) => [{ KV: { Verb: "set", Key: `tree/${at}`, Value } }]);
  const Checks = Array.from({ length: 10 }, (_, at) => ({ CheckID: `c${at}`, Name: "c", Status: "passing" }));
  await forEachConcurrently({ count: size.nodeCount, concurrency: 4 }, (at) =>
    http.put("/v1/catalog/register", {
      Node: `host-${at}`,
      Address: "192.0.2.1",
      Service: { Service: `s${at % 5}` },
      Checks,
    }),
  );

  for (const Node of ["long-output-1", "long-output-2"]) {
    const Check = { CheckID: "c", Name: "c", Status: "warning", Output: randomBytes(2_000).toString("hex") };
    await http.put("/v1/catalog/register", { Node, Address: "192.0.2.1", Check });
  }
}

async function applicationAt({ url, http }: Member): Promise<Application & { readonly accessor: string }> {
  const accessor = randomUUID();
  const token = randomUUID();
  await http.put("/v1/acl/token", { AccessorID: accessor, SecretID: token, Policies: [{ Name: "app" }] });
  return { url, token, accessor };
}

interface MemoryWatch extends Disposable {
  peakMib(): number;
  /** The largest rise of one member. */
  growthMib(): number;
}

function watchMemory(members: readonly Member[]): MemoryWatch {
  const before = members.map(({ agent }) => ({ agent, beforeMib: memoryMibOf(agent.pid, "private") }));
  let peakMib = 0;
  let growthMib = 0;
  const timer = setInterval(() => {
    for (const { agent, beforeMib } of before) {
      const mib = agent.isRunning ? memoryMibOf(agent.pid, "private") : 0;
      peakMib = Math.max(peakMib, mib);
      growthMib = Math.max(growthMib, mib - beforeMib);
      if (mib > memoryMibMax) void agent.end("SIGKILL");
    }
  }, 200);
  return {
    peakMib: () => Math.round(peakMib),
    growthMib: () => Math.round(growthMib),
    [Symbol.dispose]: () => clearInterval(timer),
  };
}

type Probes = readonly { readonly kind: string; readonly sent: readonly Promise<Timed>[] }[];

/** Sends on a schedule, so that a long wait hides no others. */
async function sendProbes(bystander: Application, session: string): Promise<Probes> {
  const read = (): Call => ({ path: "kv/tree/1" });
  const renew = (): Call => ({ path: `session/renew/${session}`, body: "" });
  const probes = Object.entries({ read, write, renew, health }).map(([kind, callOf]) => ({
    kind,
    callOf,
    sent: [] as Promise<Timed>[],
  }));
  for (let round = 0; round < size.seconds * probesPerSecond; round += 1) {
    for (const { callOf, sent } of probes) {
      sent.push(timeCall(bystander, { ...callOf(), timeoutMs: 10_000 }));
      await Bun.sleep(1_000 / probesPerSecond / probes.length);
    }
  }
  return probes;
}

async function summarize(probes: Probes): Promise<Readonly<Record<string, number>>> {
  const percentiles: Record<string, number> = {};
  let failed = 0;
  for (const { kind, sent } of probes) {
    const results = (await Promise.all(sent)).toSorted((a, b) => a.ms - b.ms);
    percentiles[`${kind}P95Ms`] = Math.round(results[Math.floor(results.length * 0.95)]?.ms ?? 0);
    failed += results.filter(({ status }) => status !== 200).length;
  }
  return { ...percentiles, failed };
}

/** Returns the time until three writes and health queries in a row are quick. */
async function timeRecovery(bystander: Application): Promise<number> {
  const startMs = performance.now();
  for (let quick = 0; quick < 3 && performance.now() - startMs < recoveryMsMax; await Bun.sleep(50)) {
    const results = await Promise.all(
      [write(), health()].map((call) => timeCall(bystander, { ...call, timeoutMs: 1_000 })),
    );
    quick = results.every(({ status, ms }) => status === 200 && ms < 200) ? quick + 1 : 0;
  }
  return Math.round(performance.now() - startMs);
}

async function rankInTop({ http }: Member, accessor: string): Promise<number> {
  await Bun.sleep(size.seconds * 900);
  // Other programs lack the route.
  const report = await jsonOf<LoadReport>(http.get("/v1/operator/load?by=token")).catch(() => undefined);
  const operator = await jsonOf<{ AccessorID: string }>(http.get("/v1/acl/token/self"));
  const callers = (report?.Callers ?? []).filter(({ AccessorID }) => AccessorID !== operator.AccessorID);
  return callers.findIndex(({ AccessorID }) => AccessorID === accessor) + 1;
}

async function measure(name: string): Promise<object> {
  await using cluster = new Cluster();
  await startCluster(cluster);
  const { servers, clients } = cluster;
  const noisyAgent = must(clients[0], "the noisy application has an agent");
  const quietAgent = must(clients[1], "the bystander has an agent");
  const noisy = await applicationAt(options["at-leader"] ? await cluster.leader() : noisyAgent);
  const bystander = await applicationAt(quietAgent);
  const { ID } = await jsonOf<{ ID: string }>(quietAgent.http.put("/v1/session/create", { TTL: "10s" }));
  const policy = await jsonOf<{ ID: string }>(quietAgent.http.put("/v1/acl/policy", { Name: "teams" }));
  const firstTerm = await cluster.term();
  using serverMemory = watchMemory(servers);
  using agentMemory = watchMemory([noisyAgent]);
  const [noise, probes, topRank] = await Promise.all([
    name in noises ? makeNoise({ name, ...noisy, ...size, policyId: policy.ID }) : Promise.resolve({}),
    sendProbes(bystander, ID),
    rankInTop(quietAgent, noisy.accessor),
  ]);
  const row = { name, noise, recoveryMs: await timeRecovery(bystander), ...(await summarize(probes)) };
  const ended = [...servers, ...clients].filter(({ agent }) => !agent.isRunning).length;
  const elections = ended === 0 ? (await cluster.term()) - firstTerm : undefined;
  return {
    ...row,
    topRank,
    ended,
    elections,
    serverMiB: serverMemory.peakMib(),
    serverGrowthMiB: serverMemory.growthMib(),
    noisyAgentMiB: agentMemory.peakMib(),
  };
}

for (const name of ["quiet", ...Object.keys(noises)])
  if (new RegExp(options.only, "u").test(name)) console.log(JSON.stringify(await measure(name)));
