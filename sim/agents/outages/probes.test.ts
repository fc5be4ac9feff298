import { expect, test } from "bun:test";
import { must } from "../../../src/lib/assert.ts";
import { SimCluster } from "../cluster.ts";
import { timeoutMs } from "../testing/suites.ts";
import { isolate } from "./machines.ts";
import { prepareProbes, probeAgents } from "./probes.ts";

function start(agentCount: number) {
  const cluster = new SimCluster({ plan: { serverCount: 3, agentCount, stepMs: 0 } }).start();
  cluster.run(() => prepareProbes(cluster));
  cluster.pass(1_000);

  const follower = cluster.servers.find((server) => server !== cluster.leader);
  return { cluster, follower: must(follower, "the cluster has a follower") };
}

test(
  "an isolated server and client fail every probe, until a retry finds them connected",
  () => {
    const { cluster, follower } = start(1);
    const names = [follower.name, cluster.client.name];
    for (const host of [follower, cluster.client]) isolate(cluster, host);
    // Lets autopilot notice the failure.
    cluster.pass(20_000);

    expect(cluster.run(() => probeAgents(cluster, 0))).toEqual({
      failureTolerance: 0,
      failingAgents: { reads: names, staleReads: names, writes: names, dns: names },
    });

    cluster.scheduler.after(3_000, undefined, () => cluster.network.heal());
    expect(cluster.run(() => probeAgents(cluster, 120_000))).toEqual({
      failureTolerance: 1,
      failingAgents: { reads: [], staleReads: [], writes: [], dns: [] },
    });
  },
  timeoutMs,
);

test(
  "without a leader, old data passes, and stopped agents do not count",
  () => {
    const { cluster, follower } = start(0);
    for (const server of cluster.servers) if (server !== follower) server.crash(false);

    expect(cluster.run(() => probeAgents(cluster, 0))).toEqual({
      failureTolerance: 0,
      failingAgents: { reads: [follower.name], staleReads: [], writes: [follower.name], dns: [] },
    });
  },
  timeoutMs,
);
