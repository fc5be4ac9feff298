/** A leader that reaches etcd but no other server must not keep the cluster from working. */
import { expect, test } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster } from "../../tools/harness/cluster.ts";
import { startEtcd } from "../../tools/harness/etcd-server.ts";
import {
  fast,
  get,
  leaderOf,
  outputs,
  partitionsUnavailable,
  voters,
  write,
} from "../../tools/harness/server-cluster.ts";
import { namespaceNetwork } from "../../tools/harness/test-network.ts";
import { hasEtcd } from "./nodes.ts";

test.skipIf(!hasEtcd || partitionsUnavailable !== undefined)(
  "a leader that is cut off from the other servers hands over through etcd",
  async () => {
    await using cluster = new Cluster(namespaceNetwork(4));
    const { network } = cluster;
    await using etcd = await startEtcd({ placement: { network, firstHost: 4 } });
    const args = [
      ...fast(cluster),
      "-server",
      `-retry-join=${network.address(1)}`,
      "-consensus=etcd",
      `-etcd-endpoint=${etcd.endpoints.join()}`,
    ];
    const hosts = [1, 2, 3];
    const servers = hosts.map((host) => cluster.start({ name: `s${host}`, host, args }));
    const explain = outputs(servers);
    await until("three voters", async () => (await voters(servers[0]!)).length === 3, { explain });
    const before = await leaderOf(servers[0]!);
    const others = hosts.filter((host) => before !== `${network.address(host)}:8300`);
    network.cut(
      hosts.filter((host) => !others.includes(host)),
      others,
    );

    const survivor = servers[others[0]! - 1]!;
    await until("another server leads", async () => (await leaderOf(survivor)) !== before, { explain });
    await write(survivor, "after", "1");
    expect(await get(survivor, "after", "&consistent")).toBe("1");
  },
  240_000,
);
