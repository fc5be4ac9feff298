/**
 * Finds the keys of a deletion that the key history does not list, so that a revert can report them.
 *
 * The deletion log counts them exactly. It begins at the last snapshot that the server loaded. For an earlier deletion,
 * only the history tells: limits drop the oldest changes first, so an older change of the same budget proves that none
 * was dropped.
 */
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { DeletedKey, KeyChange } from "../../wire/kv/history.ts";
import type { Scope } from "../store/scope.ts";
import { listsChanges } from "./history-limits.ts";
import { budgetOf, isExpired, listedVersionsMax, type KvHistoryLog } from "./history-log.ts";
import { readKeyHistory } from "./history.ts";
import { kvDeletionLog, type Deletion } from "./revision-logs.ts";

export type DeletionGap = Pick<DeletedKey, "Missing" | "MayBeIncomplete">;

/** Sees the state at its construction. */
export class DeletionGaps {
  readonly #prefix: string;
  readonly #history: KvHistoryLog;
  readonly #deletions: ReturnType<typeof kvDeletionLog.read>;

  constructor(scope: Scope, prefix: string) {
    this.#prefix = prefix;
    this.#history = readKeyHistory(scope).clone();
    this.#deletions = kvDeletionLog.read(scope.unwatched("a deletion changes the keys too")).clone();
  }

  /** Returns the gap of each of the deletions. `isUnlisted` tests a key that one of them removed. */
  *find(
    indexes: ReadonlySet<number>,
    isUnlisted: (key: string) => boolean,
  ): SlicedWork<(index: number) => DeletionGap> {
    const { resumedIndex, droppedThrough } = this.#deletions;
    const uncounted = new Set(
      [...indexes].filter((index) => index < resumedIndex || index <= droppedThrough),
    );
    const uncertain = uncounted.size === 0 ? uncounted : yield* this.#uncertainOf(uncounted);

    const missing = new Map<number, Set<string>>();
    const first = Math.min(...indexes);
    yield* forEachSliced(
      this.#deletions.tail(({ Index }) => Index >= first),
      ({ Key, CreateIndex, Index }: Deletion) => {
        if (!indexes.has(Index) || uncounted.has(Index) || CreateIndex === Index || !isUnlisted(Key)) return;
        getOrCreate(missing, Index, () => new Set<string>()).add(Key);
      },
    );
    return (index) => ({ Missing: missing.get(index)?.size ?? 0, MayBeIncomplete: uncertain.has(index) });
  }

  /** Returns the deletions that the history cannot prove to be whole. */
  *#uncertainOf(indexes: ReadonlySet<number>): SlicedWork<ReadonlySet<number>> {
    const { limits, timeMs } = this.#history;
    const rules = limits.rulesUnder(this.#prefix);
    if (rules.some((rule) => listedVersionsMax(rule) === 0)) return indexes;

    const uncertain = new Set<number>();
    const firstIndexes = new Map<string, number>();
    const hasOlder = (name: string, index: number): boolean => (firstIndexes.get(name) ?? index) < index;
    const isListing = rules.some(listsChanges);
    yield* forEachSliced(yield* this.#history.retained(this.#history.toArray()), (change) => {
      const { Key, Index } = change;
      const names = this.#budgetsOf(change);
      // The limit of the kept values drops all older changes, so each change counts for it.
      for (const name of ["kept", ...names]) if (!firstIndexes.has(name)) firstIndexes.set(name, Index);
      if (!indexes.has(Index) || !Key.startsWith(this.#prefix)) return;

      const isWhole =
        names.every((name) => hasOlder(name, Index)) && (!isListing || hasOlder("listed", Index));
      if (!isWhole || rules.some((rule) => isExpired(change, rule, timeMs))) uncertain.add(Index);
    });
    return uncertain;
  }

  /** Names the byte limits that apply to a change. */
  #budgetsOf(change: KeyChange): readonly string[] {
    const budget = budgetOf(change);
    const { MaxBytes, Prefix } = this.#history.limits.ruleOf(change.Key);
    return MaxBytes === 0 ? [budget] : [budget, `${budget} ${Prefix}`];
  }
}
