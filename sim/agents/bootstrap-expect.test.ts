/** Servers with `bootstrap_expect = 3` start without data, while a client agent still lists a silent one. */
import { expect, test } from "bun:test";
import { leaderOf } from "../cluster/convergence.ts";
import type { SimHost } from "../cluster/host.ts";
import { SimCluster } from "./cluster.ts";
import { http } from "./http.ts";
import { timeoutMs } from "./testing/suites.ts";

const silences: Record<string, (host: SimHost) => void> = {
  stopped: (host) => host.crash(false),
  "powered off": (host) => host.crash(true),
  frozen: (host) => host.stall(1_000_000),
};

function createKey(cluster: SimCluster, host: SimHost): string {
  return cluster.run(() => http(host, "PUT /v1/kv/owner?cas=0")).text;
}

/** Silences the first server, and empties all others. */
function setUp(serverCount: number, silence: (host: SimHost) => void) {
  const cluster = new SimCluster({ hasTwoClusters: true, plan: { serverCount, stepMs: 0 } });
  for (const host of cluster.servers)
    host.setup = { adjust: (config) => ({ ...config, bootstrapExpect: 3 }) };
  cluster.start();
  const [survivor, ...others] = cluster.servers as [SimHost, ...SimHost[]];
  createKey(cluster, survivor);
  cluster.pass(1_000);

  silence(survivor);
  const emptied = others.map((host) => cluster.wipe(host));
  const retryLan = [`${cluster.client.address}:8301`];
  for (const host of emptied) {
    host.setup = {
      adjust: (config) => ({ ...config, bootstrapExpect: 3, join: { ...config.join, retryLan } }),
    };
    host.start();
  }
  return { cluster, survivor, emptied };
}

test.each(Object.entries(silences))(
  "two empty servers wait for a third that is %s",
  (_name, silence) => {
    const { cluster, survivor, emptied } = setUp(3, silence);
    cluster.pass(200_000);
    expect(emptied.map(({ core }) => core?.consensus?.status().lastIndex)).toEqual([0, 0]);

    survivor.crash(false);
    survivor.start();
    cluster.until(() => (leaderOf(cluster.servers) === survivor ? undefined : "the survivor does not lead"));
    expect(createKey(cluster, survivor)).toBe("false");
  },
  timeoutMs,
);

test.each(Object.entries(silences))(
  "three empty servers form one cluster beside a fourth that is %s",
  (_name, silence) => {
    const { cluster, emptied } = setUp(4, silence);
    cluster.pass(60_000);
    expect(leaderOf(emptied)?.name).toBeUndefined();

    cluster.until(() => (leaderOf(emptied) === undefined ? "nobody leads" : undefined));
    expect(emptied.map((host) => createKey(cluster, host))).toEqual(["true", "false", "false"]);
  },
  timeoutMs,
);
