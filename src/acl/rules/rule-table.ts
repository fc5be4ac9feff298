/**
 * Finds the rule for a name: an exact match, or else the longest prefix.
 *
 * Names are kept in one sorted list. A prefix sorts before the name, and all entries between them share that prefix. A
 * binary search therefore finds the last entry that is not greater, then follows links to shorter prefixes:
 *
 *     ""  "app/"  "app/db/"  "app/web"        "app/x" → after "app/web" → its `parent`, "app/"
 *
 * A lookup allocates nothing and takes O(log rules + depth).
 */
import { firstIndexWhere } from "../../lib/collections/binary-search.ts";
import type { MergedRule } from "./merge.ts";
import type { Level } from "./rule-set.ts";

interface Entry {
  readonly name: string;
  /** The nearest shorter prefix that has a rule. */
  readonly parent: Entry | undefined;
  exact: MergedRule | undefined;
  prefix: MergedRule | undefined;
}

/** Compares, because a lookup by a varying property name costs more than the rest of a check. */
function rankOf(level: Level): number {
  if (level === "read") return 1;
  if (level === "write") return 3;
  return level === "list" ? 2 : 0;
}

/** Returns true if `level` includes `wanted`. */
export function grants(level: Level, wanted: Level): boolean {
  return rankOf(level) >= rankOf(wanted);
}

export class RuleTable {
  readonly #entries: readonly Entry[];
  /** The weakest and strongest level of any rule, which short-circuit most "all" and "any" checks. */
  readonly #weakest: Level | undefined;
  readonly #strongest: Level | undefined;
  /** Set if one rule covers all names. */
  readonly #onlyRule: MergedRule | undefined;

  constructor(rules: readonly MergedRule[]) {
    const [first] = rules;
    this.#onlyRule = rules.length === 1 && first?.isPrefix === true && first.name === "" ? first : undefined;
    this.#entries = entriesOf(rules);
    const byRank = rules.map((rule) => rule.level).sort((one, other) => rankOf(one) - rankOf(other));
    this.#weakest = byRank[0];
    this.#strongest = byRank.at(-1);
  }

  /** Returns the rule that applies to a name. */
  ruleFor(name: string): MergedRule | undefined {
    if (this.#onlyRule !== undefined) return this.#onlyRule;
    const entry = this.#lastUpTo(name);
    return entry?.exact !== undefined && entry.name === name ? entry.exact : prefixRule(entry, name);
  }

  /** Returns the fallback rule for names under `prefix` that have no more specific one. */
  ruleBelow(prefix: string): MergedRule | undefined {
    return prefixRule(this.#lastUpTo(prefix), prefix);
  }

  /** Returns the rules whose names start with `prefix`, sorted by name. */
  rulesIn(prefix: string): readonly MergedRule[] {
    const rules: MergedRule[] = [];
    this.#find(prefix, (rule) => {
      rules.push(rule);
      return false;
    });
    return rules;
  }

  /** Checks that every name under `prefix` is granted `wanted`. Returns `undefined` if no rule decides. */
  all(prefix: string, wanted: Level): boolean | undefined {
    const base = this.ruleBelow(prefix);
    if (base !== undefined && !grants(base.level, wanted)) return false;
    const allRulesGrant = this.#weakest === undefined || grants(this.#weakest, wanted);
    if (!allRulesGrant && this.#find(prefix, (rule) => !grants(rule.level, wanted))) return false;
    return base === undefined ? undefined : true;
  }

  /** Checks that some name under `prefix` is granted `wanted`. Returns `undefined` if no rule decides. */
  some(prefix: string, wanted: Level): boolean | undefined {
    const base = this.ruleBelow(prefix);
    if (base !== undefined && grants(base.level, wanted)) return true;
    const someRuleGrants = this.#strongest !== undefined && grants(this.#strongest, wanted);
    if (someRuleGrants && this.#find(prefix, (rule) => grants(rule.level, wanted))) return true;
    return base === undefined ? undefined : false;
  }

  #find(prefix: string, isWanted: (rule: MergedRule) => boolean): boolean {
    for (let at = this.#countBefore(prefix); at < this.#entries.length; at += 1) {
      const entry = this.#entries[at];
      if (entry === undefined || !entry.name.startsWith(prefix)) return false;
      if (entry.prefix !== undefined && isWanted(entry.prefix)) return true;
      if (entry.exact !== undefined && isWanted(entry.exact)) return true;
    }
    return false;
  }

  #lastUpTo(name: string): Entry | undefined {
    const at = this.#countBefore(name);
    const next = this.#entries[at];
    return next?.name === name ? next : this.#entries[at - 1];
  }

  /** Counts the names less than `name` by binary search. */
  #countBefore(name: string): number {
    return firstIndexWhere(this.#entries.length, (at) => (this.#entries[at]?.name ?? name) >= name);
  }
}

function prefixRule(start: Entry | undefined, name: string): MergedRule | undefined {
  for (let entry = start; entry !== undefined; entry = entry.parent) {
    if (entry.prefix !== undefined && name.startsWith(entry.name)) return entry.prefix;
  }
  return undefined;
}

function entriesOf(rules: readonly MergedRule[]): readonly Entry[] {
  const byName = new Map<string, MergedRule[]>();
  for (const rule of rules) {
    byName.getOrInsertComputed(rule.name, () => []).push(rule);
  }
  const entries: Entry[] = [];
  for (const name of [...byName.keys()].sort()) {
    let parent = entries.at(-1);
    while (parent !== undefined && !(parent.prefix !== undefined && name.startsWith(parent.name))) {
      parent = parent.parent;
    }
    const here = byName.get(name) ?? [];
    entries.push({
      name,
      parent,
      exact: here.find((rule) => !rule.isPrefix),
      prefix: here.find((rule) => rule.isPrefix),
    });
  }
  return entries;
}
