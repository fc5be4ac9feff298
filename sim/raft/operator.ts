/** An operator's recoveries: a restore, a planned `peers.json`, and the remedy for a diverged server. */
import { logIndex, term } from "../../src/domain/log-index.ts";
import { must } from "../../src/lib/assert.ts";
import type { Rng } from "../../src/lib/rng.ts";
import type { Configuration, LogEnd } from "../../src/raft/core/entry.ts";
import { recoveredConfigurationIndex } from "../../src/raft/core/membership.ts";
import { majority } from "../../src/raft/core/quorum.ts";
import type { SimServer } from "./sim-server.ts";
import type { World } from "./world.ts";

const indexRaise = 100_000_000;
const termLeap = 1_000;

/** Restores an older backup, one that a successor's log soon passes, or one with a raise of the index. */
export function restore(world: World, leader: SimServer, rng: Rng): void {
  const { lastIndex } = leader.running.status();
  const indexes = [0, lastIndex + rng.below(30), lastIndex + indexRaise];
  const index = logIndex(indexes[rng.below(indexes.length)] ?? 0);

  world.record(leader, () => `restore a user's snapshot of index ${index}`);
  world.send(leader, { kind: "restore", digest: rng.below(2 ** 31) }, (proposalId) => ({
    kind: "planRestore",
    proposalId,
    index,
  }));
}

/**
 * Stops all servers wherever they are, and leaves their disks as `operator recover` does. The newest log moves beyond
 * all others, and its server becomes the only voter.
 */
export function recoverByPlan(world: World, rng: Rng): void {
  const { servers } = world;
  world.stopAll();
  for (const server of servers) world.restart(server);
  const reports = servers
    .map((server) => ({ server, ...server.running.status() }))
    .toSorted((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex);
  world.stopAll();

  const source = must(reports[0], "a cluster has servers").server;
  const configuration: Configuration = {
    servers: servers.map(({ id, address }) => ({
      id,
      address,
      suffrage: id === source.id ? "voter" : "nonvoter",
    })),
  };
  const planned: LogEnd = {
    index: logIndex(Math.max(...reports.map((one) => one.lastIndex)) + indexRaise),
    term: term(Math.max(...reports.map((one) => one.term)) + termLeap),
  };

  for (const { server, lastIndex, lastTerm } of reports) {
    const end = server === source ? planned : { index: lastIndex, term: lastTerm };
    const metadata = { ...end, configuration, configurationIndex: recoveredConfigurationIndex };
    const digest = rng.below(2 ** 31);
    if (end.index > 0) server.disk.recover({ metadata, digest });
    if (server === source) world.checkers.history.force({ ...end, digest });

    world.restart(server);
    world.interruptions.roll("peers.json applied", server);
  }
}

/** Moves the data of each diverged server aside, but only while the other voters commit without them. */
export function wipeDiverged(world: World, leader: SimServer): void {
  const { term: current, commitIndex, snapshotIndex } = leader.running.status();
  const voters = votersOf(world, leader);
  const committed = { index: commitIndex, term: current };
  const holders = voters.filter(({ disk }) => disk.isIntact && disk.holds(committed));
  if (commitIndex === snapshotIndex || holders.length < majority(voters.length)) return;

  for (const server of world.servers) {
    if (server.core?.status().isDiverged !== true) continue;
    world.count(server, "diverged server wiped");
    world.crash(server);
    server.loseStorage(undefined);
    world.restart(server);
  }
}

/** Tests whether a leader cannot commit because of diverged voters, as after two interrupted restores. */
export function isBlockedByDiverged(world: World, leader: SimServer): boolean {
  const voters = votersOf(world, leader);
  return voters.filter(({ core }) => core?.status().isDiverged !== true).length < majority(voters.length);
}

function votersOf({ servers }: World, leader: SimServer): readonly SimServer[] {
  const members = leader.running.status().configuration.servers;
  return servers.filter(({ id }) => members.some((one) => one.id === id && one.suffrage === "voter"));
}
