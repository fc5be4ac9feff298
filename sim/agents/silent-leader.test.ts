import { describe, expect, spyOn, test } from "bun:test";
import { must } from "../../src/lib/assert.ts";
import { ServerMonitor } from "../../src/rpc/failover/server-monitor.ts";
import type { SimHost } from "../cluster/host.ts";
import type { ClusterPlan } from "../cluster/plan.ts";
import { SimCluster } from "./cluster.ts";
import { http } from "./http.ts";

const places = ["client", "follower", "replica"] as const;
type Place = (typeof places)[number];

const linkOf = (roundTripMs: number) => ({
  delayMs: roundTripMs / 2,
  longDelayMs: 0,
  longDelayRate: 0,
  lossRate: 0,
  copyRate: 0,
});

function start(
  place: Place,
  plan: Partial<ClusterPlan> = {},
  config: object = {},
): { cluster: SimCluster; host: SimHost } {
  const replicaCount = place === "replica" ? 1 : 0;
  const cluster = new SimCluster({
    plan: { serverCount: 3, stepMs: 0, ...plan },
    replicaCount,
    config,
  }).start();
  cluster.pass(2_000);

  const hosts = {
    client: cluster.client,
    follower: cluster.servers.find((one) => one !== cluster.leader),
    replica: cluster.servers[3],
  };
  return { cluster, host: must(hosts[place], "the cluster has that host") };
}

/** Writes a new key at each interval, while `disturb` passes time. */
function writeDuring(
  cluster: SimCluster,
  { host, intervalMs = 25 }: { host: SimHost; intervalMs?: number },
  disturb: () => void,
) {
  const { scheduler } = cluster;
  const acknowledged: number[] = [];
  const failures: string[] = [];
  let sentCount = 0;
  let slowestMs = 0;
  const ended = new AbortController();

  const write = async (id: number): Promise<void> => {
    const startMs = scheduler.nowMs;
    const { status, text } = await http(host, "PUT /v1/kv/q/?sequence", { body: String(id) });
    if (status !== 200) return void failures.push(text);
    acknowledged.push(id);
    slowestMs = Math.max(slowestMs, scheduler.nowMs - startMs);
  };
  cluster.spawn(async () => {
    while (!ended.signal.aborted) {
      void write(sentCount++);
      await cluster.sleep(intervalMs);
    }
  });

  cluster.pass(1_500);
  disturb();
  ended.abort();
  cluster.until(() => (acknowledged.length + failures.length === sentCount ? undefined : "writes are open"));

  const { text } = cluster.run(() => http(host, "GET /v1/kv/q/?recurse&consistent"));
  const stored = (JSON.parse(text) as { Value: string }[]).map(({ Value }) => Number(atob(Value)));
  expect(stored).toEqual([...new Set(stored)]);
  expect(acknowledged.filter((id) => !stored.includes(id))).toEqual([]);
  return { failures, slowestMs, isInOrder: stored.every((id, at) => id > (stored[at - 1] ?? -1)) };
}

function stall(cluster: SimCluster, hosts: readonly SimHost[], ms: number): void {
  for (const host of hosts) host.stall(ms);
  cluster.pass(ms + 300);
}

describe.each([...places])("at a %s", (place) => {
  test("a frozen leader fails only the writes of its first quarter second", () => {
    const { cluster, host } = start(place);

    const { failures } = writeDuring(cluster, { host }, () => {
      cluster.leader.stall(60_000);
      cluster.pass(3_000);
    });

    expect(failures.length).toBeLessThanOrEqual(10);
  });

  test.each([400, 600])("writes resume with a leader that has stalled for %d ms", (stallMs) => {
    const { cluster, host } = start(place);

    const { failures, slowestMs, isInOrder } = writeDuring(cluster, { host }, () =>
      stall(cluster, [cluster.leader], stallMs),
    );

    expect(failures).toEqual([]);
    expect(slowestMs).toBeLessThan(stallMs + 50);
    // A client agent leaves its server after half a second, and writes through two servers race.
    if (place !== "client" || stallMs < 500) expect(isInOrder).toBe(true);
  });

  test("a busy leader behind links of 300 ms fails no write", () => {
    const { cluster, host } = start(place, { raftMultiplier: 5, network: linkOf(300) });

    const { failures } = writeDuring(cluster, { host, intervalMs: 100 }, () => {
      const { leader } = cluster;
      for (const ms of [150, 300, 700, 1_500, 300]) stall(cluster, [leader], ms);
    });

    expect(failures).toEqual([]);
  });

  test("a stall beyond the hold timeout fails no write, if the leader stays", () => {
    const { cluster, host } = start(
      place,
      { raftMultiplier: 10 },
      { performance: { rpc_hold_timeout: "1s" } },
    );

    const { failures } = writeDuring(cluster, { host, intervalMs: 100 }, () =>
      stall(cluster, [cluster.leader], 3_000),
    );

    expect(failures).toEqual([]);
  });
});

