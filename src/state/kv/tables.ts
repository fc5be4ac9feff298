/** The table of KV entries, and the history log of their changes. */
import { DirEntry } from "../../wire/kv/structs.ts";
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import { Cell } from "../store/cell.ts";
import { Table } from "../store/table.ts";
import { KvHistoryLog } from "./history-log.ts";
import { ageGroupOf, queueGroupOf, withheldGroupOf } from "../queues/item-state.ts";
import { features } from "../../wire/gossip/features.ts";

/** Fits every safe integer, so that string order equals time order. */
const expiryDigits = 16;

/** Values up to this size are always copied. */
const copiedBytesMax = 1_000;
/** Memory that a larger value may keep alive beyond its own bytes. */
const valueSlackBytes = 1024;

export const expiryOf = ({ ExpiresAt }: Pick<DirEntry, "ExpiresAt">): string =>
  String(ExpiresAt).padStart(expiryDigits, "0");

/**
 * Keys are byte strings. `bySession` holds the locked entries, `byExpiry` those with a TTL, `byQueue` the sequence
 * keys. Among these, `byAge` holds the ready and claimed items, `withheld` the delayed items and dead letters, and
 * `stalled` those that count stalls.
 */
export const kvs = new Table<
  DirEntry,
  "bySession" | "locked" | "byExpiry" | "byQueue" | "byAge" | "withheld" | "stalled"
>({
  name: "kvs",
  level: "scope",
  quota: { Keys: "rows", Bytes: "bytes" },
  key: ({ Key }) => Key,
  groups: {
    bySession: ({ Session }) => (Session === "" ? undefined : Session.toLowerCase()),
    locked: ({ Session }) => (Session === "" ? undefined : ""),
    byExpiry: (entry) => (entry.ExpiresAt === 0 ? undefined : expiryOf(entry)),
    byQueue: queueGroupOf,
    byAge: ageGroupOf,
    withheld: withheldGroupOf,
    stalled: ({ Item }) => (Item === undefined || Item.Stalls === 0 ? undefined : "stalled"),
  },
  isUnindexed: ({ Key, Session, ExpiresAt, Item }) =>
    Session === "" && ExpiresAt === 0 && Item === undefined && parentOfSequenceKey(Key) === undefined,
  counted: "byQueue",
  addedGroups: [
    {
      group: "withheld",
      level: features.queues.level,
      kind: "delayed items or dead letters",
      clause: "a queue has delayed items or dead letters",
      remedy:
        'Wait for the delays, and retry or delete the dead letters. "proconsul queue status" counts them.',
    },
    {
      group: "stalled",
      level: features.queueStalls.level,
      kind: "stalled queue items",
      clause: "a queue has items that have stalled",
      remedy: "Let workers finish these items, and retry or delete the dead letters.",
    },
  ],
  isWatchedByPrefix: true,
  bytesOf: ({ Key, Value }) => Key.length + (Value?.length ?? 0),
  // The change log must not retain a replaced value, which a purge of the history would have to find.
  logged: ({ key, before, after }) => ({
    table: "kvs",
    key,
    before: before === undefined || before.Session === "" ? undefined : { ...before, Value: null },
    after,
  }),
  record: {
    type: 2,
    codec: {
      encode: (writer, entry) => DirEntry.encode(writer, entry),
      decode: (reader) => {
        const entry = DirEntry.decode(reader);
        (entry as { Value: DirEntry["Value"] }).Value = ownedValue(entry.Value);
        return entry;
      },
    },
    indexOf: ({ ModifyIndex }) => ModifyIndex,
  },
});

export const kvHistoryLog = new Cell("kv-journal", "scope", () => new KvHistoryLog());

/**
 * Decoded values alias their message buffer, so a copy keeps a small value from retaining a large buffer. A small
 * standalone array also needs no ArrayBuffer object, which is larger than most values. An empty value becomes
 * `null`, because Consul decodes it as nil.
 */
export function ownedValue(value: Uint8Array | null): Uint8Array | null {
  if (value === null || value.length === 0) return null;
  const isLarge = value.length > copiedBytesMax;
  if (isLarge && value.buffer.byteLength <= 2 * value.length + valueSlackBytes) return value;
  return new Uint8Array(value);
}
