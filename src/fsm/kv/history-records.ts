/**
 * Snapshot records of the key and health histories, the activity logs, lock delays, receipts and sequence marks.
 *
 * Consul refuses a snapshot with an unknown record type. The histories therefore travel as unknown fields of record 29,
 * the state of chunked commands, which Consul accepts any number of times.
 */
import { receipts, restoreReceipt } from "../../state/txn/receipts.ts";
import { Receipt, SequenceMark } from "../../wire/txn/structs.ts";
import type { Infer } from "../../wire/schema/codec.ts";
import { list, ptr } from "../../wire/schema/collections.ts";
import { field, struct } from "../../wire/schema/struct.ts";
import { ErasableHealthRecord, HealthHistoryRecord } from "../../wire/structs/health-history.ts";
import { KeyHistoryRecord, type KeyChange } from "../../wire/kv/history.ts";
import {
  commandType,
  restoreRecord,
  snapshotRecord,
  type SnapshotPart,
  type SnapshotRecord,
} from "../command.ts";
import { ownedValue, kvHistoryLog } from "../../state/kv/tables.ts";
import type { Scope } from "../../state/store/scope.ts";
import { healthHistoryLog, recordingMode } from "../../state/catalog/health-history.ts";
import { activityLog } from "../../state/activity/log.ts";
import { AclChangeRecord, ActivityRecord } from "../../wire/structs/activity/records.ts";
import { recordLockDelay, recordedLockDelays } from "../../state/locks/lock-delays.ts";
import { LockDelayRecord } from "../../wire/sessions/structs.ts";
import { sequenceMarks } from "../../state/kv/sequence-marks.ts";
import { aclLogs, aclObjectChanges, bytesOfAclChange, tokenChanges } from "../../state/activity/acl-log.ts";

/** Snapshot record 29. Consul reads its own `ChunkMap` from it and ignores these fields. */
const ChunkingRecord = struct("ChunkingRecord", {
  KeyJournal: ptr(KeyHistoryRecord),
  HealthJournal: field(ptr(HealthHistoryRecord), { omitEmptyWire: true }),
  /** Replaces `HealthJournal` in the mode `erasable`, in which older releases must restore no history. */
  ErasableHealth: field(ptr(ErasableHealthRecord), { omitEmptyWire: true }),
  LockDelays: field(list(LockDelayRecord), { omitEmptyWire: true }),
  Receipts: field(list(Receipt), { omitEmptyWire: true }),
  Sequences: field(list(SequenceMark), { omitEmptyWire: true }),
  Activity: field(ptr(ActivityRecord), { omitEmptyWire: true }),
  AclActivity: field(ptr(AclChangeRecord), { omitEmptyWire: true }),
});
type ChunkingRecord = Infer<typeof ChunkingRecord>;

/** A record ends after this many entries, or once their values reach `recordBytesMax`. */
const recordEntriesMax = 512;
const recordBytesMax = 64 * 1024;

/** Splits entries into the runs of one record each. The last run may be empty. */
function* runsOf<T>(entries: readonly T[], bytesOf: (entry: T) => number): Iterable<readonly T[]> {
  let run: T[] = [];
  let bytes = 0;
  for (const entry of entries) {
    run.push(entry);
    bytes += bytesOf(entry);
    if (run.length < recordEntriesMax && bytes < recordBytesMax) continue;
    yield run;
    run = [];
    bytes = 0;
  }
  yield run;
}

function recordOf(table: string, fields: Partial<ChunkingRecord>): SnapshotRecord {
  const kind = { table, type: commandType.chunkingState, codec: ChunkingRecord, isOptional: true } as const;
  return snapshotRecord(kind, ChunkingRecord.make(fields));
}

function* keyRecords(view: Scope): Iterable<SnapshotRecord> {
  const history = kvHistoryLog.read(view);
  if (history.timeMs === 0) return;
  const changes = history.toArray();
  const { timeMs: Time, compactAtBytes: CompactAtBytes, listedBaseBytes: ListedBaseBytes } = history;
  for (const run of runsOf(changes, ({ Before }) => Before?.Value?.length ?? 0)) {
    const Changes = run.filter(({ IsListed }) => !IsListed);
    const Listed = run.filter(({ IsListed }) => IsListed);
    const ListedAt = run.flatMap(({ IsListed }, at) => (IsListed ? at : []));
    yield recordOf("key-history", {
      KeyJournal: { Time, CompactAtBytes, Changes, Listed, ListedAt, ListedBaseBytes },
    });
  }
}

/** Returns the changes of a record in log order. */
function changesOf({ Changes, Listed, ListedAt }: Infer<typeof KeyHistoryRecord>): readonly KeyChange[] {
  const run = [...(Changes ?? [])];
  for (const [at, change] of (Listed ?? []).entries()) run.splice(ListedAt?.[at] ?? run.length, 0, change);
  return run;
}