test("an idle follower holds its first write after missed heartbeats", () => {
  const { cluster, host } = start("follower");
  cluster.leader.stall(60_000);
  cluster.pass(300);

  expect(cluster.run(() => http(host, "PUT /v1/kv/a", { body: "1" })).text).toBe("true");
});

test("a key's renewal moves on from the frozen server that has received it", () => {
  const { cluster, host } = start("client");
  cluster.run(() => http(host, "PUT /v1/kv/a?ttl=1h", { body: "1" }));
  const renew = (): string => cluster.run(() => http(host, "PUT /v1/kv/a?renew=1h")).text;

  // The agent may use any server, so each has its turn.
  for (const server of cluster.servers) {
    server.stall(5_000);
    const startMs = cluster.scheduler.nowMs;
    expect(renew()).toBe("true");
    expect(cluster.scheduler.nowMs - startMs).toBeLessThan(5_000);
    cluster.pass(8_000);
  }
});

test("a held write outlasts a follower's loss of its leader, as a sent one does", () => {
  const { cluster, host } = start(
    "follower",
    { serverCount: 2 },
    { performance: { rpc_hold_timeout: "2500ms" } },
  );
  cluster.leader.stall(6_000);
  cluster.pass(300);

  expect(cluster.run(() => http(host, "PUT /v1/kv/a", { body: "1" })).text).toBe("true");
});

test("a client agent sends its held writes while all servers stall", () => {
  const { cluster, host } = start(
    "client",
    { raftMultiplier: 10 },
    { performance: { rpc_hold_timeout: "1s" } },
  );

  const { failures, isInOrder } = writeDuring(cluster, { host, intervalMs: 100 }, () =>
    stall(cluster, cluster.servers, 3_000),
  );

  expect({ failures, isInOrder }).toEqual({ failures: [], isInOrder: true });
});

test.each(["client", "follower"] as const)(
  "a %s sends renewals at once, and a write just before its hold timeout",
  (place) => {
    const { cluster, host } = start(
      place,
      { raftMultiplier: 10 },
      { performance: { rpc_hold_timeout: "1600ms" } },
    );
    const { ID } = JSON.parse(
      cluster.run(() => http(host, "PUT /v1/session/create", { body: { TTL: "1m" } })).text,
    );
    for (const server of cluster.servers) if (server !== host) server.stall(5_000);
    cluster.spawn(() => http(host, "GET /v1/kv/a?consistent"));
    cluster.pass(300);

    using call = spyOn(ServerMonitor.prototype, "call");
    const sentWrites = () =>
      call.mock.calls
        .map(([, { method }]) => method)
        .filter(({ kind }) => kind === "write")
        .map(({ name }) => name);
    for (const path of ["kv/a", `session/renew/${ID}`, "kv/b?renew=1m"])
      cluster.spawn(() => http(host, `PUT /v1/${path}`));

    cluster.pass(10);
    expect(sentWrites().toSorted()).toEqual(["Session.Renew", "Txn.ApplyExtended"]);
    cluster.pass(1_450);
    expect(sentWrites()).not.toContain("KVS.Apply");
    cluster.pass(100);
    expect(sentWrites()).toContain("KVS.Apply");
  },
);

test("a distant follower's write renews a key that is due during the leader's stall", () => {
  const { cluster, host } = start("follower", { raftMultiplier: 5, network: linkOf(300) });
  const startMs = cluster.scheduler.nowMs;
  cluster.run(() => http(cluster.leader, "PUT /v1/kv/a?ttl=5s", { body: "1" }));
  const [{ ModifyIndex }] = JSON.parse(cluster.run(() => http(host, "GET /v1/kv/a")).text);

  cluster.pass(startMs + 4_050 - cluster.scheduler.nowMs);
  cluster.leader.stall(1_400);
  cluster.pass(500);

  expect(cluster.run(() => http(host, `PUT /v1/kv/a?ttl=5s&cas=${ModifyIndex}`, { body: "2" })).text).toBe(
    "true",
  );
});
