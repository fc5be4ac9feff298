import { must } from "../../lib/assert.ts";
import { forksOf, LogChains, type LogChecksum } from "../../domain/checksums/log-checksums.ts";
import { logIndex, term } from "../../domain/log-index.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import { entryType, type Configuration, type Entry, type LogEnd, type Server } from "../core/entry.ts";
import { defaultRules, type Rules } from "../core/rules.ts";
import { configurationCodec } from "./configuration-codec.ts";
import type { LogStore } from "./log-store.ts";
import type { SnapshotMeta, SnapshotStore } from "./snapshot-store.ts";

const readBytesMax = 1_048_576;

export const logStart: LogEnd = { index: logIndex(0), term: term(0) };

export interface Stores {
  readonly store: LogStore;
  readonly snapshots: SnapshotStore;
  /** Overrides the safety rules, for the simulator. */
  readonly rules?: Rules;
}

/** The position and membership that a stopped server would start with. */
export interface StoredLog {
  readonly clusterId: string | undefined;
  readonly term: number;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly snapshotIndex: number;
  readonly servers: readonly Server[];
}

/** The snapshot to start from, and the newer ones that a crash has left before their removal (R25). */
export interface SnapshotChoice {
  readonly snapshot: SnapshotMeta | undefined;
  readonly abandoned: readonly SnapshotMeta[];
}

/** Chooses the newest intact snapshot. Rejects with `StorageError` "corrupt" if the log does not reach back to it. */
export async function chooseSnapshot(stores: Stores): Promise<SnapshotChoice> {
  const { store, snapshots, rules = defaultRules } = stores;
  const skipped: StorageError[] = [];
  const abandoned: SnapshotMeta[] = [];
  const snapshot = await snapshots.newest(
    (damage) => skipped.push(damage),
    (meta) => {
      if (!rules.isAbandoned(meta, store)) return true;
      abandoned.push(meta);
      return false;
    },
  );

  const index = snapshot?.index ?? 0;
  if (store.firstIndex <= index + 1) return { snapshot, abandoned };

  throw new StorageError(
    "corrupt",
    `${skipped[0]?.message ?? "a snapshot in raft/snapshots is missing"}: ` +
      `the log begins at ${store.firstIndex}, but the newest intact snapshot ends at ${index}`,
  );
}

/** Tests whether a start would use an installed snapshot. It may need the older one until the log is reset. */
export function mayRemoveBefore(end: LogEnd, store: LogStore): boolean {
  return !defaultRules.isAbandoned(end, store);
}

/** Reads all that a start would. Rejects with `StorageError` "corrupt". */
export async function storedLogOf(stores: Stores): Promise<StoredLog> {
  const { store } = stores;
  const { snapshot } = await chooseSnapshot(stores);
  const snapshotIndex = snapshot?.index ?? 0;
  const hasTail = continuesSnapshot(store, snapshot);
  const configuration = await lastConfiguration(stores);
  return {
    clusterId: store.hardState.clusterId,
    term: Math.max(store.hardState.term, snapshot?.term ?? 0),
    lastIndex: hasTail ? store.lastIndex : snapshotIndex,
    lastTerm: hasTail
      ? must(store.termAt(store.lastIndex), "the last entry is present")
      : (snapshot?.term ?? 0),
    snapshotIndex,
    servers: configuration?.servers ?? [],
  };
}

/**
 * Returns a stopped server's latest configuration, from its log or else its latest snapshot; `undefined` if it has
 * none. Throws `DecodeError` if the entry is malformed.
 */
export async function lastConfiguration(stores: Stores): Promise<Configuration | undefined> {
  const { snapshot } = await chooseSnapshot(stores);
  let last = snapshot?.configuration;
  for (const entry of entriesAfter(stores.store, snapshot)) {
    if (entry.type === entryType.configuration) last = configurationCodec.decode(entry.data);
  }
  return last;
}

/**
 * Reports whether the log has entries after the snapshot. A crash during InstallSnapshot can leave a log that conflicts
 * with the snapshot, and its entries do not count.
 */
export function continuesSnapshot(
  store: LogStore,
  snapshot: Pick<Entry, "index" | "term"> | undefined,
): boolean {
  if (store.lastIndex <= (snapshot?.index ?? 0)) return false;
  return snapshot === undefined || (store.termAt(snapshot.index) ?? snapshot.term) === snapshot.term;
}

/** Yields the entries that continue the snapshot. Throws `StorageError` "corrupt". */
export function* entriesAfter(store: LogStore, snapshot: LogEnd | undefined): Generator<Entry> {
  if (!continuesSnapshot(store, snapshot)) return;
  for (let from = Math.max(store.firstIndex, (snapshot?.index ?? 0) + 1); from <= store.lastIndex;) {
    const entries = store.entries(logIndex(from), store.lastIndex, readBytesMax);
    from = must(entries.at(-1), "an entry that is present is read").index + 1;
    yield* entries;
  }
}

/**
 * Returns the entries that have changed the stored state from an index on, or `undefined` if a snapshot hides some.
 * They throw `StorageError` "corrupt".
 */
export async function storedEntriesFrom(stores: Stores, from: number): Promise<Iterable<Entry> | undefined> {
  const { store } = stores;
  const { snapshot: stored } = await chooseSnapshot(stores);
  const snapshot = stored ?? logStart;
  const raise = forksOf(stored?.checksums ?? []).find((one) => one.from <= from && from <= one.through);
  const index = logIndex(raise?.through ?? from - 1);

  const hasTrailingLog = store.firstIndex <= index + 1 && store.termAt(snapshot.index) === snapshot.term;
  if (index < snapshot.index && !hasTrailingLog) return undefined;
  return entriesAfter(store, { index, term: store.termAt(index) ?? snapshot.term });
}

/** Returns the checksums of the stored log, through an index or its snapshot. Rejects with `StorageError` "corrupt". */
export async function storedChecksums(stores: Stores, through: number): Promise<readonly LogChecksum[]> {
  const { snapshot } = await chooseSnapshot(stores);
  const chains = new LogChains(snapshot ?? logStart);
  for (const entry of entriesAfter(stores.store, snapshot)) {
    if (entry.index > through) break;
    chains.add(entry);
  }
  return chains.all();
}