function* healthRecords(view: Scope): Iterable<SnapshotRecord> {
  const history = healthHistoryLog.read(view);
  if (history.bytes === 0 && history.erasedIndex === 0) return;
  const { compactAtBytes: CompactAtBytes, erasedIndex: ErasedIndex } = history;
  const isErasable = recordingMode(view) === "erasable";
  for (const run of runsOf(history.toArray(), (entry) => history.withOutput(entry).Output.length)) {
    const Transitions = run.map((entry) => ({
      ...history.withOutput(entry),
      IsErasable: history.hasErasableOutput(entry),
    }));
    yield recordOf(
      "health-history",
      isErasable
        ? { ErasableHealth: { CompactAtBytes, ErasedIndex, Transitions } }
        : { HealthJournal: { CompactAtBytes, Transitions } },
    );
  }
}

function restoreHealth(scope: Scope, { HealthJournal, ErasableHealth }: ChunkingRecord): void {
  if (HealthJournal !== null) {
    const history = healthHistoryLog.write(scope);
    history.compactAtBytes = HealthJournal.CompactAtBytes;
    for (const transition of HealthJournal.Transitions ?? []) history.restore(transition);
  }

  if (ErasableHealth !== null) {
    const history = healthHistoryLog.write(scope);
    history.compactAtBytes = ErasableHealth.CompactAtBytes;
    history.erasedIndex = ErasableHealth.ErasedIndex;
    for (const { IsErasable, ...transition } of ErasableHealth.Transitions ?? []) {
      history.restore(IsErasable ? history.splitOutput(transition) : transition);
    }
  }
}

function* activityRecords(view: Scope): Iterable<SnapshotRecord> {
  const log = activityLog.read(view);
  if (log.bytes === 0) return;
  const entries = log.toArray();
  for (const Entries of runsOf(entries, ({ Name }) => Name.length)) {
    yield recordOf("activity", { Activity: { CompactAtBytes: log.compactAtBytes, Entries } });
  }
}

function* aclActivityRecords(view: Scope): Iterable<SnapshotRecord> {
  for (const cell of aclLogs) {
    const log = cell.read(view);
    const head = { IsOfTokens: cell === tokenChanges, CompactAtBytes: log.compactAtBytes };
    for (const Entries of runsOf(log.toArray(), bytesOfAclChange)) {
      if (Entries.length > 0) yield recordOf("acl-activity", { AclActivity: { ...head, Entries } });
    }
  }
}

function* lockDelayRecords(view: Scope): Iterable<SnapshotRecord> {
  for (const LockDelays of runsOf(recordedLockDelays(view), ({ Key }) => Key.length)) {
    if (LockDelays.length > 0) yield recordOf("lock-delays", { LockDelays });
  }
}

function* receiptRecords(view: Scope): Iterable<SnapshotRecord> {
  for (const Receipts of runsOf(receipts.all(view), (row) => receipts.spec.bytesOf?.(row) ?? 0)) {
    if (Receipts.length > 0) yield recordOf("receipts", { Receipts });
  }
}

function* sequenceRecords(view: Scope): Iterable<SnapshotRecord> {
  for (const Sequences of runsOf(sequenceMarks.all(view), ({ Prefix }) => Prefix.length)) {
    if (Sequences.length > 0) yield recordOf("sequence-marks", { Sequences });
  }
}

function restore(scope: Scope, record: ChunkingRecord): void {
  const { KeyJournal, LockDelays, Receipts, Sequences, Activity, AclActivity } = record;
  if (KeyJournal !== null) {
    const history = kvHistoryLog.write(scope);
    history.timeMs = KeyJournal.Time;
    history.compactAtBytes = KeyJournal.CompactAtBytes;
    history.listedBaseBytes = KeyJournal.ListedBaseBytes;
    for (const { Key, Index, Stamp, Before, IsTransient, IsListed, IsBare } of changesOf(KeyJournal)) {
      const owned = Before && { ...Before, Key, Value: ownedValue(Before.Value) };
      history.restore({ Key, Index, Stamp, Before: owned, IsTransient, IsListed, IsBare });
    }
  }

  restoreHealth(scope, record);
  for (const delay of LockDelays ?? []) recordLockDelay(scope, delay);
  for (const receipt of Receipts ?? []) restoreReceipt(scope, receipt);
  for (const mark of Sequences ?? []) sequenceMarks.put(scope, 0, mark);

  if (Activity !== null) {
    const log = activityLog.write(scope);
    log.compactAtBytes = Activity.CompactAtBytes;
    for (const entry of Activity.Entries ?? []) log.restore(entry);
  }

  if (AclActivity !== null) {
    const log = (AclActivity.IsOfTokens ? tokenChanges : aclObjectChanges).write(scope);
    log.compactAtBytes = AclActivity.CompactAtBytes;
    for (const entry of AclActivity.Entries ?? []) log.restore(entry);
  }
}

export const historyPart: SnapshotPart = {
  *records(view) {
    yield* keyRecords(view);
    yield* healthRecords(view);
    yield* activityRecords(view);
    yield* aclActivityRecords(view);
    yield* lockDelayRecords(view);
    yield* receiptRecords(view);
    yield* sequenceRecords(view);
  },
  restore: [restoreRecord({ type: commandType.chunkingState, codec: ChunkingRecord, put: restore })],
};
