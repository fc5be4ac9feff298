/**
 * Overwrites 20 MB of keys on three servers with small tmpfs volumes. A follower is stopped for the second third.
 * Fails if a write does not succeed within a minute, or a server lacks a last value. Needs root.
 * `--write-mb` sets the total of the writes, and `--volume-mib` the size of each volume.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { assert, must } from "../../src/lib/assert.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../harness/cluster.ts";
import { get, leaderOf, outputs, put, voters } from "../harness/server-cluster.ts";
import { loopbackNetwork } from "../harness/test-network.ts";

const { values } = parseArgs({
  options: {
    "write-mb": { type: "string", default: "5000" },
    "volume-mib": { type: "string", default: "256" },
  },
});
const keyCount = 100;
const valueBytes = 200_000;
const writerCount = 4;
const roundsPerPhase = Math.ceil((Number(values["write-mb"]) * 1e6) / (3 * keyCount * valueBytes));
assert(roundsPerPhase > 0, "--write-mb must be a positive number");

const valueOf = (key: number, round: number): string => "".padEnd(valueBytes, `${key}:${round};`);
const print = (line: string): void => void process.stdout.write(`${line}\n`);

await using cluster = new Cluster(loopbackNetwork(3));
using mounts = new DisposableStack();

function start(host: number): ClusterAgent {
  const joins = [1, 2, 3].map((other) => `-retry-join=${cluster.network.address(other)}`);
  return cluster.start({
    name: `s${host}`,
    host,
    args: ["-server", "-bootstrap-expect=3", "-retry-interval=1s", ...joins],
  });
}

const servers = [1, 2, 3].map((host) => {
  const path = join(cluster.folder, `s${host}`);
  mkdirSync(path);
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=${values["volume-mib"]}m`, "tmpfs", path]);
  mounts.defer(() => void execFileSync("umount", ["--lazy", path]));
  return start(host);
});
const explain = outputs(servers);

async function findLeader(): Promise<ClusterAgent> {
  const leader = await leaderOf(
    must(
      servers.find((one) => one.isRunning()),
      "a server runs",
    ),
  );
  return must(
    servers.find(({ address }) => leader.startsWith(`${address}:`)),
    "the leader is a server",
  );
}

function usedBytes({ dataDir }: ClusterAgent): number {
  const { blocks, bfree, bsize } = statfsSync(dataDir);
  return (blocks - bfree) * bsize;
}

async function runPhase(phase: number): Promise<void> {
  const target = await findLeader();
  const startMs = performance.now();
  const seen = { retries: 0, slowestMs: 0, peakMib: 0 };
  const write = async (key: number, round: number): Promise<void> => {
    const sentMs = performance.now();
    let attempts = 0;
    const attempt = (): Promise<boolean> => {
      attempts += 1;
      return put(target, `data/${key}`, valueOf(key, round));
    };
    await until("a write", attempt, { timeoutMs: 60_000, explain });
    seen.retries += attempts - 1;
    seen.slowestMs = Math.max(seen.slowestMs, Math.round(performance.now() - sentMs));
    seen.peakMib = Math.max(seen.peakMib, ...servers.map((one) => Math.ceil(usedBytes(one) / 2 ** 20)));
  };
  await Promise.all(
    Array.from({ length: writerCount }, async (_, writer) => {
      for (let round = 1; round <= roundsPerPhase; round += 1)
        for (let key = writer; key < keyCount; key += writerCount)
          await write(key, phase * roundsPerPhase + round);
    }),
  );
  print(
    `phase ${phase + 1}: ${Math.round((performance.now() - startMs) / 1_000)} s, ${JSON.stringify(seen)}`,
  );
}

const hasAllVoters = async (): Promise<boolean> => (await voters(await findLeader())).length === 3;

await until("three voters", hasAllVoters, { explain });
await runPhase(0);
const leader = await findLeader();
const follower = must(
  servers.find((one) => one !== leader),
  "there is a follower",
);
await follower.end("SIGKILL");
await runPhase(1);
servers[servers.indexOf(follower)] = start(follower.host);
await until("the follower answers", () => follower.send("/v1/status/leader"), { explain });
await runPhase(2);
await until("three voters", hasAllVoters, { explain });
for (const server of servers) {
  for (let key = 0; key < keyCount; key += 1) {
    const isCurrent = async (): Promise<boolean> =>
      (await get(server, `data/${key}`, "&stale")) === valueOf(key, 3 * roundsPerPhase);
    await until(`${server.name} has the last value of key ${key}`, isCurrent, { explain });
  }
  const events = [
    "snapshot complete",
    "installed remote snapshot",
    "entering leader",
    "disk is short",
    "disk is full",
    "failed to take",
  ];
  print(
    `${server.name}: ${events.map((event) => `${server.output().split(event).length - 1} × ${event}`).join(", ")}`,
  );
}
print(`passed: ${(3 * roundsPerPhase * keyCount * valueBytes) / 1e6} MB written`);
