/** Walks a KV prefix in batches, so that a million entries do not block the event loop. */
import type { DirEntry } from "../../wire/kv/structs.ts";
import { deletionIndex } from "./tombstones.ts";
import type { Scope } from "../store/scope.ts";
import { kvs } from "./tables.ts";

/** Well under a millisecond of work, also if each key needs an ACL check. */
const batchRows = 1024;

/** Visits an entry. May return a key to skip ahead to. */
export type Visit = (entry: DirEntry) => string | undefined;

/**
 * Visits a point-in-time view of the entries under `prefix` in order, yielding after each batch. Returns the index of
 * the last change under the prefix, or `undefined` if the table index applies.
 */
export function* kvWalk(
  scope: Scope,
  prefix: string,
  visit: Visit,
): Generator<undefined, number | undefined, undefined> {
  let rows = kvs.scan(scope, prefix);
  let index = deletionIndex(scope, prefix);
  let isComplete = true;
  let seen = 0;

  for (let cursor: string | undefined = prefix; cursor !== undefined;) {
    let next: string | undefined;
    rows.scanPrefix(prefix, cursor, (entry) => {
      if (entry.ModifyIndex > index) index = entry.ModifyIndex;
      seen += 1;
      next = visit(entry);
      if (next === undefined && seen >= batchRows) next = `${entry.Key}\0`;
      return next === undefined;
    });
    cursor = next;
    if (cursor === undefined || seen < batchRows) continue;

    // Copy-on-write clone: isolates the walk from writes during the pause.
    if (isComplete) rows = rows.clone();
    isComplete = false;
    seen = 0;
    yield;
  }

  return prefix === "" || index === 0 ? undefined : index;
}
