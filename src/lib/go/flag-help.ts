/**
 * Renders flag help: the full page for `-help` and the short usage after a flag error.
 *
 * A command's own flags have Consul's layout (`-name=<word>`, 72 columns; Go's "Usage:" list), which users and
 * completion scripts expect.
 */
import type { Flag, FlagTable } from "./flag-table.ts";

const helpColumns = 72;
const helpIndent = 5;

const overlongPenalty = 100_000;

/**
 * Wraps `text` to `width` with minimum raggedness, as Consul wraps its help: minimizes the sum of squared trailing
 * spaces over all lines but the last.
 *
 * Source: follows `WrapWords` of github.com/kr/text, with its penalty. Copyright 2012 Keith Rarick, MIT License.
 */
export function wrapText(text: string, width: number): readonly string[] {
  const words = text.split(/\s+/u).filter((word) => word !== "");
  const count = words.length;

  // breakAfter[i]: where the line that begins with word i ends in the best layout of words i…
  const costs = Array.from({ length: count + 1 }, () => 0);
  const breakAfter = Array.from({ length: count + 1 }, () => count);
  for (let first = count - 1; first >= 0; first -= 1) {
    if (words.slice(first).join(" ").length <= width) continue;
    let best = Number.POSITIVE_INFINITY;
    let length = -1;
    for (let end = first + 1; end < count; end += 1) {
      length += (words[end - 1]?.length ?? 0) + 1;
      const cost = (width - length) ** 2 + (costs[end] ?? 0) + (length > width ? overlongPenalty : 0);
      if (cost >= best) continue;
      best = cost;
      breakAfter[first] = end;
    }
    // A last word that is too long by itself has no later break.
    costs[first] = best === Number.POSITIVE_INFINITY ? 0 : best;
  }

  const lines: string[] = [];
  for (let at = 0; at < count; at = breakAfter[at] ?? count) {
    lines.push(words.slice(at, breakAfter[at]).join(" "));
  }
  return lines;
}

function sorted(table: FlagTable): readonly (readonly [string, Flag<unknown>])[] {
  return Object.entries(table).sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Returns the flags of a help section, sorted by name. */
export function flagsIn(
  table: FlagTable,
  section: Flag<unknown>["section"],
): readonly (readonly [string, Flag<unknown>])[] {
  return sorted(table).filter(([, flag]) => flag.section === section);
}

/** Returns `-name` or `-name=<word>`. */
export function flagSyntax(name: string, { valueName }: Flag<unknown>): string {
  return valueName === undefined ? `-${name}` : `-${name}=<${valueName}>`;
}

/** Returns a flag's help, with its default unless the help states one. */
export function describeFlag({ help, defaultText }: Flag<unknown>): string {
  return defaultText === undefined || /default/iu.test(help)
    ? help
    : `${help} The default is ${defaultText}.`;
}

function renderOwnFlags(table: FlagTable): readonly string[] {
  const entries = flagsIn(table, "command").map(([name, flag]) => {
    const lines = wrapText(describeFlag(flag), helpColumns - helpIndent).map(
      (line) => " ".repeat(helpIndent) + line,
    );
    return [`  ${flagSyntax(name, flag)}`, ...lines].join("\n");
  });
  return entries.length === 0 ? [] : ["Command Options", ...entries];
}

/** One line for each flag, in the table's order: most commands have the same ones. */
function renderConnectionFlags(table: FlagTable): readonly string[] {
  const flags = Object.entries(table).filter(([, flag]) => flag.section === "http");
  const width = Math.max(0, ...flags.map(([name, flag]) => flagSyntax(name, flag).length));
  const lines = flags.map(([name, flag]) => `  ${flagSyntax(name, flag).padEnd(width)}  ${flag.help}`);
  return lines.length === 0 ? [] : ["Connection Options", lines.join("\n")];
}

/** Renders the flag sections of a help page, without a trailing newline. Returns "" if there are no flags. */
export function renderFlagHelp(table: FlagTable): string {
  return [...renderOwnFlags(table), ...renderConnectionFlags(table)].join("\n\n");
}

/** Renders the usage list that Go prints after a flag error, with a trailing newline. */
export function renderFlagUsage(table: FlagTable): string {
  let text = "Usage:\n";
  for (const [name, flag] of sorted(table)) {
    // Go shows no value name for built-in booleans, but does for optional ones.
    const word = flag.valueName === undefined ? "" : ` ${flag.valueName}`;
    const head = `  -${name}${word}`;
    const tail = flag.defaultText === undefined ? "" : ` (default ${flag.defaultText})`;
    text += `${head}${head.length <= 4 ? "\t" : "\n    \t"}${flag.help}${tail}\n`;
  }
  return text;
}
