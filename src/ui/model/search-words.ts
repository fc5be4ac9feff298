/**
 * Search syntax: `tag:v2 node:rack-a -kind:proxy web|api`. All terms must match, and a minus negates a term. A term
 * without a field name searches all fields. `tag:v2` matches a part of a value and `tag=v2` the whole. `|` or `OR`
 * separates alternatives. Quotes allow spaces and bars: `output:"no route"`.
 */

/** One search term. */
export interface SearchTerm {
  /** Field name; "" searches all fields. */
  readonly name: string;
  /** Alternatives in lowercase, of which one must match. */
  readonly values: readonly string[];
  /** True if a value must match as a whole. */
  readonly isExact: boolean;
  readonly isWanted: boolean;
  /** Original text, used to display and remove the term. */
  readonly source: string;
}

/** Searchable fields of a list, each returning the strings to match in a row. */
export type SearchFields<Row> = Readonly<Record<string, (row: Row) => readonly string[]>>;

const alternative = String.raw`"(?:[^"]|"")*"?|[^\s|]+`;
const either = String.raw`\s*\|\s*|\s+OR\s+`;
const termPattern = new RegExp(
  String.raw`(-?)(?:([\p{L}_-]+)([:=]))?((?:${alternative})(?:(?:${either})(?:${alternative}))*)`,
  "gu",
);
const alternativePattern = new RegExp(`(?:^|${either})(${alternative})`, "gu");

/** Parses a search. A prefix that is not in `names` is part of the text, as in `http://a`. */
export function parseSearch(text: string, names: readonly string[]): readonly SearchTerm[] {
  return [...text.matchAll(termPattern)].map(([source, minus, name = "", sign = "", rest = ""]) => {
    const known = name.toLowerCase();
    const isName = names.includes(known);
    const values = [...rest.matchAll(alternativePattern)].map(([, one = ""], at) => {
      const value = one.toLowerCase();
      // An alternative may repeat the field name: `tag:a OR tag:b`.
      if (isName) {
        return unquoted(at > 0 && value.startsWith(known + sign) ? value.slice(known.length + 1) : value);
      }
      return (at === 0 ? known + sign : "") + unquoted(value);
    });
    return {
      name: isName ? known : "",
      values,
      isExact: isName && sign === "=",
      isWanted: minus === "",
      source,
    };
  });
}

/** Removes the quotes around a value. Inside them, a doubled quote stands for one. */
function unquoted(value: string): string {
  return value.startsWith('"') ? value.slice(1).replace(/"("?)/gu, "$1") : value;
}

/** Reports if a row matches. Terms match substrings, so `status:pass` is enough. */
export function matchesSearch<Row>(
  words: readonly SearchTerm[],
  row: Row,
  fields: SearchFields<Row>,
): boolean {
  return words.every(({ name, values, isExact, isWanted }) => {
    const searched = name === "" ? Object.values(fields) : [fields[name] ?? ((): readonly string[] => [])];
    const fits = (text: string): boolean =>
      values.some((value) => (isExact ? text === value : text.includes(value)));
    return searched.some((of) => of(row).some((text) => fits(text.toLowerCase()))) === isWanted;
  });
}

/** Removes one term from the search. */
export function withoutTerm(text: string, word: SearchTerm): string {
  return text.replace(word.source, "").replace(/\s+/gu, " ").trim();
}

/** Adds a term that matches exactly this value of a field, unless the search has it already. */
export function withExactTerm(text: string, name: string, value: string): string {
  const term = `${name}=${/^[^\s|"]+$/u.test(value) ? value : `"${value.replaceAll('"', '""')}"`}`;
  return ` ${text} `.includes(` ${term} `) ? text : `${text} ${term}`.trim();
}
