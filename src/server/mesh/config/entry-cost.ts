/** Limits the regular expressions and filters of a config entry as a whole, before any is compiled. */
import { costOf } from "../../../lib/go/regexp.ts";
import { FilterError } from "../../../wire/filter/filter-error.ts";
import { FilterSizeError, parseBounded } from "../../../wire/filter/request-filter.ts";
import type { ConfigEntry } from "../../../wire/structs/config/entry.ts";

/** Cost of all patterns beyond their length, which the size of a request limits. See `costOf`. */
const expansionMax = 100_000;

/** Returns the reason to refuse a write. Stored entries are not checked. */
export function costProblem(entry: ConfigEntry): string | undefined {
  let expansion = 0;
  const add = (cost: number, { length }: string): void => {
    // A pattern of infinite cost is never compiled.
    if (cost < Infinity) expansion += Math.max(0, cost - length);
  };
  for (const pattern of patternsOf(entry)) add(costOf(pattern), pattern);
  for (const [name, { Filter }] of Object.entries(
    (entry.Kind === "service-resolver" && entry.Subsets) || {},
  )) {
    try {
      if (Filter !== "") add(parseBounded(Filter).parts, Filter);
    } catch (error) {
      if (error instanceof FilterSizeError) return `Subset ${JSON.stringify(name)}: ${error.message}`;
      // Validation reports syntax errors.
      if (!(error instanceof FilterError)) throw error;
    }
  }
  return expansion > expansionMax ? "the regular expressions of the entry are too large" : undefined;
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
