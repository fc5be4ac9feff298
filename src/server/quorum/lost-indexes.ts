/** Raises the index in a restore if the snapshot's cluster may have issued fencing tokens beyond this log. */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import * as codes from "../../domain/errors/codes.ts";
import {
  defaultIndexRaise,
  raisedIndexMax,
  type IndexRaise,
  type RestoreOptions,
} from "../../domain/index-raise.ts";
import { historyIdKey, skippedIndexesKey } from "../../domain/well-known-names.ts";
import { commandType } from "../../fsm/command.ts";
import { joinBytesSliced } from "../../lib/bytes/join-bytes.ts";
import { DecodeError } from "../../lib/errors.ts";
import { formatSkippedIndexes } from "../../state/cluster/skipped-indexes.ts";
import { getSystemMetadata } from "../../state/cluster/system-metadata.ts";
import type { Scope } from "../../state/store/scope.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { SystemMetadataEntry } from "../../wire/structs/operator.ts";
import { historyIdOf, originOf } from "../leader/history-id.ts";
import { recoveryMarkerKey } from "./recovery-marker.ts";

/** Bytes that are searched between two chances to yield. */
const stepBytes = 32 * 1024;

interface Cluster {
  readonly store: Scope;
  readonly lastIndex: number;
}

interface Backup {
  readonly state: Uint8Array;
  readonly index: number;
}

/** The state to install, and the index after which the log continues. */
export interface RestorePlan extends Backup {
  readonly raise: IndexRaise | undefined;
}

/** A system metadata entry, and the offsets of its record in a snapshot's state. */
interface MetadataRecord {
  readonly value: string;
  readonly start: number;
  readonly end: number;
}
type Metadata = ReadonlyMap<string, MetadataRecord>;

/** A raise adds the mark of the skipped indexes to the state, so that both take effect at once. Throws `RpcError`. */
export function* planRestore(
  current: () => Cluster,
  backup: Backup,
  options: RestoreOptions,
): SlicedWork<RestorePlan> {
  const metadata = yield* readMetadata(backup.state);
  const cluster = current();
  // The restore reports a corrupt state.
  if (metadata === undefined) return { ...backup, raise: undefined };

  const isLost = options.raisesIndex === true || mayHaveLostIndexes(cluster, backup.index, metadata);
  const amount = options.raiseIndexBy ?? (isLost ? defaultIndexRaise : 0);
  if (amount === 0) return { ...backup, raise: undefined };

  const from = Math.max(cluster.lastIndex, backup.index);
  const to = from + amount;
  if (to > raisedIndexMax) {
    throw new RpcError(`${codes.invalidIndexRaise.text}: ${from} + ${amount} exceeds ${raisedIndexMax}`);
  }

  const { state, index } = backup;
  const Value = formatSkippedIndexes({ after: index, through: to, restoredBy: historyIdOf(cluster.store) });
  const mark = { Key: skippedIndexesKey, Value, CreateIndex: index, ModifyIndex: index };
  const { start = 0, end = 0 } = metadata.get(skippedIndexesKey) ?? {};
  const record = [Uint8Array.of(commandType.systemMetadata), encodeMsgpack(SystemMetadataEntry, mark)];
  return {
    state: yield* joinBytesSliced([state.subarray(0, start), state.subarray(end), ...record]),
    index: to,
    raise: { from, to },
  };
}

/**
 * Returns false for a snapshot from Consul, which has no history ID, and for one that this log has continued.
 *
 * A rebuilt or recovered cluster shares its origin with the lost one, so only their marks distinguish the two.
 */
function mayHaveLostIndexes({ store, lastIndex }: Cluster, backupIndex: number, backup: Metadata): boolean {
  const origin = originOf(backup.get(historyIdKey)?.value ?? "");
  if (origin === "") return false;
  return (
    backupIndex > lastIndex ||
    origin !== originOf(historyIdOf(store)) ||
    [skippedIndexesKey, recoveryMarkerKey].some(
      (key) => backup.get(key)?.value !== getSystemMetadata(store, key),
    )
  );
}

/** Returns `undefined` if the state is corrupt. */
function* readMetadata(state: Uint8Array): SlicedWork<Metadata | undefined> {
  const reader = new MsgpackReader(state);
  const records = new Map<string, MetadataRecord>();
  let stepStart = 0;
  try {
    for (reader.skip(); !reader.atEnd;) {
      const start = reader.position;
      if (start - stepStart >= stepBytes) {
        stepStart = start;
        yield;
      }
      if (reader.byte() !== commandType.systemMetadata) {
        reader.skip();
        continue;
      }
      const { Key, Value } = SystemMetadataEntry.decode(reader);
      records.set(Key, { value: Value, start, end: reader.position });
    }
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
  return records;
}
