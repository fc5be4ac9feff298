/** Helpers for scanning and searching keys. */
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import type { DirEntry, KeyState } from "../../wire/kv/structs.ts";
import type { Scope } from "../store/scope.ts";
import { kvs } from "./tables.ts";

/** Returns the locked keys in order. */
export function lockedKeys(scope: Scope): readonly string[] {
  return Array.from(kvs.scanIndex(scope, "bySession").values(), ({ Key }) => Key).sort();
}

/**
 * Visits entries under `prefix` from `cursor` on, until `visit` returns false. `keys` limits this to those locked keys.
 */
export function scanKeys(
  scope: Scope,
  {
    prefix,
    cursor,
    keys,
  }: { readonly prefix: string; readonly cursor: string; readonly keys: readonly string[] | undefined },
  visit: (entry: DirEntry) => boolean,
): void {
  const rows = kvs.scan(scope, prefix);
  if (keys === undefined) return rows.scanPrefix(prefix, cursor, visit);
  for (const key of keys) {
    const entry = key >= cursor && key.startsWith(prefix) ? rows.get(key) : undefined;
    // The lock may have been released since the keys were listed.
    if (entry !== undefined && entry.Session !== "" && !visit(entry)) return;
  }
}

/** Returns an entry's metadata without its value. */
export function keyState(entry: DirEntry): KeyState {
  const { Key, Value, Flags, LockIndex, Session, CreateIndex, ModifyIndex, ExpiresAt } = entry;
  const Size = Value?.length ?? 0;
  return { Key, IsFolder: false, Size, Flags, LockIndex, Session, CreateIndex, ModifyIndex, ExpiresAt };
}

/** Returns the row that represents a folder. */
export function folderState(name: string): KeyState {
  const nothing = {
    Size: 0,
    Flags: 0n,
    LockIndex: 0,
    Session: "",
    CreateIndex: 0,
    ModifyIndex: 0,
    ExpiresAt: 0,
  };
  return { Key: name as ByteString, IsFolder: true, ...nothing };
}
