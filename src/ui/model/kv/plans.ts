/** Plans bulk KV operations without executing them. */
import type { KvChange } from "../../../client/kv/changes.ts";
import type { KvEntry } from "../../../client/kv/import.ts";
import type { KvPair } from "../../../client/kv/kv.ts";
import { sameBytes } from "../bytes.ts";
import { isFolder, nameOf, parentOf } from "./paths.ts";
import { parentOfSequenceKey } from "../../../domain/sequence-keys.ts";

/** A key and the selected path that contains it. */
export interface Chosen {
  readonly chosen: string;
  readonly key: string;
  /** True if this is the only selected path, which allows renaming. */
  readonly isAlone: boolean;
}

/** Returns a key's destination. `typed` is a folder, or the new name of a single selected item. */
export function cursorOf(typed: string, { chosen, key, isAlone }: Chosen): string {
  const inside = key.slice(chosen.length);
  if (isAlone && !isFolder(chosen) && !isFolder(typed)) return typed;
  const folder = isFolder(typed) ? typed : `${typed}/`;
  return isAlone && isFolder(chosen) ? folder + inside : folder + nameOf(chosen) + inside;
}

/** Removes paths that are inside another selected folder, and sorts the rest. */
export function outermost(paths: Iterable<string>): readonly string[] {
  const chosen = [...paths].toSorted();
  const folders = new Set(chosen.filter(isFolder));
  const isInside = (path: string): boolean => {
    for (let above = path; above !== "";) {
      above = parentOf(above);
      if (folders.has(above)) return true;
    }
    return false;
  };
  return chosen.filter((path) => !isInside(path));
}

/** Change whose expiry time becomes a TTL only when it is written. */
export type PlannedChange = KvChange & Pick<KvEntry, "expiresAtMs">;

/** Changes of one key, such as the put and the delete of a move. */
export type PlannedStep = readonly [PlannedChange, ...PlannedChange[]];

function planCopy(pair: KvPair, key: string, expects: number): PlannedChange {
  return {
    kind: "put",
    key,
    value: pair.Value,
    flags: pair.Flags,
    expects,
    expiresAtMs: pair.ExpiresAt,
    // Under another kind of name, the key leaves its queue.
    item: (parentOfSequenceKey(key) === undefined ? undefined : pair.Item) ?? undefined,
    isCounter: pair.IsCounter,
  };
}

/** Plans check-and-set deletes, which skip keys modified since they were read. */
export function planDelete(pairs: readonly KvPair[]): readonly PlannedStep[] {
  return pairs.map(({ Key, ModifyIndex }) => [{ kind: "delete", key: Key, expects: ModifyIndex }]);
}

/** Plans to restore deleted keys unless they have been created again. */
export function planRestore(pairs: readonly KvPair[]): readonly PlannedStep[] {
  return pairs.map((pair) => [planCopy(pair, pair.Key, 0)]);
}

/** A key and its destination. */
export interface Transfer {
  readonly pair: KvPair;
  readonly to: string;
}

export interface TransferOptions {
  readonly isMove: boolean;
  /** Existing keys at the destinations. */
  readonly present: ReadonlyMap<string, KvPair>;
  /** True to overwrite existing keys; otherwise their sources are skipped. */
  readonly replaces: boolean;
}

/**
 * Plans a copy or move. A destination that is also a source is transferred first. A move then requires it to be absent,
 * so that it never overwrites a key that failed to move.
 */
export function planTransfer(
  transfers: readonly Transfer[],
  { isMove, present, replaces }: TransferOptions,
): readonly PlannedStep[] {
  const pending = new Map(transfers.map((transfer) => [transfer.pair.Key, transfer]));
  const vacated = new Set<string>();
  const steps: PlannedStep[] = [];

  const plan = (key: string): void => {
    const transfer = pending.get(key);
    if (transfer === undefined || transfer.to === key) return;
    const { pair, to } = transfer;
    pending.delete(key);
    plan(to);

    const existing = vacated.has(to) ? undefined : present.get(to);
    if (existing !== undefined && !replaces) return;

    const copy = planCopy(pair, to, existing?.ModifyIndex ?? 0);
    steps.push(isMove ? [copy, { kind: "delete", key, expects: pair.ModifyIndex }] : [copy]);
    if (isMove) vacated.add(key);
  };

  for (const { pair } of transfers) plan(pair.Key);
  return steps;
}

/** An imported entry and the existing key that it would replace. */
export interface ImportRow {
  readonly entry: KvEntry;
  readonly kind: "new" | "changed" | "equal" | "expired";
  readonly present: KvPair | undefined;
}

/**
 * Compares entries with the existing keys. For duplicate keys, the last entry wins. An entry with the state of a
 * queue item or the mark of a counter is always written, since `present` shows neither.
 */
export function compareEntries(
  entries: readonly KvEntry[],
  present: ReadonlyMap<string, KvPair>,
): readonly ImportRow[] {
  const last = new Map(entries.map((entry) => [entry.key, entry]));
  return [...last.values()].map((entry) => {
    const there = present.get(entry.key);
    const isEqual =
      entry.item === undefined &&
      entry.isCounter !== true &&
      there !== undefined &&
      there.Flags === entry.flags &&
      isSameExpiry(there.ExpiresAt, entry.expiresAtMs) &&
      sameBytes(there.Value, entry.value);
    return { entry, present: there, kind: there === undefined ? "new" : isEqual ? "equal" : "changed" };
  });
}

/** An expiry time is written as a TTL, so an import does not reproduce it exactly. */
const expiryToleranceMs = 2_000;

function isSameExpiry(one: number | undefined, other: number | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  return Math.abs(one - other) <= expiryToleranceMs;
}

/** Plans check-and-set writes of the new and changed entries. */
export function planImport(rows: readonly ImportRow[]): readonly PlannedStep[] {
  return rows
    .filter(({ kind }) => kind === "new" || kind === "changed")
    .map(({ entry, present }) => [{ kind: "put", ...entry, expects: present?.ModifyIndex ?? 0 }]);
}
