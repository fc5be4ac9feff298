/** Limits the regular expressions and filters of a config entry as a whole, before any is compiled. */
import { costOf } from "../../lib/go/regexp.ts";
import { FilterError } from "../../wire/filter/filter-error.ts";
import { FilterSizeError, parseBounded } from "../../wire/filter/request-filter.ts";
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";
import { sizeLimits } from "../../domain/size-limits.ts";

/** Returns the reason to refuse a write. Refuses only growth. */
export function costProblem(entry: ConfigEntry, stored: ConfigEntry | undefined): string | undefined {
  const { subject, max, unit } = sizeLimits.entryPatterns;
  const { expansion, largeFilters } = measure(entry);
  if (expansion <= max && largeFilters.size === 0) return undefined;

  const before = stored && measure(stored);
  for (const [filter, problem] of largeFilters) if (before?.largeFilters.has(filter) !== true) return problem;
  if (expansion <= Math.max(max, before?.expansion ?? 0)) return undefined;
  return `${subject} are too large: repetitions and classes may add at most ${max} ${unit}`;
}

interface EntryCost {
  /** Cost of all patterns beyond their length. See `costOf`. */
  readonly expansion: number;
  /** The refusals of subsets' filters, by the filter's text. */
  readonly largeFilters: ReadonlyMap<string, string>;
}

function measure(entry: ConfigEntry): EntryCost {
  let expansion = 0;
  const add = (cost: number, { length }: string): void => {
    // A pattern of infinite cost is never compiled.
    if (cost < Infinity) expansion += Math.max(0, cost - length);
  };
  for (const pattern of patternsOf(entry)) add(costOf(pattern), pattern);

  const largeFilters = new Map<string, string>();
  const subsets = (entry.Kind === "service-resolver" && entry.Subsets) || {};
  for (const [name, { Filter }] of Object.entries(subsets)) {
    try {
      if (Filter !== "") add(parseBounded(Filter).parts, Filter);
    } catch (error) {
      // Validation reports syntax errors.
      if (!(error instanceof FilterError)) throw error;
      if (error instanceof FilterSizeError && !largeFilters.has(Filter)) {
        largeFilters.set(Filter, `Subset ${JSON.stringify(name)}: ${error.message}`);
      }
    }
  }
  return { expansion, largeFilters };
}

/** Finds patterns by their fields' names, so that those of new kinds count too. */
function patternsOf(entry: ConfigEntry): readonly string[] {
  const patterns: string[] = [];
  const stack: object[] = [entry];
  for (let fields = stack.pop(); fields !== undefined; fields = stack.pop()) {
    const isRegexMatch = "Match" in fields && fields.Match === "regex";
    for (const [name, value] of Object.entries(fields) as [string, unknown][]) {
      if (typeof value === "object" && value !== null) stack.push(value);
      else if (
        typeof value === "string" &&
        value !== "" &&
        (name.endsWith("Regex") || (isRegexMatch && name === "Value"))
      ) {
        patterns.push(value);
      }
    }
  }
  return patterns;
}
