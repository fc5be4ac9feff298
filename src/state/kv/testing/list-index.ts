/** Returns a listing's query index, falling back to the table index. */
import type { Scope } from "../../store/scope.ts";
import { kvMaxIndex, type KvListing } from "../kv.ts";
import { deletionFloor } from "../tombstones.ts";

export function kvListIndex(scope: Scope, { index }: Pick<KvListing, "index">): number {
  return index === undefined ? kvMaxIndex(scope) : Math.max(index, scope.maxIndex(deletionFloor));
}
