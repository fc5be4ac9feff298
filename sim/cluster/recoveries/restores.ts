/** Restores through the snapshot endpoint of any server. */
import { defaultIndexRaise, type RestoreOptions } from "../../../src/domain/index-raise.ts";
import { must } from "../../../src/lib/assert.ts";
import { messageOf } from "../../../src/lib/errors.ts";
import { SimCluster } from "../../agents/cluster.ts";
import { healMsMax } from "../../quorum/world.ts";
import { Violation } from "../../raft/violation.ts";
import type { SimHost } from "../host.ts";
import { consensusOf } from "../identity/world.ts";
import { pick } from "../../agents/scenario.ts";
import type { Step } from "./steps.ts";
import { requireKeys, type RecoveryWorld } from "./world.ts";
import type { SnapshotService } from "../../../src/ports/snapshots.ts";

const target = { datacenter: "dc1", allowStale: false };
/** A successor's log passes the first at once, the second during the run, and never the third. */
const indexLeads = [5, 40, defaultIndexRaise];

interface Backup {
  readonly archive: readonly Uint8Array[];
  readonly index: number;
}

interface Restore {
  readonly backup: Backup;
  /** Acknowledged writes that the backup holds. */
  readonly keys: readonly string[];
  readonly options: RestoreOptions;
}

export function restoreOwnBackup(world: RecoveryWorld, steps: readonly Step[]): void {
  restore(world, steps, { keys: [...world.acknowledged], backup: save(world), options: {} });
}

export function raiseIndex(world: RecoveryWorld, steps: readonly Step[]): void {
  const options = { raiseIndexBy: pick(world.rng, indexLeads) };
  restore(world, steps, { keys: [...world.acknowledged], backup: save(world), options });
}

export function restoreForeignBackup(world: RecoveryWorld, steps: readonly Step[]): void {
  const { rng } = world;
  const other = new SimCluster({ seed: rng.below(2 ** 30), plan: { agentCount: 0 } }).start();
  const { archive } = save(other);
  const raiseIndexBy = consensusOf(world.leader).status().lastIndex + pick(rng, indexLeads);
  other.run(() => snapshotsOf(other.leader).restore(archive, { ...target, raiseIndexBy }));
  const backup = save(other);
  other.leader.crash(false);

  restore(world, steps, { keys: [], backup, options: rng.chance(1, 2) ? {} : { raiseIndexBy: 0 } });
}

export function restoreAnyBackup(world: RecoveryWorld, steps: readonly Step[]): void {
  pick(world.rng, [restoreOwnBackup, raiseIndex, restoreForeignBackup])(world, steps);
}

function restore(world: RecoveryWorld, steps: readonly Step[], { backup, keys, options }: Restore): void {
  const { acknowledged, ledger, rng } = world;
  // Only the restore can remove this key, which no backup has.
  world.write(world.leader);
  const witness = world.lastKey;
  world.wait(healMsMax, () => (acknowledged.includes(witness) ? undefined : "a write has failed"));

  const outcome = { isReported: false };
  const snapshots = snapshotsOf(pick(rng, world.hosts));
  world.disturb(steps);
  for (let left = rng.below(6); left > 0; left -= 1) world.write(pick(rng, world.hosts));
  world.spawn(async () => {
    try {
      await snapshots.restore(backup.archive, { ...target, ...options });
      outcome.isReported = true;
    } catch (error) {
      world.log(`the restore has failed: ${messageOf(error)}`);
    }
  });
  const held = world.finish();

  if (held.has(witness)) {
    if (outcome.isReported) throw new Violation("a restore that reported success is undone");
    world.events.push("restore: failed without effect");
    return requireKeys(held, acknowledged);
  }

  world.events.push(outcome.isReported ? "restore: succeeded" : "restore: failed, but took effect");
  requireKeys(held, [...keys, ...acknowledged.filter((key) => ledger.followsRestore(key))]);
  if (consensusOf(world.leader).status().lastIndex <= backup.index + (options.raiseIndexBy ?? 0))
    throw new Violation("the restore has taken effect without its index");
}

function save(cluster: SimCluster): Backup {
  return cluster.run(async () => {
    const { archive, index } = await snapshotsOf(cluster.leader).save(target);
    return { archive: await Array.fromAsync(archive), index };
  });
}

function snapshotsOf({ core }: SimHost): SnapshotService {
  return must(core, "the server runs").snapshots;
}
