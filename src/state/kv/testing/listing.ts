import { completeWork } from "../../../lib/async/sliced-work.ts";
import type { DirEntry } from "../../../wire/kv/structs.ts";
import type { Scope } from "../../store/scope.ts";
import { kvMaxIndex } from "../kv.ts";
import { deletionFloor } from "../tombstones.ts";
import { kvWalk } from "../walk.ts";

/** Runs `kvWalk` to its end, and returns the entries with their query index. Watches only what the walk watches. */
export function listingOf(
  scope: Scope,
  prefix: string,
): { readonly index: number; readonly entries: readonly DirEntry[] } {
  const entries: DirEntry[] = [];
  const index = completeWork(kvWalk(scope, prefix, (entry) => void entries.push(entry)));
  const tables = scope.unwatched("tests check the watches of the walk");
  return { index: Math.max(index ?? kvMaxIndex(tables), tables.maxIndex(deletionFloor)), entries };
}
