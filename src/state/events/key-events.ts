/** KV topics without values: one level of a folder, and locked keys. */
import { type ReadonlyOrderedMap, afterPrefix } from "../../lib/collections/ordered-map.ts";
import { stepsPerYield, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { DirEntry, KeyState } from "../../wire/kv/structs.ts";
import type { Commit } from "../store/change-log.ts";
import type { TopicEvent, TopicRow } from "./change-topics.ts";
import { folderState, keyState, lockedKeys } from "../kv/find.ts";
import type { Scope } from "../store/scope.ts";
import { kvs } from "../kv/tables.ts";

/** Folder separator. */
const slash = "/";

/** Returns the subfolder of `prefix` that contains the key, or "" for a direct child. */
function folderOf(key: string, prefix: string): string {
  const at = key.indexOf(slash, prefix.length);
  return at < 0 ? "" : key.slice(0, at + 1);
}

/** Lists one level below a prefix, as it is at the call. O(rows returned), regardless of subfolder sizes. */
export function folderRows(scope: Scope, prefix: string): SlicedWork<TopicRow[]> {
  return levelRows(kvs.scan(scope, prefix).clone(), prefix);
}

function* levelRows(keys: ReadonlyOrderedMap<DirEntry>, prefix: string): SlicedWork<TopicRow[]> {
  const rows: TopicRow[] = [];
  for (let cursor: string | undefined = prefix; cursor !== undefined;) {
    const from: string = cursor;
    cursor = undefined;
    keys.scanPrefix(prefix, from, (entry) => {
      const folder = folderOf(entry.Key, prefix);
      rows.push(rowOf(entry, folder));
      if (folder !== "") cursor = afterPrefix(folder);
      else if (rows.length % stepsPerYield === 0) cursor = `${entry.Key}\0`;
      else return true;
      return false;
    });
    if (rows.length % stepsPerYield === 0) yield;
  }
  return rows;
}

function rowOf(entry: DirEntry, folder: string): TopicRow {
  if (folder === "") {
    return { kind: "key-state", key: entry.Key, changedKey: entry.Key, row: keyState(entry) };
  }
  return { kind: "key-state", key: folder, changedKey: entry.Key, row: folderState(folder) };
}

/**
 * Returns the current state of each changed row on one level. A subfolder changes when a key in it is created or
 * deleted.
 */
export function folderEvents(scope: Scope, commits: readonly Commit[], prefix: string): TopicEvent[] {
  const touched = new Map<string, { readonly index: number; readonly changedKey: string }>();
  for (const { index, changes } of commits) {
    for (const { table, key: changedKey, after } of changes) {
      if (table !== "kvs" || !changedKey.startsWith(prefix)) continue;
      const folder = folderOf(changedKey, prefix);
      const isNewOrGone = after === undefined || after.CreateIndex === index;
      if (folder === "" || isNewOrGone) {
        touched.set(folder === "" ? changedKey : folder, { index, changedKey });
      }
    }
  }
  return [...touched].map(([key, { index, changedKey }]) => {
    const entry = kvs.get(scope, key);
    const isFolder = key.length > prefix.length && key.endsWith(slash);
    const row = isFolder ? folderIfAny(scope, key) : entry && keyState(entry);
    return { index, changed: { kind: "key-state", key, changedKey, row } };
  });
}

function folderIfAny(scope: Scope, name: string): KeyState | undefined {
  let row: KeyState | undefined;
  kvs.scan(scope, name).scanPrefix(name, name, () => {
    row = folderState(name);
    return false;
  });
  return row;
}

/** Lists the locked keys. */
export function lockRows(scope: Scope): TopicRow[] {
  return lockedKeys(scope).flatMap((key) => lockRow(scope, key));
}

function lockRow(scope: Scope, key: string): TopicRow | [] {
  const entry = kvs.get(scope, key);
  if (entry === undefined || entry.Session === "") return [];
  return { kind: "key-state", key, changedKey: key, row: keyState(entry) };
}

/** Returns the current state of keys that were locked, written while locked, or released. */
export function lockEvents(scope: Scope, commits: readonly Commit[]): TopicEvent[] {
  const touched = new Map<string, number>();
  for (const { index, changes } of commits) {
    for (const { table, key, before, after } of changes) {
      if (table === "kvs" && (before !== undefined || (after?.Session ?? "") !== "")) touched.set(key, index);
    }
  }
  return [...touched].map(([key, index]) => {
    const [changed = { kind: "key-state", key, changedKey: key, row: undefined }] = [
      lockRow(scope, key),
    ].flat();
    return { index, changed };
  });
}
