/** Recoveries that must keep all acknowledged writes of which a copy is left. */
import { keysOnDisk, recover } from "../../quorum/recovery.ts";
import type { SimHost } from "../host.ts";
import { consensusOf } from "../identity/world.ts";
import { pick } from "../../agents/scenario.ts";
import type { Step } from "./steps.ts";
import { requireKeys, type RecoveryWorld } from "./world.ts";

export function catchUp(world: RecoveryWorld, steps: readonly Step[]): void {
  restartBehind(world, steps, () => undefined);
}

export function repairWiped(world: RecoveryWorld, steps: readonly Step[]): void {
  restartBehind(world, steps, ({ disk }) => disk.wipe());
}

export function repairDamaged(world: RecoveryWorld, steps: readonly Step[]): void {
  restartBehind(world, steps, ({ disk }) => disk.data.damageLog("truncated file", world.rng));
}

/** Damages the files of a running server, whose entries stay readable until its scrub finds that. */
export function rewriteLog(world: RecoveryWorld, steps: readonly Step[]): void {
  pick(world.rng, world.hosts).disk.data.damageLog("missing file", world.rng);
  world.disturb(steps);
  requireKeys(world.finish(), world.acknowledged);
}

/** Stops the servers in turn, so that their logs differ. The lost ones return empty. */
export function recoverByPlan(world: RecoveryWorld, steps: readonly Step[]): void {
  const { hosts, rng } = world;
  for (const host of world.some(hosts.length)) {
    host.crash(false);
    world.pass(rng.below(400));
  }
  recoverFrom(world, steps, { survivors: world.some(1 + rng.below(hosts.length)), isByHand: false });
}

/** Keeps at most two survivors, of which only the one with the newest log can be elected. */
export function recoverByHand(world: RecoveryWorld, steps: readonly Step[]): void {
  for (const host of world.hosts) host.crash(false);
  recoverFrom(world, steps, { survivors: world.some(1 + world.rng.below(2)), isByHand: true });
}

/** Keeps all servers, so that the followers could replace the leader that raises the index. */
export function recoverAllByHand(world: RecoveryWorld, steps: readonly Step[]): void {
  for (const host of world.hosts) host.crash(false);
  recoverFrom(world, steps, { survivors: world.hosts, isByHand: true });
}

function recoverFrom(
  world: RecoveryWorld,
  steps: readonly Step[],
  { survivors, isByHand }: { readonly survivors: readonly SimHost[]; readonly isByHand: boolean },
): void {
  const { hosts, acknowledged } = world;
  const surviving = new Set(world.run(() => Promise.all(survivors.map(keysOnDisk))).flat());
  const lost = new Set(acknowledged.filter((key) => !surviving.has(key)));
  world.run(() => recover(survivors, isByHand));
  for (const host of hosts) if (!survivors.includes(host)) host.disk.wipe();

  world.disturb(steps);
  for (const host of survivors) host.start();
  requireKeys(
    world.finish(),
    acknowledged.filter((key) => !lost.has(key)),
  );
}

/** Stops a server until the others have compacted the entries that it lacks. */
function restartBehind(world: RecoveryWorld, steps: readonly Step[], harm: (host: SimHost) => void): void {
  const victim = pick(world.rng, world.hosts);
  victim.crash(false);
  harm(victim);
  world.pass(500);
  world.awaitWrite();

  const others = world.hosts.filter((host) => host !== victim).map(consensusOf);
  world.run(() => Promise.all(others.map(async (one) => one.compactLog?.(one.status().appliedIndex))));

  world.disturb(steps);
  victim.start();
  requireKeys(world.finish(), world.acknowledged);
}
