import { expect, test } from "bun:test";
import { cpSync, renameSync, rmSync } from "node:fs";
import { until } from "../../src/runtime/testing/until.ts";
import type { QuorumDiagnosis } from "../../src/wire/structs/quorum.ts";
import { Cluster, type ClusterAgent } from "../support/cluster.ts";
import { fast, get, leaderOf, network, outputs, startServers, write } from "../support/server-cluster.ts";

const settings = [
  "-hcl=autopilot { cleanup_dead_servers = false }",
  '-hcl=quorum_wait_time = "0s"',
  "-hcl=raft_trailing_logs = 1",
];

test.each(["entries", "snapshot"])(
  "writes lost to an old copy of a data directory are saved, diagnosed and restorable: %s",
  async (sent) => {
    await using cluster = new Cluster(network(3));
    const servers = await startServers(cluster, 3, settings);
    const joins = servers.map(({ address }) => `-retry-join=${address}`);
    const restart = ({ name, host }: ClusterAgent): ClusterAgent =>
      cluster.start({ name, host, args: ["-server", ...joins, ...fast(cluster), ...settings] });
    await write(servers[0]!, "before", "1");
    for (const one of servers)
      await until("a complete log", async () => (await one.send("/v1/agent/ready")).status === 200);
    const leader = await leaderOf(servers[0]!);
    const a = servers.find(({ address }) => leader.startsWith(`${address}:`))!;
    const [b, c] = servers.filter((one) => one !== a) as [ClusterAgent, ClusterAgent];
    await c.end("SIGTERM");
    await b.end("SIGTERM");
    cpSync(b.dataDir, `${b.dataDir}.old`, { recursive: true });
    // The copy misses this election, so its next term would be the same.
    await until("no leader", async () => (await a.json("/v1/status/leader")) === "");
    const original = restart(b);
    for (let at = 0; at < 50; at += 1) await write(a, `lost/${at}`, "1");
    await a.end("SIGTERM");
    await original.end("SIGKILL");
    rmSync(b.dataDir, { recursive: true });
    renameSync(`${b.dataDir}.old`, b.dataDir);
    const others = [restart(b), restart(c)];
    await write(b, "after", "1");
    if (sent === "snapshot") {
      for (let at = 0; at < 80; at += 1) await write(b, `later/${at}`, "1");
      for (const one of others)
        await until("a snapshot", async () => (await one.send("/v1/snapshot?stale")).status === 200);
    }

    const returned = restart(a);
    const savedFile = async (): Promise<string | undefined> => {
      const { Findings } = await b.json<QuorumDiagnosis>("/v1/agent/diagnose");
      return Findings?.find(({ Kind }) => Kind === "lost-writes")?.Fact.match(/\S+\.snap/u)?.[0];
    };
    const file = await until("the finding", savedFile, { explain: outputs([returned, ...others]) });
    await until("an error", () => /ERROR.*lost committed entries/u.test(returned.output()));
    await until(
      "a restore",
      async () => (await b.cli("snapshot", "restore", "-kind=kv", "-yes", file)).code === 0,
    );
    expect(await b.json("/v1/kv/lost/?keys")).toHaveLength(50);
    expect(await until("a read", () => get(returned, "after", "&stale"))).toBe("1");
    rmSync(file);
    expect(await savedFile()).toBeUndefined();
  },
  180_000,
);
