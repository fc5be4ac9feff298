/** Faults of `--consensus etcd`. The members run on the hosts after the servers'. */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { must } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { startEtcd, type EtcdCluster } from "../harness/etcd-server.ts";
import type { TestNetwork } from "../harness/test-network.ts";
import type { Servers } from "./servers.ts";

export const etcdMemberCount = 3;
export const etcdFaultNames = [
  "etcd-kill",
  "etcd-pause",
  "etcd-partition",
  "etcd-compact",
  "replace",
] as const;
type EtcdFaultName = (typeof etcdFaultNames)[number];

/** Starts the members. Removes the network if that fails, since no servers own it yet. */
export async function startMembers(network: TestNetwork, serverCount: number): Promise<EtcdCluster> {
  try {
    return await startEtcd({ count: etcdMemberCount, placement: { network, firstHost: serverCount + 1 } });
  } catch (error) {
    network[Symbol.dispose]();
    throw error;
  }
}

/** Returns a server's flags. Frequent snapshots in small pieces put truncation into most faults. */
export function etcdFlags({ endpoints }: EtcdCluster, number: number): readonly string[] {
  // Each server begins with another member.
  const rotated = endpoints.map((_, at) => endpoints[(at + number) % endpoints.length]);
  return [
    "-consensus=etcd",
    `-etcd-endpoint=${rotated.join()}`,
    '-hcl=etcd { lease_ttl = "2s" startup_timeout = "5m" max_request_bytes = 32768 }',
    '-hcl=raft_snapshot_interval = "2s" raft_snapshot_threshold = 100 raft_trailing_logs = 20',
  ];
}

interface EtcdFaultDeps {
  readonly servers: Servers;
  readonly etcd?: EtcdCluster | undefined;
  readonly rng: Rng;
}

/** `victims` number the members, or the servers for `replace`. More than one member costs etcd its quorum. */
export async function doEtcdFault(
  { servers, etcd: given, rng }: EtcdFaultDeps,
  name: EtcdFaultName,
  victims: readonly number[],
): Promise<void> {
  const etcd = must(given, "the options have been validated");
  const members = etcd.members.filter((_, at) => victims.some((one) => (one - 1) % etcdMemberCount === at));
  const last = (): Promise<void> => Bun.sleep(500 + rng.below(5_000));
  switch (name) {
    case "etcd-kill":
      await Promise.all(members.map((member) => member.kill()));
      await last();
      for (const member of members) member.start();
      return;
    case "etcd-pause":
      for (const member of members) member.signal("SIGSTOP");
      await last();
      for (const member of members) member.signal("SIGCONT");
      return;
    case "etcd-partition": {
      const hosts = etcd.members.map((_, at) => servers.count + 1 + at);
      const cut = hosts.filter((_, at) => members.some((one) => one === etcd.members[at]));
      // Half of the time the servers still reach the isolated member.
      const others = [
        ...hosts.filter((host) => !cut.includes(host)),
        ...(rng.chance(1, 2) ? servers.numbers() : []),
      ];
      servers.network.cut(cut, others);
      await last();
      return servers.network.heal();
    }
    case "etcd-compact":
      // The watches on the paused member fall behind the compacted revision.
      for (const member of members.slice(0, 1)) member.signal("SIGSTOP");
      try {
        return await compact(etcd);
      } finally {
        for (const member of members) member.signal("SIGCONT");
      }
    case "replace":
      await Promise.all(victims.map((one) => servers.kill(one)));
      // The directory itself may be a mount point.
      for (const folder of victims.map((one) => servers.dataDir(one)))
        for (const file of readdirSync(folder)) rmSync(join(folder, file), { recursive: true });
      for (const one of victims) servers.start(one);
      return;
    default:
      return name satisfies never;
  }
}

/** Waits for etcd to recover from the previous fault. */
async function compact(etcd: EtcdCluster): Promise<void> {
  await until("etcd is compacted", () =>
    etcd
      .ctl("put", "torture", "x")
      .then(() => etcd.compact())
      .then(() => true),
  );
}
