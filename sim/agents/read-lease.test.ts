/** With the default timing, the read lease ends long before the leader is cut off or steps down. */
import { describe, expect, spyOn, test } from "bun:test";
import { must } from "../../src/lib/assert.ts";
import type { SimHost } from "../cluster/host.ts";
import { failure } from "../cluster/link.ts";
import { SimCluster } from "./cluster.ts";
import { configureTiming } from "./containment/sickness.ts";
import { http } from "./http.ts";

const plan = { serverCount: 3, stepMs: 0, raftMultiplier: 5 };

const followersOf = ({ servers, leader }: SimCluster): SimHost[] => servers.filter((one) => one !== leader);
const statusOf = (host: SimHost) => must(host.core?.consensus, "the server runs").status();

test.each([1, 2, 3])("writes resume within 1.2 s of the leader's crash, seed %d", (seed) => {
  const cluster = new SimCluster({ seed, plan }).start();
  cluster.pass(3_000);
  const startMs = cluster.scheduler.nowMs;

  cluster.leader.crash(false);
  cluster.pass(25);

  expect(cluster.run(() => http(cluster.client, "PUT /v1/kv/a")).status).toBe(200);
  expect(cluster.scheduler.nowMs - startMs).toBeWithin(700, 1_200);
});

/** Starts a cluster whose first server has its own multiplier, and leads. */
function startMixed(cluster: SimCluster, raftMultiplier: number): SimHost {
  const first = must(cluster.servers[0], "there are servers");
  configureTiming(first, { kind: "timing", raftMultiplier, gossipFactor: 1, rpcHoldTimeoutMs: 7_000 });
  if (cluster.start().leader !== first) {
    cluster.run(() => http(cluster.leader, `POST /v1/operator/raft/transfer-leader?id=${first.id}`));
    cluster.pass(1_000);
  }
  expect(cluster.leader.name).toBe(first.name);
  return first;
}

test.each([
  [5, 5, 750],
  [5, 1, 750],
  [5, 10, 750],
  [1, 5, 500],
  [10, 5, 5_000],
])(
  "a refusing firewall ends no lease early, at multipliers of %d and %d",
  (ofLeader, ofFollowers, leaseMs) => {
    const cluster = new SimCluster({ plan: { ...plan, raftMultiplier: ofFollowers } });
    const { network } = cluster;
    const refusing = new Set<string>();
    const netOf = network.netOf.bind(network);
    using _firewall = spyOn(network, "netOf").mockImplementation((endpoint) => {
      const net = netOf(endpoint);
      return {
        ...net,
        connect: (to, options) =>
          refusing.has(to.host) ? Promise.reject(failure("ECONNREFUSED", to)) : net.connect(to, options),
      };
    });
    const leader = startMixed(cluster, ofLeader);
    const followers = followersOf(cluster);
    cluster.run(() => http(leader, "PUT /v1/kv/a", { body: "old" }));

    refusing.add(leader.address);
    network.abandon(must(leader.life, "the leader runs"));
    cluster.pass(1);
    for (const one of followers) network.cut(one.address, leader.address);
    const findSuccessor = () => followers.find((one) => statusOf(one).role === "leader");
    const timeoutMs = 1.05 * leaseMs + 400;
    cluster.until(() => (findSuccessor() ? undefined : "no successor leads"), { timeoutMs, stepMs: 1 });
    expect(statusOf(leader)).toMatchObject({ role: "leader", leaseMs: 0, isCutOff: leaseMs !== 750 });

    cluster.run(() => http(must(findSuccessor(), "it leads"), "PUT /v1/kv/a", { body: "new" }));
    const read = cluster.run(async () => {
      const reply = http(leader, "GET /v1/kv/a?raw");
      await cluster.sleep(100);
      refusing.clear();
      network.heal();
      return reply;
    });
    expect(read.text).toBe("new");
  },
);

