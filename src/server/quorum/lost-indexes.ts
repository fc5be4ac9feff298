/** Raises the index in a restore if the snapshot's cluster may have issued fencing tokens beyond this log. */
import * as codes from "../../domain/errors/codes.ts";
import {
  defaultIndexRaise,
  raisedIndexMax,
  type IndexRaise,
  type RestoreOptions,
} from "../../domain/index-raise.ts";
import { skippedIndexesKey } from "../../domain/well-known-names.ts";
import { encodeCommand } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { formatSkippedIndexes } from "../../state/cluster/skipped-indexes.ts";
import { getSystemMetadata, systemMetadata } from "../../state/cluster/system-metadata.ts";
import type { Scope } from "../../state/store/scope.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { historyIdOf, originOf } from "../leader/history-id.ts";
import { recoveryMarkerKey } from "./recovery-marker.ts";

interface Cluster {
  readonly store: Scope;
  readonly lastIndex: number;
}

/** A user's snapshot that is not installed yet, and its Raft index. */
export interface DecodedBackup {
  readonly restored: Scope;
  readonly index: number;
}

export interface IndexPlan {
  /** Index after which the log continues. */
  readonly index: number;
  readonly raise: IndexRaise | undefined;
}

/** A raise marks the skipped indexes in the backup, so that both take effect at once. Throws `RpcError`. */
export function planIndex(cluster: Cluster, backup: DecodedBackup, options: RestoreOptions): IndexPlan {
  const { restored, index } = backup;
  const isLost = options.raisesIndex === true || mayHaveLostIndexes(cluster, backup);
  const amount = options.raiseIndexBy ?? (isLost ? defaultIndexRaise : 0);
  if (amount === 0) return { index, raise: undefined };

  const from = Math.max(cluster.lastIndex, index);
  const to = from + amount;
  if (to > raisedIndexMax) {
    throw new RpcError(`${codes.invalidIndexRaise.text}: ${from} + ${amount} exceeds ${raisedIndexMax}`);
  }

  const Value = formatSkippedIndexes({ after: index, through: to, restoredBy: historyIdOf(cluster.store) });
  const mark = { Key: skippedIndexesKey, Value, CreateIndex: index, ModifyIndex: index };
  systemMetadata.put(restored, index, mark);
  return { index: to, raise: { from, to } };
}

/** Encodes the command that marks the indexes that a recovery has skipped. It is one of Consul 1.16. */
export function encodeRaise(store: Scope, { from, to }: IndexRaise): Uint8Array {
  const Value = formatSkippedIndexes({ after: from, through: to, restoredBy: historyIdOf(store) });
  const Entry = SystemMetadataEntry.make({ Key: skippedIndexesKey, Value });
  return encodeCommand(systemMetadataCommand, SystemMetadataRequest.make({ Op: "upsert", Entry }));
}

/**
 * Returns false for a snapshot from Consul, which has no history ID, and for one that this log has continued.
 *
 * A rebuilt or recovered cluster shares its origin with the lost one, so only their marks distinguish the two.
 */
function mayHaveLostIndexes({ store, lastIndex }: Cluster, { restored, index }: DecodedBackup): boolean {
  const origin = originOf(historyIdOf(restored));
  if (origin === "") return false;
  return (
    index > lastIndex ||
    origin !== originOf(historyIdOf(store)) ||
    [skippedIndexesKey, recoveryMarkerKey].some(
      (key) => getSystemMetadata(restored, key) !== getSystemMetadata(store, key),
    )
  );
}
