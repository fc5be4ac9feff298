/**
 * Recovery from the loss of a majority, after partitions have made the survivors' logs differ. It must keep every
 * acknowledged write that any survivor has, give all servers the same state, and keep the lost servers out.
 */
import { planRecovery, recoveryFiles } from "../../src/cli/recovery/plan.ts";
import { must } from "../../src/lib/assert.ts";
import { logIndex } from "../../src/domain/log-index.ts";
import { dataReportOf } from "../../src/main/server/stopped-server.ts";
import { entryType } from "../../src/raft/core/entry.ts";
import { prepareNewest } from "../../src/raft/node/restore-newest.ts";
import { storedLogOf } from "../../src/raft/node/stored-log.ts";
import { StateStore } from "../../src/state/store/store.ts";
import { digestOf } from "../cluster/checkers.ts";
import { leaderOf } from "../cluster/convergence.ts";
import type { SimHost } from "../cluster/host.ts";
import { Violation } from "../raft/violation.ts";
import { healMsMax, type QuorumWorld } from "./world.ts";
import { stateMachine } from "../../src/fsm/state-machine.ts";
import { kvs } from "../../src/state/kv/tables.ts";
import { completeCommand } from "../../src/ports/consensus.ts";

const partitionCount = 3;
const burstMax = 60;
const offlineMsMax = 1_000;

/** With `isUnguarded`, the survivors get a plain `peers.json`, which must fail for some seeds. */
export function playRecovery(world: QuorumWorld, isUnguarded = false): void {
  const { rng, hosts } = world;
  world.converge();
  divergeLogs(world);
  for (const host of hosts) host.crash(false);
  world.isWriting = false;
  world.network.heal();
  const survivors = world.some(1 + rng.below(hosts.length - 1));
  const lost = hosts.filter((host) => !survivors.includes(host));
  const held = new Set(world.complete(offlineMsMax, () => Promise.all(survivors.map(keysOnDisk))).flat());
  const expected = world.acknowledged.filter((key) => held.has(key));
  const declared = world.complete(offlineMsMax, () => recover(survivors, isUnguarded));
  // Any order, and the lost servers return too. Together they may be a quorum of their old configuration.
  for (const host of world.some(hosts.length)) {
    if (!isUnguarded || survivors.includes(host)) host.start();
    world.pass(rng.below(3_000));
  }
  world.wait(healMsMax, () => {
    const voters = leaderOf(survivors)
      ?.core?.consensus?.status()
      .servers.filter(({ voter }) => voter);
    return survivors
      .find(({ id }) => voters?.some((one) => one.id === id) !== true)
      ?.name.concat(" is no voter");
  });
  const members = leaderOf(survivors)?.core?.consensus?.status().servers ?? [];
  const intruder = lost.find(({ id }) => declared.includes(id) && members.some((one) => one.id === id));
  if (intruder !== undefined) throw new Violation(`${intruder.name} has joined with its old log`);
  const since = world.acknowledged.length;
  for (const host of lost) world.wipe(host).start();
  world.isWriting = true;
  world.converge();
  world.isWriting = false;
  world.pass(1_000);
  world.converge();
  checkStates(world, [...expected, ...world.acknowledged.slice(since)]);
}

/** Often isolates the leader, which leaves it with a long tail of entries that are never committed. */
function divergeLogs(world: QuorumWorld): void {
  const { rng, hosts, network } = world;
  for (let round = 0; round < partitionCount; round += 1) {
    network.heal();
    world.pass(rng.below(1_000));
    const leader = rng.chance(2, 3) ? leaderOf(hosts) : undefined;
    const side = leader === undefined ? world.some(1 + rng.below(2)) : [leader];
    for (const a of side)
      for (const b of hosts.filter((host) => !side.includes(host))) {
        network.cut(a.address, b.address);
        network.cut(b.address, a.address);
      }
    for (let left = rng.below(burstMax); left > 0; left -= 1) world.write(side[0]);
    world.pass(500 + rng.below(4_000));
  }
}

/** Replays a stopped server's snapshot and log, independently of the recovery. */
export async function keysOnDisk({ disk }: SimHost): Promise<string[]> {
  const store = new StateStore();
  const machine = stateMachine(store);
  const snapshot = await prepareNewest(disk.offlineStores(), machine);
  snapshot?.install();
  for (const entry of disk.data.log.entries(
    logIndex((snapshot?.metadata.index ?? 0) + 1),
    disk.data.log.lastIndex,
    Infinity,
  ))
    if (entry.type === entryType.command) completeCommand(machine.apply(entry.index, entry.data));
  return keysOf(store);
}

/** Runs inspect, plan and apply. Returns the IDs declared lost. */
export async function recover(survivors: readonly SimHost[], isUnguarded: boolean): Promise<string[]> {
  const reports = await Promise.all(
    survivors.map(async ({ id, disk }) => dataReportOf(id, await storedLogOf(disk.offlineStores()))),
  );
  const members = reports.flatMap(({ Configuration }) => Configuration.map(({ ID }) => ID));
  const lost = members.filter((id) => !survivors.some((one) => one.id === id));
  const addresses = Object.fromEntries(survivors.map(({ id, address }) => [id, `${address}:8300`]));
  const { peers, marker } = recoveryFiles(planRecovery({ reports, lost, addresses }));
  for (const { disk } of survivors) {
    if (isUnguarded) disk.data.writePeersFile(peers.replaceAll("true", "false"), undefined);
    else disk.data.writePeersFile(peers, marker);
  }
  return lost;
}

function checkStates({ hosts }: QuorumWorld, expected: readonly string[]): void {
  const stores = hosts.map(({ store }) => must(store, "a running server has a state"));
  if (new Set(stores.map((store) => digestOf(stateMachine(store)))).size > 1)
    throw new Violation("state: the servers' states differ");
  const retained = new Set(stores.flatMap(keysOf));
  const gone = expected.filter((key) => !retained.has(key));
  if (gone.length > 0) throw new Violation(`acknowledged writes are lost: ${gone.join(", ")}`);
}

export function keysOf(store: StateStore): string[] {
  return Array.from(kvs.scan(store).values(), ({ Key }) => Key);
}