describe.each([
  ["the leader", 1_000],
  ["the leader", 2_000],
  ["the followers", 1_000],
  ["the followers", 2_000],
] as const)("a pause of %s for %d ms", (who, pauseMs) => {
  /** Returns 100 ms before the end of the pause, when the lease has ended. */
  function pauseUntil(cluster: SimCluster, endMs: number): void {
    cluster.pass(endMs - pauseMs - cluster.scheduler.nowMs);
    for (const host of who === "the leader" ? [cluster.leader] : followersOf(cluster)) host.stall(pauseMs);
    cluster.pass(pauseMs - 100);
  }

  test("ends a session that is due, but none whose renewal waits", () => {
    // A successor would restart both TTLs.
    const cluster = new SimCluster({ plan: { ...plan, raftOptions: { silenceTimeoutMs: 0 } } }).start();
    const { leader, term } = cluster;
    const send = (line: string, body?: object) => cluster.run(() => http(leader, line, { body }));
    const create = (Name: string) =>
      (JSON.parse(send("PUT /v1/session/create", { Name, TTL: "10s" }).text) as { ID: string }).ID;
    const renewed = create("renewed");
    create("abandoned");

    pauseUntil(cluster, cluster.scheduler.nowMs + 20_050);
    // The read takes one round, so the renewal and the expiries share the next.
    cluster.spawn(() => http(leader, "GET /v1/kv/a"));
    cluster.pass(5);
    expect(send(`PUT /v1/session/renew/${renewed}`).status).toBe(200);
    cluster.pass(500);

    expect(JSON.parse(send("GET /v1/session/list").text)).toMatchObject([{ Name: "renewed" }]);
    expect(cluster.term).toBe(term);
  });

  test("does not keep a stopping leader from handing over", () => {
    const cluster = new SimCluster({ plan }).start();
    const { leader, client, scheduler } = cluster;
    const followers = followersOf(cluster);

    pauseUntil(cluster, scheduler.nowMs + pauseMs);
    const startMs = scheduler.nowMs;
    leader.stop();
    const { status } = cluster.run(() => http(client, "PUT /v1/kv/a"));
    cluster.until(() =>
      followers.some((one) => statusOf(one).role === "leader") ? undefined : "no successor",
    );

    expect(status).toBe(200);
    expect(scheduler.nowMs - startMs).toBeLessThan(700);
  });
});

test("a service lease does not expire while its renewal waits for a quorum", () => {
  const cluster = new SimCluster({ plan }).start();
  const { leader } = cluster;
  const send = (line: string, body?: object) => cluster.run(() => http(leader, line, { body }));
  const checks = () => JSON.parse(send("GET /v1/health/checks/web").text) as unknown;
  cluster.until(() =>
    send("PUT /v1/lease/register", { Node: "n", Address: "10.9.9.9", TTL: "5s", Service: { Name: "web" } })
      .status === 200
      ? undefined
      : "leases are refused",
  );
  const before = checks();

  cluster.pass(3_800);
  for (const host of followersOf(cluster)) host.stall(2_000);
  cluster.pass(900);
  cluster.spawn(() => http(leader, "GET /v1/kv/a"));
  cluster.pass(5);
  expect(send("PUT /v1/lease/renew/n/web").status).toBe(200);
  cluster.pass(500);

  expect(before).toMatchObject([{ Status: "passing" }]);
  expect(checks()).toEqual(before);
});

test("a key does not expire while its renewal waits for a quorum", () => {
  const cluster = new SimCluster({ plan }).start();
  const { leader } = cluster;
  const send = (line: string) => cluster.run(() => http(leader, line));
  cluster.until(() => (send("PUT /v1/kv/abandoned?ttl=5s").status === 200 ? undefined : "TTLs are refused"));
  // Outlasts the grace period of a new leader.
  cluster.pass(30_000);
  for (const key of ["abandoned", "renewed"]) send(`PUT /v1/kv/${key}?ttl=5s`);

  cluster.pass(3_800);
  for (const host of followersOf(cluster)) host.stall(2_000);
  cluster.pass(900);
  expect(statusOf(leader).leaseMs).toBe(0);
  expect(send("PUT /v1/kv/renewed?renew=5s").text).toContain("true");
  cluster.pass(3_000);

  expect(JSON.parse(send("GET /v1/kv/?keys").text)).toEqual(["renewed"]);
});

test.each([
  [300, 1],
  [300, 2_000],
  [0, 2_000],
])(
  "round trips of %d ms and syncs of up to %d ms end no lease, and fail no request",
  (roundTripMs, syncMs) => {
    const disk = { syncMs: 1, slowSyncRate: 0, lies: false, servesDamage: false };
    const cluster = new SimCluster({ plan: { ...plan, disk } }).start();
    const { leader, term, client } = cluster;
    cluster.network.wan = { distantMs: roundTripMs, tlsRoundTrips: 0, roundTripMs: () => roundTripMs };
    disk.syncMs = syncMs;
    const statuses: number[] = [];
    let leastLeaseMs = Infinity;

    cluster.spawn(async () => {
      for (let round = 0; round < 5; round += 1) {
        for (const line of ["PUT /v1/kv/a", "GET /v1/kv/a"]) statuses.push((await http(client, line)).status);
      }
    });
    cluster.until(
      () => {
        leastLeaseMs = Math.min(leastLeaseMs, statusOf(leader).leaseMs ?? 0);
        return statuses.length < 10 ? "requests are open" : undefined;
      },
      { stepMs: 10 },
    );

    expect(new Set(statuses)).toEqual(new Set([200]));
    expect(leastLeaseMs).toBeGreaterThan(0);
    expect(cluster.term).toBe(term);
  },
);
