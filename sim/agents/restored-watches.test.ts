/** Watches move between servers while these install another cluster's snapshot at different times. */
import { expect, test } from "bun:test";
import { must } from "../../src/lib/assert.ts";
import type { SimHost } from "../cluster/host.ts";
import { SimCluster } from "./cluster.ts";
import { http } from "./http.ts";
import { timeoutMs } from "./testing/suites.ts";

const [oldVersion, restoredVersion] = [1111, 2222];
const paths = [
  "health/service/web?",
  "health/service/web?stale",
  "health/service/web?cached",
  "catalog/service/web?stale",
  "kv/web?",
  "kv/web?stale",
  "kv/web?consistent",
];

function consensusOf({ core }: SimHost) {
  return must(core?.consensus, "the server runs");
}

function advance(cluster: SimCluster, index: number): void {
  while (consensusOf(cluster.leader).status().lastIndex < index)
    cluster.run(() => http(cluster.leader, "PUT /v1/kv/other?add=1"));
}

/** Writes the service and the key just after `index`. */
function write(cluster: SimCluster, version: number, index: number): void {
  const body = { Node: "app", Address: "10.1.0.1", Service: { Service: "web", Port: version } };
  advance(cluster, index);
  cluster.run(() => http(cluster.leader, "PUT /v1/catalog/register", { body }));
  cluster.run(() => http(cluster.leader, `PUT /v1/kv/web?flags=${version}`));
}

/** Returns a snapshot that ends beyond the watches' indexes, so that these look valid after its restore. */
function backUp(index: number) {
  const cluster = new SimCluster({ seed: 2, plan: { agentCount: 0, stepMs: 0 } }).start();
  write(cluster, restoredVersion, index);
  advance(cluster, 150);
  return cluster.run(() => consensusOf(cluster.leader).snapshot());
}

function watch(cluster: SimCluster, host: SimHost, path: string) {
  const seen = { name: `${host.name} ${path}`, text: "", index: 0, replyCount: 0 };
  cluster.spawn(async () => {
    for (;;) {
      const { status, text, index } = await http(host, `GET /v1/${path}&index=${seen.index}`);
      seen.replyCount += 1;
      if (status === 200) Object.assign(seen, { text, index });
      else await cluster.sleep(500);
    }
  });
  return seen;
}

type Fault = (cluster: SimCluster, followers: readonly SimHost[]) => void;

function slowDown(cluster: SimCluster, hosts: readonly SimHost[]): void {
  for (const { disk } of hosts) {
    disk.extraSyncMs = 4_000;
    cluster.scheduler.after(8_000, undefined, () => void (disk.extraSyncMs = 0));
  }
}

/** The last follower is a read replica, if there is one. */
const faults = {
  "all followers are slow": slowDown,
  "a follower is slow": (cluster, followers) => slowDown(cluster, followers.slice(-1)),
  "a follower is paused": (_cluster, followers) => followers.at(-1)!.stall(6_000),
  "a follower's disk hangs": (_cluster, followers) => void (followers.at(-1)!.disk.isHung = true),
} satisfies Record<string, Fault>;

function check(fault: Fault, { backupIndex = 30, agentCount = 3, replicaCount = 0 }): void {
  const { state, index } = backUp(backupIndex);
  const plan = { serverCount: 3, agentCount, stepMs: 0, trailingLogs: 10_240, memoryLimitBytes: 2 ** 30 };
  const cluster = new SimCluster({ plan, replicaCount, hasTwoClusters: true }).start();
  const { leader } = cluster;
  write(cluster, oldVersion, 60);
  cluster.pass(3_000);
  const watches = cluster.hosts
    .filter((host) => host !== leader)
    .flatMap((host) => paths.map((path) => watch(cluster, host, path)));
  const lacking = (version: number) =>
    watches.filter(({ text }) => !text.includes(`:${version},`)).map(({ name }) => name);
  cluster.pass(1_000);
  expect(lacking(oldVersion)).toEqual([]);

  fault(
    cluster,
    cluster.servers.filter((host) => host !== leader),
  );
  cluster.spawn(() => Promise.allSettled([consensusOf(leader).restore(state, index)]));
  cluster.pass(25_000);
  expect(lacking(restoredVersion)).toEqual([]);

  // The cache repeats a restored result at doubling intervals.
  for (const seen of watches) seen.replyCount = 0;
  cluster.pass(10_000);
  const restless = watches.filter(({ name, replyCount }) => replyCount > (name.endsWith("cached") ? 2 : 0));
  expect(restless.map(({ name }) => name)).toEqual([]);
}

test.each([
  ["all followers are slow", 0],
  ["all followers are slow", 1],
  ["a follower is paused", 1],
  ["a follower's disk hangs", 0],
] as const)(
  "watches return data with a lower index while %s; read replicas: %d",
  (name, replicaCount) => check(faults[name], { replicaCount }),
  timeoutMs,
);

test.each(["all followers are slow", "a follower is slow"] as const)(
  "watches at servers return data with an equal index while %s",
  (name) => check(faults[name], { backupIndex: 60, agentCount: 0 }),
  timeoutMs,
);
