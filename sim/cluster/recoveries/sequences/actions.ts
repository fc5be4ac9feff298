/** An operator's actions, and the ordinary events between them. Each returns what it did. */
import { stateMachine } from "../../../../src/fsm/state-machine.ts";
import { silentLog } from "../../../../src/lib/log.ts";
import { parsePeersJson } from "../../../../src/raft/node/peers-json.ts";
import { recoverCluster } from "../../../../src/raft/node/recovery.ts";
import { StateStore } from "../../../../src/state/store/store.ts";
import { RecoveryRefusedError } from "../../../../src/cli/recovery/plan.ts";
import { must } from "../../../../src/lib/assert.ts";
import { pick } from "../../../agents/scenario.ts";
import { keysOf, recover } from "../../../quorum/recovery.ts";
import type { SimHost } from "../../host.ts";
import type { Backup, SequenceWorld } from "./world.ts";

export const actions = {
  "peers-some": (world: SequenceWorld) => recoverByHand(world, someSurvivors(world)),
  "peers-all": (world: SequenceWorld) => recoverByHand(world, world.some(world.hosts.length)),
  recover: (world: SequenceWorld) => recoverByPlan(world, someSurvivors(world)),
  restore: (world: SequenceWorld) => restore(world, pick(world.rng, world.backups), ""),
  raise: raiseIndex,
  return: startLostServers,
  "old-copy": startOldCopy,
} satisfies Record<string, (world: SequenceWorld) => string>;

export type Action = keyof typeof actions;

/** Lets writes, an election and a compaction happen, and keeps a backup and a disk's image for later actions. */
export function playInterlude(world: SequenceWorld): void {
  const { rng } = world;
  world.awaitService();
  world.pass(rng.below(4_000));

  const backup = save(world);
  if (backup !== undefined) world.backups.push(backup);
  const host = pick(rng, world.hosts);
  world.images.push({ host, data: host.disk.data.copy() });

  if (rng.chance(1, 4)) forceElection(world);
  if (rng.chance(1, 3)) compactLogs(world);
  world.pass(rng.below(4_000));
}

function forceElection(world: SequenceWorld): void {
  const leader = world.currentLeader;
  if (leader === undefined) return;

  world.log(`FAULT ${leader.name} restarts`);
  leader.crash(false);
  world.pass(world.rng.below(3_000));
  leader.start();
  world.awaitService();
}

function compactLogs(world: SequenceWorld): void {
  for (const { core } of world.running) {
    const consensus = core?.consensus;
    // A server without applied entries has nothing to compact.
    world.spawn(async () => consensus?.compactLog?.(consensus.status().appliedIndex).catch(() => undefined));
  }
}

/** Half of the time, chooses among the servers that are down, as an operator does who has lost the others. */
function someSurvivors(world: SequenceWorld): SimHost[] {
  const all = world.some(world.hosts.length);
  const down = all.filter(({ isUp }) => !isUp);
  const candidates = down.length > 0 && world.rng.chance(1, 2) ? down : all;
  return candidates.slice(0, 1 + world.rng.below(Math.ceil(world.hosts.length / 2)));
}

export function recoverByHand(world: SequenceWorld, servers: readonly SimHost[]): string {
  const ran = world.running;
  stopAll(world);

  const listed = world.hosts.filter((host) => servers.includes(host));
  const peers = listed.map(({ id, address }) => ({ id, address: `${address}:8300`, non_voter: false }));
  for (const { disk } of servers) disk.data.writePeersFile(JSON.stringify(peers), undefined);

  // The servers that ran last have the newest log, so starting them late lets the others elect without it.
  const isLate = (host: SimHost): number => Number(ran.includes(host));
  return startInTurn(
    world,
    world.rng.chance(2, 3) ? servers.toSorted((a, b) => isLate(a) - isLate(b)) : servers,
  );
}

/** Recovers a sole voter in its own term and at its own index, as Consul and earlier releases do. */
export function recoverWithoutRaise(world: SequenceWorld, { id, address, disk }: SimHost): void {
  stopAll(world);
  const configuration = parsePeersJson(JSON.stringify([{ id, address: `${address}:8300` }]));
  const machine = stateMachine(new StateStore());
  world.run(() => recoverCluster({ ...disk.offlineStores(), machine, log: silentLog }, configuration));
}

export function recoverByPlan(world: SequenceWorld, servers: readonly SimHost[]): string {
  stopAll(world);
  const isRefused = world.run(() =>
    recover(servers, false).then(
      () => false,
      (error: unknown) => error instanceof RecoveryRefusedError || Promise.reject(error),
    ),
  );

  const started = startInTurn(world, servers);
  return isRefused ? `${started}, refused` : started;
}

function stopAll(world: SequenceWorld): void {
  for (const host of world.some(world.hosts.length)) {
    host.crash(false);
    world.pass(world.rng.chance(1, 4) ? world.rng.below(400) : 0);
  }
}

/** Often lets a quorum elect a leader before the remaining servers start. */
function startInTurn(world: SequenceWorld, servers: readonly SimHost[]): string {
  for (const [at, host] of servers.entries()) {
    if (2 * at > servers.length && world.rng.chance(3, 4)) world.awaitService();
    host.start();
    world.pass(world.rng.below(500));
  }
  return numbersOf(servers);
}

function startLostServers(world: SequenceWorld): string {
  const lost = world.some(world.hosts.length).filter(({ isUp }) => !isUp);
  return startInTurn(world, world.rng.chance(1, 2) ? lost : lost.slice(0, 1));
}

/** May stop the leader too, so that the copy has a say in the next election. */
function startOldCopy(world: SequenceWorld): string {
  const { host, data } = pick(world.rng, world.images);
  const leader = world.rng.chance(1, 2) ? world.currentLeader : undefined;
  host.crash(false);
  leader?.crash(false);

  host.disk.data = data.copy();
  host.start();
  if (leader !== undefined && leader !== host) {
    world.awaitService();
    leader.start();
  }
  return numbersOf([host]);
}

/** Follows the manual, which stops the applications first. */
export function raiseIndex(world: SequenceWorld): string {
  world.isWriting = false;
  world.pass(500);
  const outcome = restore(world, save(world), "?raise-index");
  world.isWriting = true;
  return outcome;
}

function restore(world: SequenceWorld, backup: Backup | undefined, query: string): string {
  const leader = world.currentLeader;
  if (leader === undefined || backup === undefined) return "no leader";

  const discard = (): void => {
    for (const key of keysOf(must(leader.store, "a leader has a state")))
      if (!backup.keys.has(key)) world.discarded.add(key);
  };
  // Writes in flight would be discarded unseen.
  const { isWriting } = world;
  world.isWriting = false;
  world.pass(500);
  discard();

  const { status } = world.run(() =>
    world.send(leader, `PUT /v1/snapshot${query}`, { body: backup.archive }),
  );
  world.isWriting = isWriting;
  return status === 200 ? numbersOf([leader]) : "failed";
}

function save(world: SequenceWorld): Backup | undefined {
  const leader = world.currentLeader;
  if (leader?.store === undefined) return undefined;

  const keys = new Set(keysOf(leader.store));
  const parts: Uint8Array[] = [];
  const read = (part: Uint8Array | string): void => void parts.push(Buffer.from(part));
  const { status } = world.run(() => world.send(leader, "GET /v1/snapshot", { read }));
  return status === 200 ? { archive: Buffer.concat(parts), keys } : undefined;
}

function numbersOf(hosts: readonly SimHost[]): string {
  return hosts.map(({ index }) => index + 1).join("") || "none";
}
