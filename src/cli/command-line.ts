/**
 * Splits a command line into the command name and its arguments.
 *
 * `-h`, `-help` or `--help` anywhere before `--` requests help, so callers first remove a child's arguments. `-v`,
 * `-version` and `--version` count only before the first word. The longest matching sequence of words names the
 * command. Source: observed behaviour of Consul's CLI library.
 */
import { optionHint, separateSwitchValue } from "../lib/go/flag-hints.ts";
import type { FlagTable, ReadFlags } from "../lib/go/flag-table.ts";

export interface CommandLine {
  /** Longest known sequence of words, or the first word if none is known; "" without any. */
  readonly name: string;
  /** Arguments after the command name. */
  readonly argv: readonly string[];
  readonly helpWanted: boolean;
  readonly versionWanted: boolean;
  /** Flags before the first word; the program has none but help and version. */
  readonly strayFlags: readonly string[];
}

const helpWords: ReadonlySet<string> = new Set(["-h", "-help", "--help"]);
const versionWords: ReadonlySet<string> = new Set(["-v", "-version", "--version"]);

function longestName(words: readonly string[], isKnown: (name: string) => boolean): readonly string[] {
  for (let count = words.length; count > 0; count -= 1) {
    const candidate = words.slice(0, count);
    if (isKnown(candidate.join(" "))) return candidate;
  }
  return words.slice(0, 1);
}

/** Splits `argv`, which excludes the program name. `isKnown` recognizes command names. */
export function splitCommandLine(argv: readonly string[], isKnown: (name: string) => boolean): CommandLine {
  const end = argv.indexOf("--");
  const flagged = end < 0 ? argv : argv.slice(0, end);
  const first = flagged.findIndex((word) => word !== "" && !word.startsWith("-"));
  const lead = first < 0 ? flagged : argv.slice(0, first);
  const words: string[] = [];
  for (const word of first < 0 ? [] : argv.slice(first)) {
    // An empty word, a word with a space or a flag is an argument, never part of a command name.
    if (word === "" || word.includes(" ") || word.startsWith("-")) break;
    words.push(word);
  }
  const name = longestName(words, isKnown);
  return {
    name: name.join(" "),
    argv: first < 0 ? [] : argv.slice(first + name.length),
    helpWanted: flagged.some((word) => helpWords.has(word)),
    versionWanted: lead.some((word) => versionWords.has(word)),
    strayFlags: lead.filter(
      (word) => word.startsWith("-") && !helpWords.has(word) && !versionWords.has(word),
    ),
  };
}

export interface CommandSyntax {
  readonly flags: FlagTable;
  /** Position of the child's name among the positional arguments, if the command line names a child. */
  readonly childAt?: number;
  /** Position from which the positional arguments go to another command, and so may look like options. */
  readonly valuesAt?: number;
  /** Stores an argument, which may be meant to look like an option. */
  readonly storesArgument?: true;
  /** Also accepts options after the first argument. */
  readonly hasTrailingFlags?: boolean;
  /** Takes only options, and ignores other words as Consul does. Only a command that writes needs to say so. */
  readonly ignoresArguments?: true;
}

/**
 * Counts the words after the child's name in a command's arguments. Skips invalid and misplaced flags, so that a
 * child's `-h` cannot turn their error into a successful request for help.
 */
export function countChildArguments({ flags, childAt }: CommandSyntax, argv: readonly string[]): number {
  if (childAt === undefined) return 0;

  let position = 0;
  for (let at = 0; at < argv.length; at += 1) {
    const word = argv[at] ?? "";
    if (word.startsWith("-")) {
      if (flags[word.replace(/^--?/u, "")]?.isBoolean === false) at += 1;
      continue;
    }

    if (position === childAt) return argv.length - at - 1;
    position += 1;
  }
  return 0;
}

/**
 * Explains an option that the parser did not read as typed: it stands among the arguments, or it is a switch that is
 * turned on although an ignored `false` follows. `rest` is the tail of `argv` that was not read as flags.
 */
export function findDroppedOption(
  { flags, childAt, valuesAt = childAt, hasTrailingFlags, ignoresArguments }: CommandSyntax,
  {
    argv,
    rest,
    isTerminated,
  }: { readonly argv: readonly string[] } & Pick<ReadFlags<FlagTable>, "rest" | "isTerminated">,
): string | undefined {
  if (isTerminated || hasTrailingFlags === true) return undefined;

  const end = rest.indexOf("--");
  const words = (end < 0 ? rest : rest.slice(0, end)).slice(0, valuesAt);
  const late = words.map((word) => optionHint(flags, word)).find((hint) => hint !== undefined);
  if (late !== undefined) return late;

  const isNegated = ignoresArguments === true && rest[0]?.toLowerCase() === "false";
  return isNegated ? separateSwitchValue({ table: flags, argv, rest }) : undefined;
}
