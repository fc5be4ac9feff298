/** Without a `raft_multiplier`, a silent leader is replaced within 2 s, and one that has only paused fails no write. */
import { expect, test } from "bun:test";
import { must } from "../../src/lib/assert.ts";
import { NotLeaderError } from "../../src/ports/consensus.ts";
import { Pending } from "../../src/raft/node/pending.ts";
import type { SimHost } from "../cluster/host.ts";
import type { ClusterPlan } from "../cluster/plan.ts";
import { SimCluster } from "./cluster.ts";
import { http } from "./http.ts";
import { patched } from "./scenario.ts";

function start(plan: Partial<ClusterPlan> = {}): SimCluster {
  const cluster = new SimCluster({ plan: { serverCount: 3, stepMs: 0, raftMultiplier: 5, ...plan } }).start();
  cluster.network.hasTcpBackoff = true;
  cluster.pass(2_000);
  return cluster;
}

function followerOf(cluster: SimCluster): SimHost {
  return must(
    cluster.servers.find((one) => one !== cluster.leader),
    "the cluster has a follower",
  );
}

/** Appends 20 numbers a second through `host`, from before the fault until `forMs` after its start. */
function writeDuring(cluster: SimCluster, fault: () => void, { host = cluster.client, forMs = 4_000 } = {}) {
  const { scheduler, term } = cluster;
  const acknowledged: number[] = [];
  const counts = { sent: 0, failed: 0, gapMs: 0, lastMs: scheduler.nowMs };
  const write = async (id: number): Promise<void> => {
    const { status } = await http(host, "PUT /v1/kv/q/?sequence", { body: String(id) });
    if (status !== 200) return void (counts.failed += 1);
    acknowledged.push(id);
    counts.gapMs = Math.max(counts.gapMs, scheduler.nowMs - counts.lastMs);
    counts.lastMs = scheduler.nowMs;
  };

  const endMs = scheduler.nowMs + 1_000 + forMs;
  cluster.spawn(async () => {
    for (; scheduler.nowMs < endMs; await cluster.sleep(50)) void write(counts.sent++);
  });
  cluster.pass(1_000);
  fault();
  cluster.pass(forMs);
  cluster.until(() => (acknowledged.length + counts.failed === counts.sent ? undefined : "writes are open"));

  const { text } = cluster.run(() => http(host, "GET /v1/kv/q/?recurse&consistent"));
  const stored = (JSON.parse(text) as { Value: string }[]).map(({ Value }) => Number(atob(Value)));
  return {
    ...counts,
    hasElected: cluster.term > term,
    repeated: stored.length - new Set(stored).size,
    lost: acknowledged.filter((id) => !stored.includes(id)).length,
  };
}

/** Cuts the leader off for 3 s. `replies` lets its entries through, so that its successor commits them. */
function cutLeader(cluster: SimCluster, direction: "both" | "replies"): void {
  const { leader, network, scheduler, servers } = cluster;
  for (const { address } of servers.filter((one) => one !== leader)) {
    network.cut(address, leader.address);
    const delayMs = direction === "both" ? 0 : 300;
    scheduler.after(delayMs, undefined, () => network.cut(leader.address, address));
  }
  scheduler.after(3_000, undefined, () => network.heal());
}

test.each([3, 5])("a frozen leader of %d servers stops writes for under 2 s", (serverCount) => {
  const cluster = start({ serverCount });
  const result = writeDuring(cluster, () => cluster.leader.stall(600_000));
  expect(result).toMatchObject({ repeated: 0, lost: 0 });
  expect(result.gapMs).toBeWithin(1_150, 1_500);
});

test("an explicit multiplier keeps its timeout", () => {
  const cluster = start({ raftOptions: { silenceTimeoutMs: 0 } });
  const { gapMs } = writeDuring(cluster, () => cluster.leader.stall(600_000), { forMs: 11_000 });
  expect(gapMs).toBeGreaterThan(4_900);
});

test.each([
  { place: "client", syncMs: 0 },
  { place: "follower", syncMs: 0 },
  { place: "client", syncMs: 600 },
])("a pause of 3 s fails no write at a $place, with syncs of $syncMs ms", ({ place, syncMs }) => {
  const cluster = start();
  for (const { disk } of cluster.servers) disk.extraSyncMs = syncMs;
  const host = place === "client" ? cluster.client : followerOf(cluster);
  const result = writeDuring(cluster, () => cluster.leader.stall(3_000), { host });
  expect(result).toMatchObject({ hasElected: true, failed: 0, repeated: 0, lost: 0 });
});

test("without a successor, a request at a follower waits as long as with the normal timeout", () => {
  const cluster = start();
  const follower = followerOf(cluster);
  for (const one of cluster.servers) if (one !== follower) one.stall(11_000);
  cluster.pass(2_000);
  expect(cluster.run(() => http(follower, "PUT /v1/kv/a", { body: "1" })).status).toBe(200);
});

test.each(["both", "replies"] as const)(
  "a cut of 3 s settles the writes at the old leader: %s",
  (direction) => {
    const cluster = start();
    const result = writeDuring(cluster, () => cutLeader(cluster, direction), { host: cluster.leader });
    expect(result).toMatchObject({ hasElected: true, failed: 0, repeated: 0, lost: 0 });
  },
);

test("a cut of 3 s fails at most five writes of a client agent", () => {
  const cluster = start();
  const result = writeDuring(cluster, () => cutLeader(cluster, "both"));
  expect(result).toMatchObject({ hasElected: true, repeated: 0, lost: 0 });
  expect(result.failed).toBeLessThanOrEqual(5);
});

test("a planted repetition at the step-down applies writes twice", () => {
  using _ = patched(
    Pending.prototype,
    "stepDown",
    () =>
      function (this: Pending, index) {
        this.lostFrom(index, () => new NotLeaderError());
      },
  );
  const cluster = start();
  const { repeated } = writeDuring(cluster, () => cutLeader(cluster, "replies"), { host: cluster.leader });
  expect(repeated).toBeGreaterThan(0);
});

test("a session that the successor has committed gets no timer at the old leader", () => {
  const lines: string[] = [];
  const plan = { serverCount: 3, stepMs: 0, raftMultiplier: 5 };
  const cluster = new SimCluster({ plan, log: (line) => lines.push(line) }).start();
  cluster.network.hasTcpBackoff = true;
  cluster.pass(2_000);
  const { leader } = cluster;
  cutLeader(cluster, "replies");

  const { status } = cluster.run(() => http(leader, "PUT /v1/session/create", { body: '{"TTL":"10s"}' }));
  expect([status, cluster.leader === leader]).toEqual([200, false]);
  cluster.pass(25_000);
  expect(lines.filter((line) => line.includes("Invalidation failed"))).toEqual([]);
});
