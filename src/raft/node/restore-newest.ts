/** Restores a state machine from the latest snapshot. */
import { completeWork } from "../../lib/async/sliced-work.ts";
import type { StateMachine } from "../../ports/consensus.ts";
import type { SnapshotMetadata } from "../core/entry.ts";
import { RaftDataError } from "./refusal.ts";
import type { SnapshotMeta } from "./snapshot-store.ts";
import { chooseSnapshot, type Stores } from "./stored-log.ts";

/** A decoded snapshot that has not touched the state machine yet. */
export interface PreparedSnapshot {
  readonly metadata: SnapshotMetadata;
  readonly sizeBytes: number;
  install(): void;
}

/** Like `prepareNewest`, but also removes the abandoned snapshots, which a later log might not reveal as such. */
export async function prepareToStart(
  stores: Stores,
  machine: StateMachine,
): Promise<PreparedSnapshot | undefined> {
  const { snapshot, abandoned } = await chooseSnapshot(stores);
  for (const end of abandoned) await stores.snapshots.remove(end);
  return snapshot && prepare(stores, machine, snapshot);
}

/** Returns undefined if there is no snapshot. Rejects with `StorageError` "corrupt" or `RaftDataError`. */
export async function prepareNewest(
  stores: Stores,
  machine: StateMachine,
): Promise<PreparedSnapshot | undefined> {
  const { snapshot } = await chooseSnapshot(stores);
  return snapshot && prepare(stores, machine, snapshot);
}

async function prepare(stores: Stores, machine: StateMachine, meta: SnapshotMeta): Promise<PreparedSnapshot> {
  await using snapshot = await stores.snapshots.open(meta);
  if (snapshot === undefined) throw new RaftDataError(`snapshot ${meta.id} vanished while it was opened`);

  const loader = machine.load();
  for await (const chunk of snapshot.chunks) completeWork(loader.write(chunk));

  const { index, term, configuration, configurationIndex, checksums } = meta;
  try {
    return {
      metadata: { index, term, configuration, configurationIndex, checksums },
      sizeBytes: meta.sizeBytes,
      install: completeWork(loader.end()).install,
    };
  } catch (error) {
    throw new RaftDataError(`snapshot ${meta.id} cannot be restored: ${String(error)}`, { cause: error });
  }
}
