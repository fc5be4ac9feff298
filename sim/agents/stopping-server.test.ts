import { describe, expect, test } from "bun:test";
import { must } from "../../src/lib/assert.ts";
import { testSeed } from "../../test/support/seed.ts";
import { leaderOf } from "../cluster/convergence.ts";
import type { SimHost } from "../cluster/host.ts";
import type { ClusterPlan } from "../cluster/plan.ts";
import { createWan } from "../cluster/wan.ts";
import { SimCluster } from "./cluster.ts";
import { http } from "./http.ts";

const timeoutMs = 120_000;

function start(plan: Partial<ClusterPlan> = {}): SimCluster {
  return new SimCluster({
    seed: testSeed,
    plan: { serverCount: 3, stepMs: 0, ...plan },
    config: { autopilot: { cleanup_dead_servers: false } },
  }).start();
}

function followersOf(cluster: SimCluster): readonly SimHost[] {
  return cluster.servers.filter((one) => one !== cluster.leader);
}

/** Sends writes through some hosts, and collects those that fail. */
class Writers {
  readonly #cluster: SimCluster;
  readonly #hosts: readonly SimHost[];
  readonly #query: string;
  readonly #failures: string[] = [];
  #openCount = 0;
  #isSteady = false;

  constructor(cluster: SimCluster, hosts: readonly SimHost[], query = "") {
    this.#cluster = cluster;
    this.#hosts = hosts;
    this.#query = query;
  }

  writeOnce(): void {
    for (const host of this.#hosts) {
      this.#openCount += 1;
      this.#cluster.spawn(async () => {
        const key = `${host.name}/${this.#cluster.scheduler.nowMs}`;
        const { status, text } = await http(host, `PUT /v1/kv/${key}?${this.#query}`);
        if (status !== 200) this.#failures.push(`${key}: ${text}`);
        this.#openCount -= 1;
      });
    }
  }

  writeSteadily(intervalMs: number): void {
    this.#isSteady = true;
    this.#cluster.spawn(async () => {
      for (; this.#isSteady; await this.#cluster.sleep(intervalMs)) this.writeOnce();
    });
  }

  /** Waits for the open writes, and returns the failures. */
  finish(): readonly string[] {
    this.#isSteady = false;
    this.#cluster.until(() => (this.#openCount > 0 ? "writes are open" : undefined));
    return this.#failures;
  }
}

/** Returns the time until the server's exit. */
function awaitExit(cluster: SimCluster, server: SimHost): number {
  const startMs = cluster.scheduler.nowMs;
  cluster.until(() => (server.isUp ? "the server is running" : undefined), { stepMs: 10 });
  return cluster.scheduler.nowMs - startMs;
}

interface Stop {
  readonly server: SimHost;
  readonly paused: SimHost;
  readonly afterMs: number;
  readonly pauseMs: number;
  /** Idle agents write only once, in the pause. */
  readonly isBusy: boolean;
}

/** Restarts a server while all others write and hold a blocking query. Returns the failures. */
function restart(cluster: SimCluster, { server, paused, afterMs, pauseMs, isBusy }: Stop): readonly string[] {
  const hosts = cluster.hosts.filter((one) => one !== server);
  const writers = new Writers(cluster, hosts);
  cluster.run(() => http(cluster.client, "PUT /v1/kv/watched"));
  const { index } = cluster.run(() => http(cluster.client, "GET /v1/kv/watched"));
  const watching = http(cluster.client, `GET /v1/kv/watched?index=${index}`);
  // Leaves idle streams behind.
  writers.writeOnce();
  if (isBusy) writers.writeSteadily(70);
  cluster.pass(100);

  server.stop();
  cluster.pass(afterMs);
  paused.stall(pauseMs);
  writers.writeOnce();
  awaitExit(cluster, server);
  const failures = writers.finish();

  cluster.run(() => http(cluster.client, "PUT /v1/kv/watched", { body: "changed" }));
  const { status, text } = cluster.run(() => watching);
  cluster.start();
  return [...failures, ...(status === 200 ? [] : [text])].map((one) => `paused at ${afterMs} ms: ${one}`);
}

