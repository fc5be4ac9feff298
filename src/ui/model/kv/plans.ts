/** Plans bulk KV operations without executing them. */
import type { KvPair, WithheldItem } from "../../../client/kv/kv.ts";
import type { KvStep } from "../../../client/kv/changes.ts";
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

/** Returns a key's remaining TTL; `undefined` if it does not expire. */
function ttlOf({ ExpiresAt }: KvPair, nowMs: number): number | undefined {
  return ExpiresAt === undefined ? undefined : Math.max(1, ExpiresAt - nowMs);
}

/** Plans check-and-set deletes, which skip keys modified since they were read. */
export function planDelete(pairs: readonly KvPair[]): readonly KvStep[] {
  return pairs.map(({ Key, ModifyIndex }) => [{ kind: "delete", key: Key, expects: ModifyIndex }]);
}

/** Plans to restore deleted keys unless they have been created again. */
export function planRestore(pairs: readonly KvPair[], nowMs: number): readonly KvStep[] {
  return pairs.map((pair) => [
    {
      kind: "put",
      key: pair.Key,
      value: pair.Value,
      flags: pair.Flags,
      expects: 0,
      ttlMs: ttlOf(pair, nowMs),
      item: pair.Item ?? undefined,
      isCounter: pair.IsCounter,
    },
  ]);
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
  readonly nowMs: number;
}

/** Plans a copy or move. A move writes the new key and deletes the old one atomically. */
export function planTransfer(
  transfers: readonly Transfer[],
  { isMove, present, replaces, nowMs }: TransferOptions,
): readonly KvStep[] {
  return transfers
    .filter(({ pair, to }) => pair.Key !== to && (replaces || !present.has(to)))
    .map(({ pair, to }): KvStep => {
      const { Key, Value, Flags, ModifyIndex } = pair;
      const expects = present.get(to)?.ModifyIndex ?? 0;
      const ttlMs = ttlOf(pair, nowMs);
      // Under another kind of name, the key leaves its queue.
      const item = (parentOfSequenceKey(to) === undefined ? undefined : pair.Item) ?? undefined;

      const copy = {
        kind: "put",
        key: to,
        value: Value,
        flags: Flags,
        expects,
        ttlMs,
        item,
        isCounter: pair.IsCounter,
      } as const;
      return isMove ? [copy, { kind: "delete", key: Key, expects: ModifyIndex }] : [copy];
    });
}

/** A key in an import or export file. */
export interface Entry {
  readonly key: string;
  readonly value: Uint8Array;
  readonly flags: bigint;
  readonly item?: WithheldItem | undefined;
  readonly isCounter?: boolean | undefined;
}

/** An imported entry and the existing key that it would replace. */
export interface ImportRow {
  readonly entry: Entry;
  readonly kind: "new" | "changed" | "equal";
  readonly present: KvPair | undefined;
}

/**
 * Compares entries with the existing keys. For duplicate keys, the last entry wins. An entry with the state of a
 * queue item or the mark of a counter is always written, since `present` shows neither.
 */
export function compareEntries(
  entries: readonly Entry[],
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
      sameBytes(there.Value, entry.value);
    return { entry, present: there, kind: there === undefined ? "new" : isEqual ? "equal" : "changed" };
  });
}

/** Plans check-and-set writes of the new and changed entries. */
export function planImport(rows: readonly ImportRow[]): readonly KvStep[] {
  return rows
    .filter(({ kind }) => kind !== "equal")
    .map(({ entry, present }) => [{ kind: "put", ...entry, expects: present?.ModifyIndex ?? 0 }]);
}
