/** A stopped bindfs daemon imitates a network volume that hangs. */
import { expect, test } from "bun:test";
import { spawn, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster } from "../../tools/harness/cluster.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { fast, get, startServers, voters, write } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";

const mounts =
  existsSync("/dev/fuse") &&
  spawnSync("unshare", ["--mount", "true"]).status === 0 &&
  haveProgram("bindfs", ["--version"]);

test.skipIf(!mounts)(
  "a follower serves while the volume of its data, log and configuration hangs",
  async () => {
    await using cluster = new Cluster(loopbackNetwork(3));
    const [store, volume] = [join(cluster.folder, "store"), join(cluster.folder, "s3")];
    for (const path of [store, volume]) mkdirSync(path);
    const settings = { auto_reload_config: true, telemetry: { enable_host_metrics: true } };
    writeFileSync(join(store, "agent.json"), JSON.stringify(settings));
    const daemon = spawn("bindfs", ["-f", "-o", "attr_timeout=0,entry_timeout=0", store, volume], {
      stdio: "ignore",
    });
    try {
      await until("the volume is mounted", () => existsSync(join(volume, "agent.json")));
      const others = await startServers(cluster, 2);
      const files = [`-config-file=${volume}/agent.json`, `-log-file=${volume}/`];
      const follower = cluster.start({
        name: "s3",
        host: 3,
        args: ["-server", `-retry-join=${cluster.network.address(1)}`, ...files, ...fast(cluster)],
      });
      await until("the follower votes", async () => (await voters(follower)).length === 3);
      await write(follower, "colour", "blue");
      await until("the follower has the key", () => get(follower, "colour", "&stale"));

      daemon.kill("SIGSTOP");
      for (const one of others) await write(one, "other", one.name);
      // More requests than the thread pool has threads.
      const waiting = Promise.allSettled(
        Array.from({ length: 20 }, () => [
          follower.send("/v1/agent/security", { timeoutMs: 120_000 }),
          follower.send("/v1/agent/reload", { method: "PUT", timeoutMs: 120_000 }),
        ]).flat(),
      );
      const intervals = new Set<string>();
      await until(
        "the gauges' timer has fired",
        async () => {
          return (
            intervals.add((await follower.json<{ Timestamp: string }>("/v1/agent/metrics")).Timestamp).size >
            2
          );
        },
        { timeoutMs: 60_000 },
      );
      expect(await get(follower, "colour", "&stale")).toBe("blue");
      // This route needs a free thread of the pool.
      expect((await follower.send("/v1/agent/host")).status).toBe(200);
      expect((await follower.send("/v1/snapshot?stale", { timeoutMs: 60_000 })).status).toBe(200);

      daemon.kill("SIGCONT");
      for (const result of await waiting) expect(result).toMatchObject({ value: { status: 200 } });
    } finally {
      daemon.kill("SIGKILL");
      spawnSync("umount", ["--lazy", volume]);
    }
  },
  240_000,
);
