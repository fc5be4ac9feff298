/**
 * Simulates a recovery in which only one of three survivors of six voters gets a `peers.json` (R19).
 *
 * That server restarts at random moments around its election. Then all survivors must have its configuration, from
 * a single entry, and the other two must elect a leader without it.
 */
import { must } from "../../src/lib/assert.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { entryType, type Configuration } from "../../src/raft/core/entry.ts";
import { recoveredConfigurationIndex } from "../../src/raft/core/membership.ts";
import { defaultRules } from "../../src/raft/core/rules.ts";
import { Violation } from "./violation.ts";
import { drawPlan } from "./plan.ts";
import { waitUntil } from "./run.ts";
import type { SimServer } from "./sim-server.ts";
import { World } from "./world.ts";

const timeoutMs = 60_000;

/** Throws `Violation`. */
export function runPeersFileSeed(seed: number): void {
  const rng = seededRng(seed);
  const drawn = drawPlan(rng.fork("plan"));
  // Without pre-vote, a survivor that cannot win but has a fast clock keeps the others from campaigning.
  const options = { ...drawn.options, preVote: true };
  const plan = {
    ...drawn,
    options,
    serverCount: 6,
    spareCount: 0,
    crashAfterVoteRate: 0,
    interruptionRate: 0,
    snapshotMs: 30,
  };
  const world = new World({ plan, rules: defaultRules, rng });
  const wait = (what: string, holds: () => boolean): number => waitUntil({ world, timeoutMs, what }, holds);
  const settle = (what: string, servers: readonly SimServer[]): void => {
    wait(what, () => hasLeader(servers) && servers.every((one) => hasAppliedAll(one, servers)));
  };
  const configuration = votersOf(world.servers);
  for (const server of world.servers)
    world.send(server, { kind: "other" }, (proposalId) => ({ kind: "bootstrap", proposalId, configuration }));
  settle("bootstrapped", world.servers);

  const survivors = world.servers.slice(0, 3);
  const recovered = must(survivors[0], "three survive");
  for (const server of world.servers) if (server !== recovered) world.crash(server);
  recover(world, recovered, votersOf(survivors));
  for (const server of survivors) world.restart(server);
  for (let crashes = rng.below(4); crashes > 0; crashes -= 1) {
    if (rng.chance(3, 4)) wait("elected", () => hasLeader(survivors));
    world.runUntil(world.nowMs + rng.below(20));
    // Without its pending writes, it could lack an entry that a follower has, and would not win again.
    recovered.disk.sync(Infinity);
    world.crash(recovered);
    world.restart(recovered);
  }
  settle("recovered", survivors);

  world.crash(recovered);
  // Forces an election, in case leadership has already moved.
  for (const server of survivors.slice(1)) {
    world.crash(server);
    world.restart(server);
  }
  settle("tolerant of the recovered server's loss", survivors.slice(1));
  const { disk } = must(survivors[1], "three survive");
  const count = disk
    .entries(disk.firstIndex, disk.lastIndex, Infinity)
    .filter(
      ({ type, index }) => type === entryType.configuration && index > recoveredConfigurationIndex,
    ).length;
  if (count !== 1) throw new Violation(`membership: the recovered configuration was appended ${count} times`);
}

function hasLeader(servers: readonly SimServer[]): boolean {
  return servers.some(({ role }) => role === "leader");
}

function hasAppliedAll({ machineIndex, disk }: SimServer, servers: readonly SimServer[]): boolean {
  return disk.pendingCount === 0 && servers.every((one) => one.running.status().lastIndex === machineIndex);
}

function votersOf(servers: readonly SimServer[]): Configuration {
  return { servers: servers.map(({ id, address }) => ({ id, address, suffrage: "voter" })) };
}

/** Stops a server that has applied its whole log, and leaves its disk as `recoverCluster` does. */
function recover(world: World, server: SimServer, configuration: Configuration): void {
  const end = must(server.running.snapshotMetadata(), "entries are applied");
  const metadata = { ...end, configuration, configurationIndex: recoveredConfigurationIndex };
  world.crash(server);
  server.disk.recover({ metadata, digest: server.machineDigest });
}
