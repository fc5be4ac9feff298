/** Moves and replaces servers, as docs/operate/cluster.md describes. */
import { execFileSync } from "node:child_process";
import { must } from "../../src/lib/assert.ts";
import type { Machine } from "../packages/production-cluster.ts";
import { hostCount, nodeName, readConfig, type YearCluster } from "./year-cluster.ts";
import { issueAgentToken, tlsFiles } from "./year-credentials.ts";
import type { Workload } from "./year-workload.ts";

interface ServerHealth {
  readonly Name: string;
  readonly Address: string;
  readonly Leader: boolean;
  readonly Voter: boolean;
  readonly Healthy: boolean;
}

async function healthOf(cluster: YearCluster): Promise<readonly ServerHealth[]> {
  return (await cluster.call<{ Servers: ServerHealth[] }>("GET /v1/operator/autopilot/health")).Servers;
}

function ip({ network }: YearCluster, { host }: Machine, command: string): string {
  const [program, ...argv] = network.on(host, ["ip", ...command.split(" "), "dev", "eth0"]);
  return execFileSync(program, argv, { encoding: "utf8" });
}

function serverAddresses(cluster: YearCluster): readonly string[] {
  return cluster.servers.map((server) => /inet ([\d.]+)/u.exec(ip(cluster, server, "addr show"))?.[1] ?? "");
}

/** Waits until autopilot and DNS have exactly the cluster's servers, at their present addresses. */
async function untilSettled(cluster: YearCluster, workload: Workload): Promise<void> {
  const addresses = serverAddresses(cluster);
  const wanted = cluster.servers
    .map((server, index) => `${nodeName(server)} ${addresses[index]}:8300`)
    .join();
  await cluster.until(`the healthy voters ${wanted}`, async () => {
    const servers = await healthOf(cluster);
    const found = servers.map(({ Name, Address }) => `${Name} ${Address}`).toSorted();
    return found.join() === wanted && servers.every(({ Voter, Healthy }) => Voter && Healthy);
  });
  await cluster.until(
    `DNS to have ${wanted}`,
    async () => (await workload.resolve("consul.service")) === addresses.toSorted().join(),
  );
}

/** Restarts the leader on another address. */
export async function moveLeader(cluster: YearCluster, workload: Workload): Promise<void> {
  // Saves ten seconds for each new voter.
  await cluster.run(cluster.client, "proconsul operator autopilot set-config -server-stabilization-time=1s");
  await untilSettled(cluster, workload);
  const name = (await healthOf(cluster)).find(({ Leader }) => Leader)?.Name;
  const leader = must(
    cluster.servers.find((server) => nodeName(server) === name),
    "a server leads",
  );
  await leader.stop();
  ip(cluster, leader, "addr flush");
  ip(cluster, leader, `addr add ${cluster.network.address(hostCount + 1)}/28`);
  await leader.restart();
  await untilSettled(cluster, workload);
}

/** Points `retry_join` of a stopped agent at the present servers. */
export function updateJoinAddresses(cluster: YearCluster, machine: Machine): Promise<void> {
  const line = `retry_join = ${JSON.stringify(serverAddresses(cluster))}`;
  const text = readConfig(cluster.client, "cluster.hcl").replace(/^retry_join.*/mu, line);
  return cluster.configure([machine], { "cluster.hcl": text });
}

/** Replaces the oldest server with the spare machine `host`. */
export async function replaceServer(cluster: YearCluster, workload: Workload, host: number): Promise<void> {
  const old = must(cluster.servers[0], "the cluster has servers");
  const spare = cluster.machine(host);
  const shared = [...tlsFiles, "00-gossip.hcl", "server.hcl"].map(
    (name) => [name, readConfig(old, name)] as const,
  );
  await cluster.configure([spare], {
    ...Object.fromEntries(shared),
    "node.hcl": `node_name = "${nodeName(spare)}"`,
  });
  await updateJoinAddresses(cluster, spare);
  await spare.restart();
  cluster.servers = [...cluster.servers, spare];
  await untilSettled(cluster, workload);
  await issueAgentToken(cluster, spare);
  await cluster.run(old, "proconsul leave");
  cluster.servers = cluster.servers.slice(1);
  await untilSettled(cluster, workload);
}
