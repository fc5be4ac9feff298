/** Probes every running agent after an outage. A response counts only if it agrees with the leader's data. */
import { leaderOf } from "../../cluster/convergence.ts";
import type { SimHost } from "../../cluster/host.ts";
import type { SimCluster } from "../cluster.ts";
import { dig } from "../dns.ts";
import { http, type Reply } from "../http.ts";
import type { Availability, Probe } from "./table.ts";

/** Values of the key `probe`, and addresses of the node `probe`. */
const [oldValue, newValue] = ["192.0.2.1", "192.0.2.2"];
const requestTimeoutMs = 2_000;
const retryMs = 3_000;

/** Writes the data that agents without a leader can still serve. */
export async function prepareProbes(cluster: SimCluster): Promise<void> {
  await publish(cluster, oldValue);
}

/** Retries until every agent serves and the failure tolerance is full, and returns the last result. */
export async function probeAgents(cluster: SimCluster, timeoutMs: number): Promise<Availability> {
  const { scheduler, servers } = cluster;
  const endMs = scheduler.nowMs + timeoutMs;
  const toleranceMax = Math.floor((servers.length - 1) / 2);

  for (;;) {
    const result = await probeOnce(cluster);
    const isServing = Object.values(result.failingAgents).flat().length === 0;
    if ((isServing && result.failureTolerance >= toleranceMax) || scheduler.nowMs >= endMs) return result;
    await cluster.sleep(retryMs);
  }
}

async function probeOnce(cluster: SimCluster): Promise<Availability> {
  const values = (await publish(cluster, newValue)) ? [newValue] : [oldValue, newValue];
  // Lets the followers apply the write.
  await cluster.sleep(500);

  const reads = async (agent: SimHost, mode: string): Promise<boolean> => {
    const reply = await send(cluster, agent, { line: `GET /v1/kv/probe?raw${mode}` });
    return values.includes(reply?.text ?? "");
  };
  const resolves = async (agent: SimHost): Promise<boolean> => {
    const [answer] = (await dig(cluster, agent, "A probe.node.consul"))?.answers ?? [];
    return answer?.type === "A" && values.includes(answer.data);
  };
  const failingAgents: Record<Probe, readonly string[]> = {
    reads: await listFailing(cluster, (agent) => reads(agent, "")),
    staleReads: await listFailing(cluster, (agent) => reads(agent, "&stale")),
    writes: await listFailing(cluster, (agent) => writes(cluster, agent)),
    dns: await listFailing(cluster, resolves),
  };
  return { failingAgents, failureTolerance: await readFailureTolerance(cluster) };
}

async function listFailing(
  { hosts }: SimCluster,
  serves: (agent: SimHost) => Promise<boolean>,
): Promise<string[]> {
  const running = hosts.filter(({ isUp }) => isUp);
  const results = await Promise.all(running.map(serves));
  return running.filter((_, at) => results[at] === false).map(({ name }) => name);
}

/** Returns true if a leader has acknowledged both the key and the node. */
async function publish(cluster: SimCluster, value: string): Promise<boolean> {
  const leader = leaderOf(cluster.servers);
  const replies = await Promise.all([
    send(cluster, leader, { line: "PUT /v1/kv/probe", body: value }),
    send(cluster, leader, { line: "PUT /v1/catalog/register", body: { Node: "probe", Address: value } }),
  ]);
  return replies.every((reply) => reply?.status === 200);
}

async function writes(cluster: SimCluster, agent: SimHost): Promise<boolean> {
  const path = `/v1/kv/probes/${agent.name}`;
  const body = String(cluster.scheduler.nowMs);
  const written = await send(cluster, agent, { line: `PUT ${path}`, body });
  if (written?.status !== 200) return false;

  const stored = await send(cluster, leaderOf(cluster.servers), { line: `GET ${path}?raw` });
  return stored?.text === body;
}

/** Returns autopilot's figure, or 0 without a leader. */
async function readFailureTolerance(cluster: SimCluster): Promise<number> {
  const reply = await send(cluster, leaderOf(cluster.servers), { line: "GET /v1/operator/autopilot/state" });
  return reply?.status === 200
    ? (JSON.parse(reply.text) as { FailureTolerance: number }).FailureTolerance
    : 0;
}

/** Returns `undefined` without an agent, and after a timeout. */
async function send(
  cluster: SimCluster,
  agent: SimHost | undefined,
  { line, body }: { readonly line: string; readonly body?: string | object },
): Promise<Reply | undefined> {
  if (agent === undefined) return undefined;

  const timeout = cluster.sleep(requestTimeoutMs).then(() => undefined);
  const reply = await Promise.race([http(agent, line, { body }), timeout]);
  cluster.log(`PROBE ${agent.name} ${line}: ${reply ? `${reply.status} ${reply.text.trim()}` : "timeout"}`);
  return reply;
}
