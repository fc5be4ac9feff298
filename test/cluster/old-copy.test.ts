import { expect, test } from "bun:test";
import { cpSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import type { QuorumDiagnosis, QuorumFinding } from "../../src/wire/structs/quorum.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import {
  fast,
  get,
  leaderOf,
  network,
  outputs,
  startServers,
  write,
} from "../../tools/harness/server-cluster.ts";

const settings = [
  "-hcl=autopilot { cleanup_dead_servers = false }",
  '-hcl=quorum_wait_time = "0s"',
  "-hcl=raft_trailing_logs = 1",
];

interface Scene {
  /** The stopped server that alone has the keys under `lost/`. */
  readonly holder: ClusterAgent;
  /** The running servers. The first has started from an old copy. */
  readonly others: readonly [ClusterAgent, ClusterAgent];
  restart(agent: ClusterAgent): ClusterAgent;
}

async function termOf(agent: ClusterAgent): Promise<number> {
  return Number((await agent.json<{ Stats: { raft: { term: string } } }>("/v1/agent/self")).Stats.raft.term);
}

async function findingOf(agent: ClusterAgent, kind: string): Promise<QuorumFinding | undefined> {
  return (await agent.json<QuorumDiagnosis>("/v1/agent/diagnose")).Findings?.find(
    ({ Kind }) => Kind === kind,
  );
}

/** Returns `undefined` if a further election has spoiled the reuse of the term. */
async function loseWrites(cluster: Cluster, term: "reused" | "later"): Promise<Scene | undefined> {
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
  // The copy misses this election, so its next term is the same.
  await until("no leader", async () => (await a.json("/v1/status/leader")) === "");
  const original = restart(b);
  await write(a, "lost/0", "1");
  const firstTerm = await termOf(a);
  for (let at = 1; at < 50; at += 1) await write(a, `lost/${at}`, "1");
  // First, or the holder would hand over to it, and could store an entry of a later term.
  await original.end("SIGKILL");
  const lastTerm = await termOf(a);
  await a.end("SIGTERM");
  rmSync(b.dataDir, { recursive: true });
  renameSync(`${b.dataDir}.old`, b.dataDir);
  const others = [restart(b), restart(c)] as const;
  await write(b, "after", "1");
  const scene = { holder: a, others, restart };
  if (term === "later") {
    await until("a later term", async () => {
      await b.send("/v1/operator/raft/transfer-leader", { method: "POST" });
      return (await termOf(b)) > lastTerm;
    });
    await write(b, "after", "1");
    return scene;
  }
  const isReused = firstTerm === lastTerm && (await termOf(b)) === lastTerm;
  for (let at = 0; at < 80; at += 1) await write(b, `later/${at}`, "1");
  return isReused && (await termOf(b)) === lastTerm ? scene : undefined;
}

async function withLostWrites(
  term: "reused" | "later",
  check: (scene: Scene) => Promise<void>,
): Promise<void> {
  for (;;) {
    await using cluster = new Cluster(network(3));
    const scene = await loseWrites(cluster, term);
    if (scene !== undefined) return await check(scene);
  }
}

test.each([
  ["entries", "later"],
  ["a snapshot", "reused"],
] as const)(
  "writes that %s of a %s term would overwrite are saved, diagnosed and restorable",
  (sent, term) =>
    withLostWrites(term, async ({ holder, others, restart }) => {
      const [b] = others;
      for (const one of sent === "entries" ? [] : others)
        await until("a snapshot", async () => (await one.send("/v1/snapshot?stale")).status === 200);
      const returned = restart(holder);
      const savedFile = async (): Promise<string | undefined> =>
        (await findingOf(b, "lost-writes"))?.Fact.match(/\S+\.snap/u)?.[0];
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
    }),
  180_000,
);

test(
  "servers that reuse a term report their different data, also after a restart, until the operator replaces one",
  () =>
    withLostWrites("reused", async ({ holder, others: [b, c], restart }) => {
      let returned = restart(holder);
      const explain = outputs([returned, b, c]);
      const found = await until("the finding", () => findingOf(b, "data-mismatch"), { explain });
      expect([found.Severity, found.Fact]).toEqual([
        "critical",
        expect.stringContaining("their logs differ"),
      ]);
      await until("the snapshot", async () => (await returned.send("/v1/snapshot?stale")).status === 200);
      await returned.end("SIGKILL");
      returned = restart(holder);
      const verify = (code: number) =>
        until(`verify exits with ${code}`, async () => {
          const result = await b.cli("operator", "verify");
          return result.code === code && (code === 0 || result.stdout.includes("kvs")) && result.stdout;
        });
      expect(await verify(3)).toMatch(/differs (at|between) .*The table kvs differs/su);
      expect((await b.cli("operator", "diagnose")).code).toBe(3);
      await until("an error", () => /ERROR.*data mismatch/u.test(returned.output()));
      const gauge = async (): Promise<number | undefined> => {
        const { Gauges } = await returned.json<{ Gauges: { Name: string; Value: number }[] }>(
          "/v1/agent/metrics",
        );
        return Gauges.find(({ Name }) => Name.endsWith("raft.data.mismatches"))?.Value;
      };
      await until("the gauge", async () => (await gauge()) === 2);
      expect(await returned.json("/v1/kv/lost/?keys&stale")).toHaveLength(50);

      await returned.end("SIGTERM");
      rmSync(join(holder.dataDir, "raft"), { recursive: true });
      restart(holder);
      expect(await verify(0)).toMatch(/(equal through \d+ +equal\n.*){2}All servers hold the same data/su);
      expect(await findingOf(b, "data-mismatch")).toBeUndefined();
    }),
  180_000,
);
