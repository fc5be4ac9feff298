/** Helpers for scanning and searching keys. */
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import type { DirEntry, KeyState } from "../../wire/kv/structs.ts";
import type { Scope } from "../store/scope.ts";
import { keySeparator } from "../store/table.ts";
import { kvs } from "./tables.ts";

/** Returns the locked keys under a prefix, in order. */
export function lockedKeys(scope: Scope, prefix = ""): readonly ByteString[] {
  const rows = kvs.scanIndex(scope, "locked").valuesWithPrefix(keySeparator + prefix);
  return rows.map(({ Key }) => Key);
}

/** Visits the entries under `prefix` from `cursor` on, or only the locked ones, until `visit` returns false. */
export function scanKeys(
  scope: Scope,
  {
    prefix,
    cursor,
    isLocked,
  }: { readonly prefix: string; readonly cursor: string; readonly isLocked: boolean },
  visit: (entry: DirEntry) => boolean,
): void {
  const rows = kvs.scan(scope, prefix);
  if (isLocked) {
    kvs.scanIndex(scope, "locked").scanPrefix(keySeparator + prefix, keySeparator + cursor, visit);
  } else rows.scanPrefix(prefix, cursor, visit);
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
