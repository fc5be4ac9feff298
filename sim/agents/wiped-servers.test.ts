import { expect, test } from "bun:test";
import { SimCluster } from "./cluster.ts";
import { http } from "./http.ts";
import { timeoutMs } from "./testing/suites.ts";

test.each([
  { serverCount: 1, nodeId: "new", withinMs: 10_000 },
  { serverCount: 3, nodeId: "new", withinMs: 15_000 },
  // Gossip shows no change, so an idle client notices with its next coordinate update.
  { serverCount: 1, nodeId: "old", withinMs: 35_000 },
])(
  "idle clients register again after $serverCount servers return empty at once, with $nodeId node IDs",
  ({ serverCount, nodeId, withinMs }) => {
    const cluster = new SimCluster({ plan: { serverCount, agentCount: 3 }, hasTwoClusters: true }).start();
    for (const client of cluster.hosts.slice(serverCount))
      cluster.run(() => http(client, "PUT /v1/agent/service/register", { body: { Name: "web" } }));
    cluster.pass(10_000);

    for (const server of cluster.servers) server.crash(false);
    cluster.pass(500);
    for (const server of cluster.servers) {
      server.disk.wipe();
      if (nodeId === "new") server.id = `a${server.id.slice(1)}`;
      server.start();
    }
    cluster.pass(withinMs);

    const { text } = cluster.run(() => http(cluster.leader, "GET /v1/catalog/service/web"));
    expect(JSON.parse(text)).toHaveLength(3);
  },
  timeoutMs,
);
