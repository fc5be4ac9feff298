/** Helpers for multi-server tests: separate hosts, fast timing and common queries. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "./cluster.ts";
import { loopbackNetwork, namespaceNetwork, namespacesMissing, type TestNetwork } from "./test-network.ts";

/** Reason why network partitions are unavailable, or `undefined`. */
export const partitionsUnavailable = namespacesMissing();

/** Uses network namespaces if possible (root and iproute2), otherwise loopback addresses. */
export function network(hosts: number): TestNetwork {
  return partitionsUnavailable === undefined ? namespaceNetwork(hosts) : loopbackNetwork(hosts);
}

/** Rows of `members` by node name. */
export async function members(agent: ClusterAgent): Promise<ReadonlyMap<string, readonly string[]>> {
  const { code, stdout, stderr } = await agent.cli("members");
  if (code !== 0) throw new Error(stderr);
  const rows = stdout
    .trim()
    .split("\n")
    .map((line) => line.trim().split(/\s{2,}/));
  return new Map(rows.slice(1).map((row) => [row[0] ?? "", row]));
}

/** Indexed by the HTTP API's status numbers. */
const memberStatuses = ["none", "alive", "leaving", "left", "failed"] as const;

/** Returns a member's status as `agent` sees it. Uses HTTP, which is cheaper to poll than the CLI. */
export async function statusOf(agent: ClusterAgent, name: string): Promise<string | undefined> {
  const all = await agent.json<readonly { Name: string; Status: number }[]>("/v1/agent/members");
  return memberStatuses[all.find((one) => one.Name === name)?.Status ?? -1];
}

/** Waits for a leader and returns its address. */
export function leaderOf(agent: ClusterAgent): Promise<string> {
  return until(`${agent.name} knows a leader`, async () => {
    const leader = await agent.json<string>("/v1/status/leader");
    return leader !== "" && leader;
  });
}

/** Writes a key. Throws unless the status is 200. */
export async function put(agent: ClusterAgent, key: string, value: string): Promise<boolean> {
  const { status, text } = await agent.send(`/v1/kv/${key}`, { method: "PUT", body: value });
  if (status !== 200) throw new Error(`PUT ${key} answered ${status}: ${text}`);
  return text.trim() === "true";
}

/** Writes a key with retries: on a busy host an election can happen at any time. */
export async function write(agent: ClusterAgent, key: string, value: string): Promise<void> {
  await until(`${key} is written`, () => put(agent, key, value), { explain: outputs([agent]) });
}

/** Reads a key. Throws unless the status is 200. */
export async function get(agent: ClusterAgent, key: string, query = ""): Promise<string> {
  const { status, text } = await agent.send(`/v1/kv/${key}?raw${query}`);
  if (status !== 200) throw new Error(`GET ${key} answered ${status}: ${text}`);
  return text;
}

/** `explain` callback for `until`: the last log lines of each agent. */
export const outputs = (agents: readonly ClusterAgent[]) => (): string =>
  agents.map((one) => `--- ${one.name}\n${one.output().split("\n").slice(-40).join("\n")}`).join("\n");

/** Starts servers with a short election timeout and waits until all are voters. */
export async function startServers(cluster: Cluster, count: number, extra: readonly string[] = []) {
  const servers: ClusterAgent[] = [];
  for (let host = 1; host <= count; host += 1) {
    servers.push(
      cluster.start({
        name: `s${host}`,
        host,
        args: [
          "-server",
          `-bootstrap-expect=${count}`,
          `-retry-join=${cluster.network.address(1)}`,
          ...fast(cluster),
          ...extra,
        ],
      }),
    );
  }
  await until(
    "every server a voter",
    async () => {
      const first = servers[0];
      return first !== undefined && (await voters(first)).length === count;
    },
    { explain: outputs(servers) },
  );
  return servers;
}

/** Returns the flag for a config file with short timeouts. Writes the file on first use. */
export function fast(cluster: Cluster): readonly string[] {
  const file = join(cluster.folder, "fast.json");
  if (!existsSync(file)) {
    const settings = {
      performance: { raft_multiplier: 1, rpc_hold_timeout: "3s" },
      autopilot: { server_stabilization_time: "2s", last_contact_threshold: "1s" },
      gossip_lan: { probe_interval: "500ms", probe_timeout: "250ms", suspicion_mult: 3 },
      retry_interval: "1s",
    };
    writeFileSync(file, JSON.stringify(settings));
  }
  return [`-config-file=${file}`];
}

/** Returns the node names of the voters. */
export async function voters(agent: ClusterAgent): Promise<readonly string[]> {
  const raft = await agent.json<{ Servers: { Node: string; Voter: boolean }[] }>(
    "/v1/operator/raft/configuration",
  );
  return raft.Servers.filter((one) => one.Voter).map((one) => one.Node);
}
