/** Raft command 31 and snapshot records for system metadata, the key-value pairs that servers share. */
import { healthRecordingKeys } from "../domain/well-known-names.ts";
import { completeWork, type SlicedWork } from "../lib/async/sliced-work.ts";
import { applyHealthRecording, recordingMode } from "../state/catalog/health-history.ts";
import { historyLimitsKey } from "../state/kv/history-limits.ts";
import { applyHistoryLimits, eraseListedValues } from "../state/kv/history.ts";
import { namespaceScopes } from "../state/namespaces/table.ts";
import type { Infer } from "../wire/schema/codec.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../wire/structs/operator.ts";
import { commandType, restoreRecord, type Command, type SnapshotPart, tablePart } from "./command.ts";
import { parseHistoryLimits } from "./kv/history-commands.ts";
import { Refusal } from "../state/store/refusal.ts";
import { kvHistoryLog } from "../state/kv/tables.ts";
import { systemMetadata, getSystemMetadata, setSystemMetadata } from "../state/cluster/system-metadata.ts";
import { applyCompactionRequest } from "../state/cluster/log-use.ts";

/** Upserts or deletes one entry. */
export const systemMetadataCommand: Command<Infer<typeof SystemMetadataRequest>, Refusal | undefined> = {
  type: commandType.systemMetadata,
  codec: SystemMetadataRequest,
  // Consul before 1.9 would panic.
  isOptional: true,
  isLong: (_scope, { Entry }) => Entry?.Key === historyLimitsKey,
  *apply(store, index, { Op, Entry, ErasesRule }): SlicedWork<Refusal | undefined> {
    if (Entry === null || Entry.Key === "") return new Refusal("missing key on system metadata");
    const healthMode = recordingMode(store);
    if (Op === "upsert") setSystemMetadata(store, index, Entry);
    else if (Op === "delete") systemMetadata.delete(store, index, Entry.Key);
    else return new Refusal(`invalid system metadata operation type: ${Op}`);
    applyCompactionRequest(store, Entry);
    if (Entry.Key === historyLimitsKey) {
      yield* applyHistoryLimits(store, index, parseHistoryLimits(getSystemMetadata(store, Entry.Key)));
      if (ErasesRule) {
        for (const scope of namespaceScopes(store)) yield* eraseListedValues(scope, ErasesRule.Prefix);
      }
    }
    if (Entry.Key === healthRecordingKeys.permanent || Entry.Key === healthRecordingKeys.erasable) {
      for (const scope of namespaceScopes(store)) applyHealthRecording(scope, healthMode);
    }
    return undefined;
  },
};

/** Also restores the limits of the key history, which one entry holds. */
export const systemMetadataPart: SnapshotPart = {
  ...tablePart(systemMetadata),
  restore: [
    restoreRecord({
      type: commandType.systemMetadata,
      codec: SystemMetadataEntry,
      put: (store, entry) => {
        completeWork(systemMetadata.restore(store, [entry]));
        if (entry.Key === historyLimitsKey) {
          kvHistoryLog.write(store).limits = parseHistoryLimits(entry.Value);
        }
      },
    }),
  ],
};