describe.each([
  { load: "idle", isBusy: false },
  { load: "busy", isBusy: true },
])("with $load agents", ({ isBusy }) => {
  test(
    "a pause of the stopping server fails no request",
    () => {
      const cluster = start({ agentCount: 2 });

      const failures = [0, 2, 4, 7, 100, 245].flatMap((afterMs) =>
        [() => cluster.leader, ...[0, 1].map((at) => () => followersOf(cluster)[at])].flatMap((choose) => {
          const server = must(choose(), "the cluster has three servers");
          return restart(cluster, { server, paused: server, afterMs, pauseMs: 300, isBusy });
        }),
      );

      expect(failures).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "a pause of either follower fails no request while the leader stops",
    () => {
      const cluster = start({ raftMultiplier: 5 });

      const failures = [0, 2, 4, 7, 100].flatMap((afterMs) =>
        followersOf(cluster).flatMap((_, at) => {
          const paused = must(followersOf(cluster)[at], "the cluster has two followers");
          return restart(cluster, { server: cluster.leader, paused, afterMs, pauseMs: 1_200, isBusy });
        }),
      );

      expect(failures).toEqual([]);
    },
    timeoutMs,
  );
});

test.each([
  { end: "stop", raftMultiplier: 1, frozenCount: 2 },
  { end: "stop", raftMultiplier: 5, frozenCount: 1 },
  { end: "leave", raftMultiplier: 5, frozenCount: 1 },
] as const)(
  "at a $end with multiplier $raftMultiplier, a leader of five passes over $frozenCount frozen successors",
  ({ end, raftMultiplier, frozenCount }) => {
    const cluster = start({ serverCount: 5, raftMultiplier });
    const { leader, term } = cluster;
    const followers = followersOf(cluster);
    const order = must(leader.core?.consensus, "a server has a log").status().servers;
    const frozen = order.flatMap(({ id }) => followers.filter((one) => one.id === id)).slice(0, frozenCount);
    const running = followers.filter((one) => !frozen.includes(one));
    const writers = new Writers(cluster, running);
    cluster.pass(1_000);

    const attemptsMs = frozenCount * raftMultiplier * 1_000;
    for (const server of frozen) server.stall(attemptsMs + 500);
    leader[end]();
    writers.writeSteadily(150);
    cluster.pass(attemptsMs + 400);

    expect(leaderOf(running)).toBeDefined();
    // The frozen servers resume, and read their outdated requests to take over.
    cluster.pass(1_000);
    awaitExit(cluster, leader);
    expect(writers.finish()).toEqual([]);
    expect(cluster.term).toBe(term + 1);
  },
  timeoutMs,
);

test(
  "a stop fails no write between datacenters that are 600 ms apart",
  () => {
    const datacenters = ["dc1", "dc1", "dc1", "dc2"];
    const cluster = start({ serverCount: 4, agentCount: 2, datacenters });
    const remote = must(cluster.servers[3], "dc2 has a server");
    const joining = `PUT /v1/agent/join/${cluster.hosts[0]?.address}:8302?wan=1`;
    expect(cluster.run(() => http(remote, joining)).status).toBe(200);
    cluster.network.wan = createWan({ distantMs: 600, tlsRoundTrips: 0 }, datacenters);

    const failures = cluster.servers.slice(0, 3).flatMap((server) => {
      cluster.pass(10_000);
      const directions = [
        new Writers(cluster, [remote], "dc=dc1"),
        new Writers(cluster, cluster.hosts.slice(4), "dc=dc2"),
      ];
      for (const writers of directions) writers.writeSteadily(60);
      cluster.pass(2_500);

      server.stop();
      awaitExit(cluster, server);
      const failed = directions.flatMap((writers) => writers.finish());
      cluster.start();
      return failed;
    });

    expect(failures).toEqual([]);
  },
  timeoutMs,
);

test("a single server stops at once, even if its client agent is frozen", () => {
  const cluster = start({ serverCount: 1 });
  const { leader, client } = cluster;

  client.stall(60_000);
  leader.stop();

  expect(awaitExit(cluster, leader)).toBeLessThan(100);
});

test.each([
  { raftMultiplier: 1, stopMsMax: 1_300 },
  { raftMultiplier: 5, stopMsMax: 3_300 },
])("a leader without a quorum stops within $stopMsMax ms", ({ raftMultiplier, stopMsMax }) => {
  const cluster = start({ raftMultiplier });
  const { leader } = cluster;
  cluster.pass(1_000);

  for (const host of cluster.hosts) if (host !== leader) host.stall(60_000);
  leader.stop();

  expect(awaitExit(cluster, leader)).toBeLessThanOrEqual(stopMsMax);
});
