/** Real servers whose files are damaged, removed or old. The cluster's tests continue from the previous one's state. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { until } from "../../src/runtime/testing/until.ts";
import type { QuorumDiagnosis } from "../../src/wire/structs/quorum.ts";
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

const slowMs = 300_000;
const settings = [
  "-hcl=autopilot { cleanup_dead_servers = false }",
  '-hcl=telemetry { prometheus_retention_time = "1h" }',
];

/** Overwrites each occurrence of the stored account number in place. */
function flip(file: string): void {
  const text = readFileSync(file, "latin1");
  expect(text).toContain("ACCOUNT-1000");
  writeFileSync(file, text.replaceAll("ACCOUNT-1000", "ACCOUNT-9000"), { encoding: "latin1", flag: "r+" });
}

const logFile = ({ dataDir }: ClusterAgent, name: string): string => join(dataDir, "raft/log", name);
const firstSegment = "segment-00000001";
const exitOf = async (agent: ClusterAgent): Promise<number | null> => {
  await until("an exit", () => !agent.isRunning(), { explain: outputs([agent]) });
  return agent.end("SIGKILL");
};
const reads = (agent: ClusterAgent, key: string, query = ""): Promise<string> =>
  until(`${key} is read`, () => get(agent, key, query), { explain: outputs([agent]) });
const reportsLoss = (agent: ClusterAgent): boolean => agent.output().includes("writes may be missing");
const findingOf = (agent: ClusterAgent, kind: string): Promise<string> =>
  until(
    `the finding ${kind}`,
    async () =>
      (await agent.json<QuorumDiagnosis>("/v1/agent/diagnose")).Findings?.find(({ Kind }) => Kind === kind)
        ?.Fact,
    { explain: outputs([agent]) },
  );

function setLastSeenDaysAgo({ dataDir }: ClusterAgent, days: number): void {
  const last_seen_unix = Math.floor(Date.now() / 1000) - days * 86_400;
  writeFileSync(join(dataDir, "server_metadata.json"), JSON.stringify({ last_seen_unix }));
}

/** Waits until a server that was offline for too long has found that it may stay. */
async function admitted(server: ClusterAgent): Promise<void> {
  const file = join(server.dataDir, "server_metadata.json");
  const isRecorded = (): boolean =>
    JSON.parse(readFileSync(file, "utf8")).last_seen_unix > Date.now() / 1000 - 86_400;
  await until("its decision", () => isRecorded() || !server.isRunning(), { explain: outputs([server]) });
  expect(server.output()).not.toContain("refusing to rejoin");
}

describe("a server alone", () => {
  function start(cluster: Cluster, host = 1, ...args: readonly string[]): ClusterAgent {
    const role = host === 1 ? "-bootstrap-expect=1" : `-retry-join=${cluster.network.address(1)}`;
    return cluster.start({ name: `s${host}`, host, args: ["-server", role, ...fast(cluster), ...args] });
  }

  test(
    "starts after ten days, refuses damaged, missing and newer data by name, and can be salvaged",
    async () => {
      await using cluster = new Cluster(network(1));
      let server = start(cluster);
      await write(server, "before", "kept");
      await write(server, "account", "ACCOUNT-1000");
      await server.end("SIGTERM");
      setLastSeenDaysAgo(server, 10);
      server = start(cluster);
      expect(await reads(server, "account")).toBe("ACCOUNT-1000");
      await server.end("SIGTERM");
      const refusal = async (): Promise<string> => {
        server = start(cluster);
        expect(await exitOf(server)).toBe(1);
        return server.output();
      };
      const marker = join(server.dataDir, "data-format");
      const format = readFileSync(marker, "utf8");
      writeFileSync(marker, `${Number(format) + 1}\r\n`);
      expect(await refusal()).toContain(`${marker} shows data format ${Number(format) + 1}`);
      writeFileSync(marker, format);
      const segment = logFile(server, firstSegment);
      const intact = readFileSync(segment);
      rmSync(segment);
      expect(await refusal()).toContain(`${segment} is damaged: it is missing`);
      writeFileSync(segment, intact);
      truncateSync(segment, 8_192);
      const inspect = await server.cli("operator", "recover", "inspect", server.dataDir);
      expect([inspect.code, inspect.stderr]).toEqual([1, expect.stringContaining(`${segment} is damaged`)]);
      writeFileSync(segment, intact);
      flip(segment);
      expect(await refusal()).toMatch(
        /segment-\d+ is damaged: the record at byte \d+.*operator recover salvage/u,
      );
      const salvage = await server.cli("operator", "recover", "salvage", "-yes", server.dataDir);
      expect([salvage.code, salvage.stdout]).toEqual([0, expect.stringContaining("entries are lost")]);
      server = start(cluster);
      expect(await reads(server, "before")).toBe("kept");
      expect((await server.send("/v1/kv/account")).status).toBe(404);
      expect(server.output()).not.toContain("withholds its vote");
      expect(await findingOf(server, "writes-may-be-missing")).toContain("has raised the index");
      await write(server, "after", "1");
      const [after] = await server.json<{ ModifyIndex: number }[]>("/v1/kv/after");
      expect(after?.ModifyIndex).toBeGreaterThan(10_000_000);
    },
    slowMs,
  );

  test.each(["snapshot", "log"])(
    "repairs its %s while it runs, and neither backs up nor sends the damage",
    async (part) => {
      await using cluster = new Cluster(network(2));
      const trailing = `-hcl=raft_trailing_logs = ${part === "log" ? 10_000 : 1}`;
      let server = start(cluster, 1, trailing);
      await write(server, "account", "ACCOUNT-1000");
      await write(server, "other", "1");
      const backup = async (): Promise<string> =>
        gunzipSync(await (await fetch(`${server.url}/v1/snapshot`)).arrayBuffer()).toString("latin1");
      await backup();
      const snapshots = join(server.dataDir, "raft/snapshots");
      const byIndex = (a: string, b: string): number => a.localeCompare(b, "en", { numeric: true });
      const flipSnapshot = (): void =>
        flip(join(snapshots, readdirSync(snapshots).sort(byIndex).at(-1)!, "state.bin"));
      if (part === "log") {
        await server.end("SIGTERM");
        // The snapshot covers this entry, so only a follower needs it.
        flip(logFile(server, firstSegment));
        server = start(cluster, 1, trailing);
        await leaderOf(server);
      } else {
        // A backup reads the stored snapshot only if nothing was written since.
        do {
          flipSnapshot();
          expect(await backup()).not.toContain("ACCOUNT-9000");
        } while (!existsSync(join(server.dataDir, "raft/damaged")));
        await findingOf(server, "damage-repaired");
        flipSnapshot();
      }
      const joined = start(cluster, 2);
      await until("a complete log", async () => (await joined.send("/v1/agent/ready")).status === 200);
      expect(await get(joined, "account", "&stale")).toBe("ACCOUNT-1000");
      expect(await findingOf(server, "damage-repaired")).toContain(
        part === "log" ? firstSegment : "snapshot",
      );
      expect(readdirSync(join(server.dataDir, "raft/damaged"))).not.toEqual([]);
    },
    slowMs,
  );
});

