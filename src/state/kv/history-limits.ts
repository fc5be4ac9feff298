/** Limits of the key history. They are system metadata, so every server has the same ones at each log index. */
import { displayText } from "../../lib/bytes/byte-string.ts";
import {
  defaultHistoryRule,
  defaultHistoryTotalBytes,
  listingRule,
} from "../../domain/kv-history-defaults.ts";
import type { KeyHistoryLimits, KeyHistoryRule } from "../../wire/kv/history.ts";

/** System metadata key of the limits, which are stored as JSON. */
export const historyLimitsKey = "kv-history-limits";

const mebibyte = 1024 * 1024;
const totalBytesMin = mebibyte;
/** Reads and compactions scan the history log, so its size bounds their duration. */
const totalBytesMax = 256 * mebibyte;
const versionsMax = 1000;
const rulesMax = 64;
const prefixBytesMax = 1024;

/** Limits with a rule for every key. */
export class HistoryLimits {
  readonly totalBytes: number;
  /** The rule for "" is a stored one, not `defaultHistoryRule`. */
  readonly isComplete: boolean;
  /** Some rule lists changes without values. */
  readonly isListing: boolean;
  /** In descending order, so that a prefix comes after its extensions. */
  readonly #rules: readonly KeyHistoryRule[];

  constructor({ MaxTotalBytes, Rules }: KeyHistoryLimits) {
    const rules = Rules ?? [];
    this.isComplete = rules.some(({ Prefix }) => Prefix === "");
    this.isListing = rules.some(listsChanges);
    const all = this.isComplete ? rules : [...rules, defaultHistoryRule];
    this.totalBytes = MaxTotalBytes;
    this.#rules = all.toSorted((a, b) => (a.Prefix < b.Prefix ? 1 : -1));
  }

  /** Returns the rule with the longest matching prefix. */
  ruleOf(key: string): KeyHistoryRule {
    const rules = this.#rules;
    let at = 0;
    while (at < rules.length - 1 && !key.startsWith((rules[at] as KeyHistoryRule).Prefix)) at += 1;
    return rules[at] as KeyHistoryRule;
  }

  /** Returns the rules that apply to any key with a prefix. */
  rulesUnder(prefix: string): readonly KeyHistoryRule[] {
    const own = this.ruleOf(prefix);
    return this.#rules.filter((rule) => rule === own || rule.Prefix.startsWith(prefix));
  }

  /** Adds `listingRule`, unless a rule for "" is stored. */
  completed(): HistoryLimits {
    return this.isComplete ? this : this.with(listingRule);
  }

  /** Adds a rule, or replaces the one with its prefix. */
  with(rule: KeyHistoryRule): HistoryLimits {
    const others = (this.toStored().Rules ?? []).filter(({ Prefix }) => Prefix !== rule.Prefix);
    return new HistoryLimits({ MaxTotalBytes: this.totalBytes, Rules: [...others, rule] });
  }

  /** Like `toStruct`, without `defaultHistoryRule`. */
  toStored(): KeyHistoryLimits {
    return { MaxTotalBytes: this.totalBytes, Rules: this.#rules.toReversed().slice(this.isComplete ? 0 : 1) };
  }

  toStruct(): KeyHistoryLimits {
    return { MaxTotalBytes: this.totalBytes, Rules: this.#rules.toReversed() };
  }
}

/** Tests if a rule lists changes without their values. */
export function listsChanges({ MaxVersions, ListsChanges }: KeyHistoryRule): boolean {
  return MaxVersions === 0 && ListsChanges;
}

export const defaultHistoryLimits = new HistoryLimits({
  MaxTotalBytes: defaultHistoryTotalBytes,
  Rules: null,
});

/** Validates new limits. Returns the first problem, if any. */
export function historyLimitsProblem({ MaxTotalBytes, Rules }: KeyHistoryLimits): string | undefined {
  if (MaxTotalBytes < totalBytesMin || MaxTotalBytes > totalBytesMax) {
    return `MaxTotalBytes must be between ${totalBytesMin} and ${totalBytesMax}`;
  }
  const rules = Rules ?? [];
  if (rules.filter(({ Prefix }) => Prefix !== "").length > rulesMax) {
    return `at most ${rulesMax} rules are allowed beside the one for all keys`;
  }
  const seen = new Set<string>();
  for (const { Prefix, MaxVersions, MaxAge } of rules) {
    if (Prefix.length > prefixBytesMax) return `a prefix can have at most ${prefixBytesMax} bytes`;
    const name = `prefix ${JSON.stringify(displayText(Prefix))}`;
    if (seen.has(Prefix)) return `${name} has two rules`;
    if (MaxVersions > versionsMax) return `${name}: MaxVersions must be at most ${versionsMax}`;
    if (MaxAge < 0) return `${name}: MaxAge must not be negative`;
    seen.add(Prefix);
  }
  return undefined;
}
