/** Each server binds a private address that the other cannot reach. Its namespace forwards the public ports. */
import { expect, test } from "bun:test";
import { Resolver } from "node:dns/promises";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { fast, outputs, partitionsUnavailable } from "../../tools/harness/server-cluster.ts";
import { namespaceNetwork } from "../../tools/harness/test-network.ts";

function startBehindNat(cluster: Cluster, host: number): ClusterAgent {
  const { network } = cluster;
  const [inside, outside] = [`10.${host}.0.1`, network.address(host)];
  const setup = `ip addr add ${inside}/32 dev lo
    nft 'table ip nat {
      chain inbound { type nat hook prerouting priority -100; meta l4proto { tcp, udp } th dport { 8300, 8302 } dnat to ${inside}; }
      chain outbound { type nat hook postrouting priority 100; oif eth0 snat to ${outside}; }
    }'`;
  const { exitCode, stderr } = Bun.spawnSync([...network.on(host, ["sh", "-ec", setup])]);
  expect(exitCode, stderr.toString()).toBe(0);
  const args = [
    ...fast(cluster),
    "-server",
    "-bootstrap",
    `-datacenter=dc${host}`,
    `-bind=${inside}`,
    `-advertise-wan=${outside}`,
    ...(host === 1 ? [] : [`-retry-join-wan=${network.address(1)}`, "-retry-interval-wan=1s"]),
    "-hcl=translate_wan_addrs = true",
    "-hcl=connect { enabled = false }",
  ];
  return cluster.start({ name: `s${host}`, host, args });
}

test.skipIf(partitionsUnavailable !== undefined || !haveProgram("nft", ["--version"]))(
  "datacenters behind NAT federate, and return each other's public addresses",
  async () => {
    await using cluster = new Cluster(namespaceNetwork(2));
    const [first, second] = [startBehindNat(cluster, 1), startBehindNat(cluster, 2)];
    const explain = outputs([first, second]);
    for (const [here, there] of [
      [first, second],
      [second, first],
    ] as const) {
      const path = `/v1/catalog/nodes?dc=dc${there.host}`;
      await until("the node is synced", async () => (await here.send(path)).text.includes('"wan"'), {
        explain,
      });
      expect(await here.json(path)).toMatchObject([{ Address: there.address }]);
      expect(await there.json(path)).toMatchObject([{ Address: `10.${there.host}.0.1` }]);
      const resolver = new Resolver();
      resolver.setServers([`${here.address}:8600`]);
      expect(await resolver.resolve4(`consul.service.dc${there.host}.consul`)).toEqual([there.address]);
    }
  },
  120_000,
);
