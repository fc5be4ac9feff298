/**
 * Storage of the key history: one list of all changes in log order.
 *
 * A write only appends a reference to the entry that it replaces. There is no index by key, whose upkeep would cost as
 * much as the write. The limits are applied by `retained`: on each read, and by a compaction whenever the list has
 * doubled. The changes of queue items and counters are transient: they have a budget of their own, and so displace no
 * others. See docs/internals/key-history.md.
 */
import { completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { KeyChange, KeyHistoryRule } from "../../wire/kv/history.ts";
import type { ChangeStamp } from "../../wire/kv/structs.ts";
import { entriesPerYield, forEachEntry, HistoryLog } from "../store/history-log.ts";
import { defaultHistoryLimits, type HistoryLimits } from "./history-limits.ts";

/** Memory of a change and its entry, without key and value. */
const changeOverheadBytes = 320;

/** Budget of the transient changes, as a share of that of the others. */
export const transientShare = 1 / 4;

/** Counts only the replaced value: the new one is either current, or replaced by a later change. */
export function changeBytes({ Key, Before }: Pick<KeyChange, "Key" | "Before">): number {
  return changeOverheadBytes + Key.length + (Before?.Value?.length ?? 0);
}

const transientBytesOf = (change: KeyChange): number => (change.IsTransient ? changeBytes(change) : 0);

export function isExpired({ Stamp }: KeyChange, { MaxAge }: KeyHistoryRule, nowMs: number): boolean {
  return MaxAge > 0 && Stamp.Time !== 0 && nowMs - Stamp.Time > MaxAge / millisecondNs;
}

/** Progress of `retained` through one key's changes. */
interface KeyBudget {
  readonly rule: KeyHistoryRule;
  /** Versions that may still be retained; negative once a change was dropped. */
  left: number;
  index: number;
}

export class KvHistoryLog extends HistoryLog<KeyChange> {
  limits = defaultHistoryLimits;
  /** The leader's time in the latest stamp or trim; 0 while no history is recorded. */
  timeMs = 0;
  /** Not part of `bytes`. */
  transientBytes = 0;
  /** Largest value that this server has seen written. Predicts compactions, and decides no outcome. */
  valueBytesPeak = 0;
  /** The changes that wait for a compaction. Exists only within a command. */
  #backlog: KeyChange[] | undefined;

  clone(): KvHistoryLog {
    const copy = new KvHistoryLog();
    this.shareWith(copy);
    copy.limits = this.limits;
    copy.timeMs = this.timeMs;
    copy.transientBytes = this.transientBytes;
    copy.valueBytesPeak = this.valueBytesPeak;
    return copy;
  }

  protected get bytesMax(): number {
    return this.limits.totalBytes;
  }

  protected bytesOf(change: KeyChange): number {
    return change.IsTransient ? 0 : changeBytes(change);
  }

  protected override count(change: KeyChange): void {
    super.count(change);
    this.transientBytes += transientBytesOf(change);
  }

  /** Bytes that can be added before a compaction is due. */
  get roomBytes(): number {
    return Math.min(this.compactAtBytes - this.bytes, this.bytesMax * transientShare - this.transientBytes);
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
  }

  *compact(): SlicedWork<void> {
    yield* this.#limitTransient();
    yield* this.shrinkToLimits();
  }

  /** Keeps the newer half of the transient changes if they exceed their budget. */
  *#limitTransient(): SlicedWork<void> {
    const transientMax = this.bytesMax * transientShare;
    if (this.transientBytes > transientMax) yield* this.shrinkTransient(transientMax / 2);
  }

  override *replace(changes: KeyChange[]): SlicedWork<void> {
    this.transientBytes = 0;
    yield* super.replace(changes);
  }

  /**
   * Drops the oldest transient changes, and with each the earlier changes of its key. A few large items fill their
   * budget, so this runs too often to apply the limits to the other keys as well.
   */
  *shrinkTransient(bytesMax: number): SlicedWork<void> {
    const keys = new Set<string>();
    yield* forEachEntry(yield* this.filter(({ IsTransient }) => IsTransient), ({ Key }) => keys.add(Key));
    const changes = yield* this.filter(({ Key }) => keys.has(Key));
    const isRetained = this.retentionTest(0, bytesMax);
    const dropped = yield* this.newestWithin(changes, Infinity, (change) => !isRetained(change));
    yield* this.remove(dropped);
    yield* forEachEntry(dropped, (change) => (this.transientBytes -= transientBytesOf(change)));
  }

  /** Returns the last change's stamp if it is equal, so that a burst of writes retains one object. */
  shared(stamp: ChangeStamp): ChangeStamp {
    const last = this.last?.Stamp ?? stamp;
    const isEqual =
      last.Time === stamp.Time && last.AccessorID === stamp.AccessorID && last.Cause === stamp.Cause;
    return isEqual && (last.KeepsAttempts === true) === (stamp.KeepsAttempts === true) ? last : stamp;
  }

  /**
   * Returns the newest of `changes` that are within the limits, oldest first. A key never has a gap: once a change is
   * dropped, so are its earlier ones. The changes of one transaction count as one version.
   */
  retained(changes: readonly KeyChange[], bytesMax = Infinity): SlicedWork<KeyChange[]> {
    return this.newestWithin(changes, bytesMax, this.retentionTest(changes[0]?.Index));
  }

  /** Returns the test of `retained`. It must get the changes newest first, and none below `firstIndex`. */
  retentionTest(firstIndex = 0, transientBytesMax = Infinity): (change: KeyChange) => boolean {
    const budgets = new Map<string, KeyBudget>();
    const ruleBytes = new Map<KeyHistoryRule, number>();
    const transientRuleBytes = new Map<KeyHistoryRule, number>();
    let transientBytes = 0;

    return (change) => {
      // The map stays empty for the deletion of a large tree, whose keys then need no hash.
      let budget = budgets.size === 0 ? undefined : budgets.get(change.Key);
      if (budget === undefined) {
        budget = budgetOf(this.limits, change.Key);
        // An entry from before the first change has no earlier change, and most of the scan's time goes into this map.
        if (change.Before === null || change.Before.ModifyIndex >= firstIndex) {
          budgets.set(change.Key, budget);
        }
      }

      const { rule } = budget;
      if (budget.index !== change.Index) budget.left -= 1;
      budget.index = change.Index;
      if (budget.left < 0) return false;

      transientBytes += transientBytesOf(change);
      const used = change.IsTransient ? transientRuleBytes : ruleBytes;
      const isBeyond =
        isExpired(change, rule, this.timeMs) ||
        (change.IsTransient && transientBytes > transientBytesMax) ||
        !charge(used, rule, changeBytes(change));
      if (isBeyond) budget.left = -1;
      return budget.left >= 0;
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
export function listedVersionsMax({ MaxVersions }: KeyHistoryRule): number {
  return MaxVersions === 0 ? 0 : MaxVersions + 1;
}

function budgetOf(limits: HistoryLimits, key: string): KeyBudget {
  const rule = limits.ruleOf(key);
  return { rule, left: listedVersionsMax(rule), index: 0 };
}

/** Adds to a rule's bytes. Returns false once they exceed its limit. */
function charge(used: Map<KeyHistoryRule, number>, rule: KeyHistoryRule, bytes: number): boolean {
  if (rule.MaxBytes === 0) return true;
  const sum = (used.get(rule) ?? 0) + bytes;
  used.set(rule, sum);
  return sum <= rule.MaxBytes;
}