describe("three servers", () => {
  let cluster: Cluster;
  let servers: ClusterAgent[];

  beforeAll(async () => {
    cluster = new Cluster(network(3));
    servers = [...(await startServers(cluster, 3, settings))];
    await write(servers[0]!, "account", "ACCOUNT-1000");
  }, slowMs);
  afterAll(() => cluster[Symbol.asyncDispose](), 60_000);

  function restart({ name, host }: ClusterAgent, bootstrap = "-bootstrap-expect=3"): ClusterAgent {
    const joins = servers.map(({ address }) => `-retry-join=${address}`);
    const args = ["-server", bootstrap, ...joins, ...fast(cluster), ...settings];
    return (servers[host - 1] = cluster.start({ name, host, args }));
  }

  /** Waits until all have the same log and know each other, and returns the leader first. */
  async function settled(): Promise<[ClusterAgent, ClusterAgent, ClusterAgent]> {
    const { Leader } = await until(
      "a healthy cluster",
      async () => {
        const diagnosis = await servers[0]!.json<QuorumDiagnosis>("/v1/agent/diagnose");
        const ends = new Set(diagnosis.Servers?.map(({ Report }) => Report?.LastIndex));
        const isKnown = servers.every(({ dataDir }) => existsSync(join(dataDir, "known-voters")));
        const isHealthy = (diagnosis.Findings ?? []).every(
          ({ Severity, Kind }) => Severity === "info" || Kind === "writes-may-be-missing",
        );
        return isHealthy && ends.size === 1 && isKnown && diagnosis;
      },
      { explain: outputs(servers) },
    );
    return servers.toSorted((a, b) => Number(b.name === Leader) - Number(a.name === Leader)) as never;
  }

  test(
    "one repairs a flipped byte from the leader, and reports it",
    async () => {
      const [leader, follower] = await settled();
      await follower.end("SIGTERM");
      flip(logFile(follower, firstSegment));
      const repaired = restart(follower);
      expect(await findingOf(leader, "damage-repaired")).toContain(
        `${follower.name} has repaired damaged data`,
      );
      expect(await get(repaired, "account", "&stale")).toBe("ACCOUNT-1000");
      expect((await repaired.send("/v1/agent/metrics?format=prometheus")).text).toMatch(
        /^consul_raft_storage_damage 1$/mu,
      );
      expect(readdirSync(join(follower.dataDir, "raft/damaged"))).toHaveLength(1);
    },
    slowMs,
  );

  test(
    "a wiped leader and a lagging server elect nobody, and save no stale snapshot, until the intact one returns",
    async () => {
      const [leader, intact, lagging] = await settled();
      await lagging.end("SIGKILL");
      await write(leader, "acknowledged", "yes");
      await Promise.all([leader.end("SIGKILL"), intact.end("SIGKILL")]);
      rmSync(join(leader.dataDir, "raft"), { recursive: true });
      const behind = restart(lagging);
      await until("its start", () => behind.send("/v1/status/leader"));
      // Even -bootstrap does not start a second cluster beside a running member.
      const wiped = restart(leader, "-bootstrap");
      // The finding has the address until gossip supplies the name.
      await until("the lost log's name", async () =>
        (await findingOf(behind, "logs-lost")).includes(`The log of ${leader.name} is lost`),
      );
      await until("a campaign", () => behind.output().includes("entering candidate state"));
      expect((await behind.send("/v1/snapshot?stale")).text).toMatch(
        /ends at index \d+, but its log at \d+.*operator recover/u,
      );
      expect((await wiped.send("/v1/snapshot?stale")).text).toContain("no complete log");
      expect((await behind.send("/v1/kv/refused", { method: "PUT" })).status).toBe(500);
      for (const server of [behind, wiped])
        await until(
          "the cause in the log",
          () => /No cluster leader since .*: The log of \S+ is lost.* Start /u.test(server.output()),
          { explain: outputs([server]) },
        );
      restart(intact);
      expect(await reads(wiped, "acknowledged", "&consistent")).toBe("yes");
      expect(servers.some(reportsLoss)).toBe(false);
    },
    slowMs,
  );

  test(
    "two that are damaged at once are repaired from the third, which reports that writes may be missing",
    async () => {
      const [, ...followers] = await settled();
      await Promise.all(servers.map((server) => server.end("SIGKILL")));
      for (const follower of followers) truncateSync(logFile(follower, firstSegment), 0);
      for (const server of servers) restart(server);
      for (const server of await settled()) expect(await get(server, "acknowledged", "&stale")).toBe("yes");
      await until("the leader's report", () => servers.some(reportsLoss), { explain: outputs(servers) });
    },
    slowMs,
  );

  test(
    "one that was offline for ten days is refused, but all together are not, in whatever order they return",
    async () => {
      const [, absent] = await settled();
      await absent.end("SIGKILL");
      setLastSeenDaysAgo(absent, 10);
      const refused = restart(absent);
      expect(await exitOf(refused)).toBe(1);
      expect(refused.output()).toContain("server_rejoin_age_max (168h0m0s)");
      await Promise.all(servers.map((server) => server.end("SIGKILL")));
      for (const server of servers) setLastSeenDaysAgo(server, 10);
      const early = servers.slice(1).map((server) => restart(server));
      await Promise.all(early.map(admitted));
      await Promise.all(early.map((server) => server.end("SIGKILL")));
      await leaderOf(early.map((server) => restart(server))[0]!);
      await admitted(restart(servers[0]!));
      expect(await get((await settled())[0], "account")).toBe("ACCOUNT-1000");
    },
    slowMs,
  );

  test(
    "all are damaged: the diagnosis outlasts a restart, and a salvage finds the logs that were set aside",
    async () => {
      const [leader] = await settled();
      await (await fetch(`${leader.url}/v1/snapshot`)).arrayBuffer();
      const stopAll = (): Promise<unknown> => Promise.all(servers.map((server) => server.end("SIGKILL")));
      await stopAll();
      for (const server of servers) truncateSync(logFile(server, "segment-00000002"), 0);
      for (const server of servers) restart(server);
      for (const server of servers) await findingOf(server, "damage");
      await stopAll();
      expect(await findingOf(restart(leader), "logs-lost")).toContain(`that of ${leader.name} was damaged`);
      await stopAll();
      for (const server of servers) {
        const salvage = await server.cli("operator", "recover", "salvage", "-yes", server.dataDir);
        expect([salvage.code, salvage.stdout]).toEqual([0, expect.stringContaining("set aside")]);
      }
      for (const server of servers) restart(server);
      expect(await get((await settled())[0], "account")).toBe("ACCOUNT-1000");
    },
    slowMs,
  );

  test(
    "a wiped one in bootstrap mode waits for the others, and starts a new cluster only if they are empty too",
    async () => {
      for (const wipedCount of [1, 3]) {
        const [first, ...others] = await settled();
        await Promise.all(servers.map((server) => server.end("SIGKILL")));
        for (const { dataDir } of [first, ...others].slice(0, wipedCount))
          rmSync(join(dataDir, "raft"), { recursive: true });
        const wiped = restart(first, "-bootstrap");
        const warning = await until(
          "its warning",
          () => /not bootstrapping yet.*/u.exec(wiped.output())?.[0],
        );
        for (const other of others) {
          expect(warning).toContain(`${other.address}:`);
          restart(other, "-bootstrap-expect=0");
        }
        await write(wiped, "after", "1");
        expect((await wiped.send("/v1/kv/account")).status).toBe(wipedCount === 1 ? 200 : 404);
      }
    },
    slowMs,
  );
});
