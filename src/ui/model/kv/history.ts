/** Tells what the key history keeps, and what it has lost. */
import type { KvHistoryRule } from "../../../client/kv/history-rules.ts";
import type { KvDeletedKey, KvVersion } from "../../../client/kv/history.ts";
import type { KvPair } from "../../../client/kv/kv.ts";

/** Tests if the history records changes, with or without their values. */
export function listsChanges(recording: string): boolean {
  return recording === "on" || recording === "changes";
}

/** Returns the rule with the longest matching prefix. */
export function ruleOf<Rule extends Pick<KvHistoryRule, "Prefix">>(
  rules: readonly Rule[],
  key: string,
): Rule | undefined {
  const matching = rules.filter(({ Prefix }) => key.startsWith(Prefix));
  return matching.toSorted((one, other) => other.Prefix.length - one.Prefix.length)[0];
}

export function keepsValues(
  rules: readonly Pick<KvHistoryRule, "Prefix" | "MaxVersions">[],
  key: string,
): boolean {
  return (ruleOf(rules, key)?.MaxVersions ?? 0) > 0;
}

/** Counts the keys that the rows' deletions also removed, and that the history does not list. */
export function unlistedCount(rows: readonly Pick<KvDeletedKey, "Version" | "Missing">[]): number {
  // Each row of a deletion repeats its count.
  const byDeletion = new Map(rows.map(({ Version, Missing }) => [Version, Missing]));
  return [...byDeletion.values()].reduce((sum, count) => sum + count, 0);
}

export type ListedVersion = Pick<KvVersion, "Version" | "Deleted" | "ValueOmitted">;

/**
 * `kept`: a rule retains the value. `replaced` and `deleted`: the history lists the change without the value.
 * `unlisted`: a purge or a limit has removed the version, or no history is recorded.
 */
export type ValueFate = "current" | "kept" | "replaced" | "deleted" | "unlisted";

/** Tells what became of the value that a key had at `index`. `versions` are newest first. */
export function fateOf(versions: readonly ListedVersion[], index: number): ValueFate {
  // A lock advances the index without a new version.
  const own = versions.find(({ Version }) => Version <= index);
  if (own === undefined || own.Deleted) return "unlisted";
  if (own === versions[0]) return "current";
  if (!own.ValueOmitted) return "kept";
  return versions.some(({ Version, Deleted }) => Deleted && Version > index) ? "deleted" : "replaced";
}

/**
 * Tests if a purge has removed the value that a key had at `index`. `current` is the key's entry. Limits remove
 * versions too, so the namespace's last purge must be later than the value.
 */
export function isPurged(
  { found, purgeIndex }: { readonly found: readonly ListedVersion[]; readonly purgeIndex: number },
  index: number,
  current: Pick<KvPair, "CreateIndex"> | undefined,
): boolean {
  if (purgeIndex <= index || fateOf(found, index) !== "unlisted") return false;
  const wasDeleted = current === undefined || current.CreateIndex > index;
  // A purge of an existing key leaves the version that is current then, so an earlier purge does not explain the gap.
  return wasDeleted || found.some(({ Version }) => Version <= purgeIndex);
}
