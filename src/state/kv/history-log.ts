/**
 * Storage of the key history: one list of all changes in log order.
 *
 * A write only appends a reference to the entry that it replaces. There is no index by key, whose upkeep would cost as
 * much as the write. The limits are applied by `retained`: on each read, and by a compaction whenever the list has
 * doubled. See docs/internals/state-machine.md.
 */
import { changeOverheadBytes, listedChangesMax, transientShare } from "../../domain/kv-history-defaults.ts";
import { completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { KeyChange, KeyHistoryRule } from "../../wire/kv/history.ts";
import type { ChangeStamp } from "../../wire/kv/structs.ts";
import { compactAtBytesMin, entriesPerYield, forEachEntry, HistoryLog } from "../store/history-log.ts";
import { defaultHistoryLimits, listsChanges, type HistoryLimits } from "./history-limits.ts";

/** Counts only the replaced value: the new one is either current, or replaced by a later change. */
export function changeBytes({ Key, Before }: Pick<KeyChange, "Key" | "Before">): number {
  return changeOverheadBytes + Key.length + (Before?.Value?.length ?? 0);
}

/**
 * The changes of one budget displace only each other, apart from the earlier changes of their own keys.
 *
 * | | Ordinary key | Queue item or counter |
 * |---|---|---|
 * | the rule never had `ListsChanges` | `kept` | `transient` |
 * | the rule has, or once had, `ListsChanges` | `listed` | `listedTransient` |
 *
 * A change in the second row is "bare" if it has no replaced value. Servers below feature level 16 lack that whole row,
 * so nothing about the first row may depend on it.
 */
export type Budget = "kept" | "transient" | "listed" | "listedTransient";

export function budgetOf({ IsListed, IsTransient }: KeyChange): Budget {
  if (IsListed) return IsTransient ? "listedTransient" : "listed";
  return IsTransient ? "transient" : "kept";
}

type BudgetBytes = Record<Budget, number>;

const noBytes = (): BudgetBytes => ({ kept: 0, transient: 0, listed: 0, listedTransient: 0 });

export function isExpired({ Stamp }: KeyChange, { MaxAge }: KeyHistoryRule, nowMs: number): boolean {
  return MaxAge > 0 && Stamp.Time !== 0 && nowMs - Stamp.Time > MaxAge / millisecondNs;
}

/** Progress of `retained` through one key's changes. */
interface KeyProgress {
  readonly rule: KeyHistoryRule;
  /** Versions that may still be retained; negative once a change was dropped. */
  left: number;
  index: number;
}

export class KvHistoryLog extends HistoryLog<KeyChange> {
  limits = defaultHistoryLimits;
  /** The leader's time in the latest stamp or trim; 0 while no history is recorded. */
  timeMs = 0;
  /** `bytes` counts only the budget `kept`. */
  #used = noBytes();
  /** Bytes of the budget `listed` when the list was last rebuilt. */
  listedBaseBytes = 0;
  /** Largest value that this server has seen written. Predicts compactions, and decides no outcome. */
  valueBytesPeak = 0;
  /** Index of the last purge that this server has applied; 0 if none. Is in no snapshot, and decides no outcome. */
  purgeIndex = 0;
  /** The changes that wait for a compaction. Exists only within a command. */
  #backlog: KeyChange[] | undefined;

  clone(): KvHistoryLog {
    const copy = new KvHistoryLog();
    this.shareWith(copy);
    copy.limits = this.limits;
    copy.timeMs = this.timeMs;
    copy.#used = { ...this.#used };
    copy.listedBaseBytes = this.listedBaseBytes;
    copy.valueBytesPeak = this.valueBytesPeak;
    copy.purgeIndex = this.purgeIndex;
    return copy;
  }

  protected get bytesMax(): number {
    return this.limits.totalBytes;
  }

  protected bytesOf(change: KeyChange): number {
    return change.IsTransient || change.IsListed ? 0 : changeBytes(change);
  }

  protected override count(change: KeyChange): void {
    super.count(change);
    this.#used[budgetOf(change)] += changeBytes(change);
  }

  get transientBytes(): number {
    return this.#used.transient;
  }

  /** The least limit that has room for the listed changes of both budgets; 0 if there are none. */
  get listedBytes(): number {
    return Math.max(this.#used.listed, this.#used.listedTransient / transientShare);
  }

  /** Bytes that can be added before a compaction is due. */
  get roomBytes(): number {
    const transientRoom = this.bytesMax * transientShare - this.#used.transient;
    return Math.min(this.compactAtBytes - this.bytes, transientRoom, this.#listedRoomBytes);
  }

  /** The scan covers the other changes too, so their bytes count toward the doubling that amortizes it. */
  get #listedRoomBytes(): number {
    const { kept, transient, listed, listedTransient } = this.#used;
    const doubled =
      Math.max(compactAtBytesMin, 2 * this.listedBaseBytes) + kept + transient + listedTransient;
    const transientRoom = this.bytesMax * transientShare - listedTransient;
    return Math.min(Math.min(this.bytesMax, doubled) - listed, transientRoom);
  }

  /**
   * Appends a change. If a compaction is due, it returns that work, which must run before the command ends. Later
   * changes wait for it, so the outcome is that of compacting at once.
   */
  record(change: KeyChange): SlicedWork<void> | undefined {
    if (this.#backlog !== undefined) return void this.#backlog.push(change);
    this.restore(change);
    return this.roomBytes < 0 ? this.#catchUp((this.#backlog = [])) : undefined;
  }

  override append(change: KeyChange): boolean {
    const compaction = this.record(change);
    completeWork(compaction);
    return compaction !== undefined;
  }

  *#catchUp(backlog: readonly KeyChange[]): SlicedWork<void> {
    yield* this.#compactIfDue();
    for (let at = 0; at < backlog.length; at += 1) {
      this.restore(backlog[at] as KeyChange);
      if (this.roomBytes < 0) yield* this.#compactIfDue();
      if (at % entriesPerYield === 0) yield;
    }
    this.#backlog = undefined;
  }

  *#compactIfDue(): SlicedWork<void> {
    if (this.bytes > this.compactAtBytes) yield* this.compact();
    yield* this.#limitTransient();
    if (this.#listedRoomBytes < 0) yield* this.shrinkListed(this.bytesMax);
  }

  *compact(): SlicedWork<void> {
    yield* this.#limitTransient();
    yield* this.shrinkToLimits();
  }

  /**
   * Applies other limits. The changes under a rule that only lists changes move to the listed budgets, with their
   * values. The others end up as in an earlier release, which drops the former, but counts them until then.
   */
  *changeLimits(limits: HistoryLimits): SlicedWork<void> {
    yield* this.compact();
    const before = this.#used;
    this.limits = limits;
    const isMoving = ({ IsListed, Key }: KeyChange): boolean => !IsListed && listsChanges(limits.ruleOf(Key));
    yield* this.mapListed((change) => (isMoving(change) ? { ...change, IsListed: true } : change));

    const { bytesMax } = this;
    const transientMax = bytesMax * transientShare;
    const movedBytes = before.kept - this.bytes;
    if (before.transient > transientMax) yield* this.shrinkTransient(transientMax / 2);
    yield* this.shrink(this.bytes + movedBytes > bytesMax ? bytesMax / 2 : bytesMax);
    if (this.listedBytes > bytesMax) yield* this.shrinkListed(bytesMax);
  }

  /** Applies the limits to the listed changes. A budget beyond its share of `bytesMax` keeps the newer half of that. */
  *shrinkListed(bytesMax: number): SlicedWork<void> {
    const within = (used: number, max: number): number => (used > max ? max / 2 : max);
    const isRetained = this.retentionTest(this.length === 0 ? 0 : this.at(0).Index, {
      listed: within(this.#used.listed, bytesMax),
      listedTransient: within(this.#used.listedTransient, bytesMax * transientShare),
    });
    const stays = (change: KeyChange): boolean => isRetained(change) || !change.IsListed;
    yield* this.#replaceListed(yield* this.newestWithin(this.toArray(), Infinity, stays));
  }

  /** Drops the listed changes of the matching keys. */
  *dropListed(matches: (key: string) => boolean): SlicedWork<void> {
    yield* this.#replaceListed(yield* this.filter(({ IsListed, Key }) => !IsListed || !matches(Key)));
  }

  /** Replaces each change. `map` must return the same change, or a listed one. */
  *mapListed(map: (change: KeyChange) => KeyChange): SlicedWork<void> {
    const changes: KeyChange[] = [];
    yield* forEachEntry(this.toArray(), (change) => changes.push(map(change)));
    yield* this.#replaceListed(changes);
  }

  /** Leaves the next compaction of the other changes where it is. */
  *#replaceListed(changes: KeyChange[]): SlicedWork<void> {
    const { compactAtBytes } = this;
    yield* this.replace(changes);
    this.compactAtBytes = compactAtBytes;
  }

  /** Keeps the newer half of the transient changes if they exceed their budget. */
  *#limitTransient(): SlicedWork<void> {
    const transientMax = this.bytesMax * transientShare;
    if (this.#used.transient > transientMax) yield* this.shrinkTransient(transientMax / 2);
  }

  override *replace(changes: KeyChange[]): SlicedWork<void> {
    this.#used = noBytes();
    yield* super.replace(changes);
    this.listedBaseBytes = this.#used.listed;
  }

  /**
   * Drops the oldest transient changes, and with each the earlier changes of its key. A few large items fill their
   * budget, so this runs too often to apply the limits to the other keys as well.
   */
  *shrinkTransient(bytesMax: number): SlicedWork<void> {
    const keys = new Set<string>();
    const transient = yield* this.filter((change) => budgetOf(change) === "transient");
    yield* forEachEntry(transient, ({ Key }) => keys.add(Key));
    const changes = yield* this.filter(({ Key }) => keys.has(Key));
    const isRetained = this.retentionTest(0, { transient: bytesMax });
    const dropped = yield* this.newestWithin(changes, Infinity, (change) => !isRetained(change));
    yield* this.remove(dropped);
    yield* forEachEntry(dropped, (change) => (this.#used[budgetOf(change)] -= changeBytes(change)));
  }

  /** Returns the stamp to store: the last change's if it is equal, so that a burst of writes retains one object. */
  shared(stamp: ChangeStamp): ChangeStamp {
    const { Time, AccessorID, Cause, KeepsAttempts, Lists } = stamp;
    const last = this.last?.Stamp;
    const isEqual = last?.Time === Time && last.AccessorID === AccessorID && last.Cause === Cause;
    if (isEqual && (last.KeepsAttempts === true) === (KeepsAttempts === true)) return last;
    if (Lists === undefined) return stamp;
    return KeepsAttempts === undefined
      ? { Time, AccessorID, Cause }
      : { Time, AccessorID, Cause, KeepsAttempts };
  }

  /**
   * Returns the newest of `changes` that are within the limits, oldest first. A key never has a gap: once a change is
   * dropped, so are its earlier ones. The changes of one transaction count as one version.
   */
  retained(changes: readonly KeyChange[], bytesMax = Infinity): SlicedWork<KeyChange[]> {
    return this.newestWithin(changes, bytesMax, this.retentionTest(changes[0]?.Index));
  }

  /** Returns the test of `retained`. It must get the changes newest first, and none below `firstIndex`. */
  retentionTest(firstIndex = 0, bytesMax: Partial<BudgetBytes> = {}): (change: KeyChange) => boolean {
    const keys = new Map<string, KeyProgress>();
    const used = noBytes();
    const usedByRule = new Map<KeyHistoryRule, BudgetBytes>();

    return (change) => {
      // The map stays empty for the deletion of a large tree, whose keys then need no hash.
      let progress = keys.size === 0 ? undefined : keys.get(change.Key);
      if (progress === undefined) {
        const rule = this.limits.ruleOf(change.Key);
        progress = { rule, left: listedVersionsMax(rule), index: 0 };
        // An entry from before the first change has no earlier change, and most of the scan's time goes into this map.
        if (change.Before === null || change.Before.ModifyIndex >= firstIndex) keys.set(change.Key, progress);
      }

      const { rule } = progress;
      if (progress.index !== change.Index) progress.left -= 1;
      progress.index = change.Index;
      if (progress.left < 0) return false;

      const budget = budgetOf(change);
      used[budget] += changeBytes(change);
      const isBeyond =
        isExpired(change, rule, this.timeMs) ||
        used[budget] > (bytesMax[budget] ?? Infinity) ||
        !charge(usedByRule, rule, change);
      if (isBeyond) progress.left = -1;
      return progress.left >= 0;
    };
  }
}

/** Returns the rules with a byte limit that apply to any of `changes`. */
export function* byteLimitedRules(
  { limits }: KvHistoryLog,
  changes: readonly KeyChange[],
): SlicedWork<ReadonlySet<KeyHistoryRule>> {
  const rules = new Set<KeyHistoryRule>();
  yield* forEachEntry(changes, ({ Key }) => {
    const rule = limits.ruleOf(Key);
    if (rule.MaxBytes > 0) rules.add(rule);
  });
  return rules;
}

/** Counts the versions that a key lists: the current one and the earlier ones. */
export function listedVersionsMax({ MaxVersions, ListsChanges }: KeyHistoryRule): number {
  if (MaxVersions > 0) return MaxVersions + 1;
  return ListsChanges ? listedChangesMax + 1 : 0;
}

/** Adds a change to a rule's bytes in its budget. Returns false once they exceed the rule's limit. */
function charge(
  usedByRule: Map<KeyHistoryRule, BudgetBytes>,
  rule: KeyHistoryRule,
  change: KeyChange,
): boolean {
  if (rule.MaxBytes === 0) return true;
  const used = getOrCreate(usedByRule, rule, noBytes);
  const budget = budgetOf(change);
  used[budget] += changeBytes(change);
  return used[budget] <= rule.MaxBytes;
}
