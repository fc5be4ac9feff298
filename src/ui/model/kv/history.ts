/** Tells what the key history keeps, and what it has lost. */
import type { KvHistoryRule } from "../../../client/kv/history-rules.ts";
import type { KvDeletedKey } from "../../../client/kv/history.ts";

/** Tests if the history records changes, with or without their values. */
export function listsChanges(recording: string): boolean {
  return recording === "on" || recording === "changes";
}

/** Tests if the rule with the longest matching prefix keeps values. */
export function keepsValues(
  rules: readonly Pick<KvHistoryRule, "Prefix" | "MaxVersions">[],
  key: string,
): boolean {
  const matching = rules.filter(({ Prefix }) => key.startsWith(Prefix));
  const [longest] = matching.toSorted((one, other) => other.Prefix.length - one.Prefix.length);
  return longest !== undefined && longest.MaxVersions > 0;
}

/** Counts the keys that the rows' deletions also removed, and that the history does not list. */
export function unlistedCount(rows: readonly Pick<KvDeletedKey, "Version" | "Missing">[]): number {
  // Each row of a deletion repeats its count.
  const byDeletion = new Map(rows.map(({ Version, Missing }) => [Version, Missing]));
  return [...byDeletion.values()].reduce((sum, count) => sum + count, 0);
}
