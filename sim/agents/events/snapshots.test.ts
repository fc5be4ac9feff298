import { expect, spyOn, test } from "bun:test";
import { must } from "../../../src/lib/assert.ts";
import { LeadershipLostError, NoLeaderError, NotLeaderError } from "../../../src/ports/consensus.ts";
import { RaftShutdownError } from "../../../src/raft/node/refusal.ts";
import { Snapshots } from "../../../src/server/endpoints/snapshot.ts";
import { managementSecret } from "../../cluster/host-config.ts";
import type { SimHost } from "../../cluster/host.ts";
import { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";
import { timeoutMs } from "../testing/suites.ts";

const target = { datacenter: "dc1", allowStale: false };
const holdMs = 7_000;

function startCluster({ hasAcls = false } = {}): SimCluster {
  const disk = { syncMs: 20, slowSyncRate: 0, lies: false, servesDamage: false };
  const config = { performance: { rpc_hold_timeout: `${holdMs}ms` } };
  return new SimCluster({
    config,
    plan: { serverCount: 3, stepMs: 0, disk, hasAcls },
  }).start();
}

function consensusOf({ core }: SimHost) {
  return must(core?.consensus, "the server runs");
}

function snapshotsOf({ core }: SimHost) {
  return must(core?.snapshots, "the agent runs");
}

/** Resolves with "saved" if the snapshot reaches `indexMin`. */
async function save(host: SimHost, indexMin = 0): Promise<string> {
  const { status, text, index } = await http(host, "GET /v1/snapshot");
  if (status !== 200) return text;
  return index >= indexMin ? "saved" : "lacks a write";
}

test(
  "a save succeeds at each agent throughout a handover",
  () => {
    const cluster = startCluster();
    const { hosts, leader } = cluster;
    cluster.spawn(() => cluster.sleep(10).then(() => consensusOf(leader).transferLeadership()));

    const delaysMs = Array.from({ length: 30 }, (_, at) => 3 * at);
    const outcomes = cluster.run(() =>
      Promise.all(hosts.flatMap((host) => delaysMs.map((ms) => cluster.sleep(ms).then(() => save(host))))),
    );
    expect(cluster.leader.name).not.toBe(leader.name);
    expect(new Set(outcomes)).toEqual(new Set(["saved"]));
  },
  timeoutMs,
);

test.each([false, true])(
  "a save waits for a lost leader's successor, and has the last write; power cut: %p",
  (isDark) => {
    const cluster = startCluster();
    const { hosts, leader } = cluster;
    const outcomes = cluster.run(async () => {
      await http(leader, "PUT /v1/kv/last");
      const { appliedIndex } = consensusOf(leader).status();
      leader.crash(isDark);
      return Promise.all(hosts.filter(({ isUp }) => isUp).map((host) => save(host, appliedIndex)));
    });
    expect(outcomes).toEqual(["saved", "saved", "saved"]);
  },
  timeoutMs,
);

test(
  "a cancelled save does not wait for the next leader",
  () => {
    const cluster = startCluster();
    const followers = cluster.servers.filter((one) => one !== cluster.leader);
    const spies = followers.map((one) => spyOn(consensusOf(one), "snapshot"));
    const cancel = new AbortController();

    cluster.leader.crash(false);
    for (const one of followers)
      cluster.spawn(() => http(one, "GET /v1/snapshot", { signal: cancel.signal }));
    cluster.pass(20);
    cancel.abort();

    cluster.pass(holdMs);
    expect(cluster.run(() => save(cluster.client))).toBe("saved");
    expect(spies.flatMap(({ mock }) => mock.calls)).toHaveLength(1);
  },
  timeoutMs,
);

test.each([new NoLeaderError(), new NotLeaderError(), new LeadershipLostError(), new RaftShutdownError()])(
  "a client agent waits itself if its servers refuse at once, as older ones do: %s",
  (error) => {
    const cluster = startCluster();
    using refusing = spyOn(Snapshots.prototype, "save").mockImplementation(() => Promise.reject(error));
    expect(cluster.run(() => save(cluster.client), "a save", 2 * holdMs + 100)).toBe(error.message);

    cluster.scheduler.after(1_000, undefined, () => refusing.mockRestore());
    expect(cluster.run(() => save(cluster.client))).toBe("saved");
  },
  timeoutMs,
);

test(
  "without a leader, a save fails after one hold timeout, and neither a stale save nor a restore waits",
  () => {
    const cluster = startCluster();
    const { leader: survivor, client, scheduler } = cluster;
    for (const host of cluster.servers) if (host !== survivor) host.crash(false);
    cluster.pass(60_000);

    for (const host of [survivor, client]) {
      const startMs = scheduler.nowMs;
      expect(cluster.run(() => save(host), "a save", holdMs + 1_000)).toBe("No cluster leader");
      expect(scheduler.nowMs - startMs).toBeGreaterThanOrEqual(holdMs);

      const send = (line: string) => cluster.run(() => http(host, line), line, 200);
      expect(send("GET /v1/snapshot?stale").status).toBe(200);
      expect(send("PUT /v1/snapshot").text).toBe("No cluster leader");
    }
  },
  timeoutMs,
);

test(
  "no agent repeats a restore whose leader has lost its leadership",
  () => {
    const cluster = startCluster();
    const archive = cluster.run(async () =>
      Array.fromAsync((await snapshotsOf(cluster.leader).save(target)).archive),
    );

    for (const host of cluster.hosts) {
      using restore = spyOn(consensusOf(cluster.leader), "restore").mockImplementation(() =>
        Promise.reject(new LeadershipLostError()),
      );
      const outcome = cluster.run(() => snapshotsOf(host).restore(archive, target).catch(String));
      expect(outcome).toContain("leadership lost");
      expect(restore).toHaveBeenCalledTimes(1);
    }
  },
  timeoutMs,
);

test(
  "a new leader checks a save's token against all acknowledged writes",
  () => {
    const cluster = startCluster({ hasAcls: true });
    const { leader, servers } = cluster;
    const SecretID = "5ec2e700-0000-4000-8000-000000000003";
    const body = { SecretID, Policies: [{ Name: "global-management" }] };
    cluster.run(async () => {
      await http(leader, `PUT /v1/acl/token?token=${managementSecret}`, { body });
      leader.crash(false);
    });

    const elected = () => servers.find(({ core }) => core?.consensus?.status().role === "leader");
    cluster.until(() => (elected() === undefined ? "nobody leads" : undefined), { stepMs: 1 });
    const send = (token: string) =>
      cluster.run(() => http(elected()!, `GET /v1/snapshot?token=${token}`), "a save", 1_000).status;
    expect([send(SecretID), send("anonymous")]).toEqual([200, 403]);
  },
  timeoutMs,
);
