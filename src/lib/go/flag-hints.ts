/** Diagnoses flags that ended earlier than the user meant. Hints never repeat a value: it may be a secret. */
import { describeCharacter } from "../text/describe-character.ts";
import type { FlagTable } from "./flag-table.ts";

interface SplitLine {
  readonly table: FlagTable;
  readonly argv: readonly string[];
  /** Tail of `argv` that was not read as flags. */
  readonly rest: readonly string[];
}

/** Returns a sentence about the likely mistake among the arguments, if there is one. */
export function argumentHint(line: SplitLine): string | undefined {
  return typographicDash(line) ?? typographicQuote(line) ?? separateSwitchValue(line) ?? lateFlag(line);
}

/** Returns a sentence about the mistake if one argument is a misplaced or misspelled flag of the table. */
export function optionHint(table: FlagTable, word: string): string | undefined {
  const line = { table, argv: [word], rest: [word] };
  return typographicDash(line) ?? lateFlag(line);
}

function typographicDash({ table, rest }: SplitLine): string | undefined {
  for (const word of rest) {
    const [, dash = "", name = ""] = /^([\u2010-\u2015\u2212\uff0d])-?([^=]+)/u.exec(word) ?? [];
    if (Object.hasOwn(table, name)) return `${describeCharacter(dash)} is not a hyphen: write -${name}.`;
  }
  return undefined;
}

/** Finds a quoted phrase that the shell has split into words. */
function typographicQuote({ argv }: SplitLine): string | undefined {
  const opening = argv.map((word) => /(?:^|=)([“„‘])[^“”’]*$/u.exec(word)?.[1]).find(Boolean);
  if (opening === undefined) return undefined;
  return `The shell does not take ${describeCharacter(opening)} for a quote: write " or '.`;
}

/** Returns a sentence about the mistake if the first argument was meant as the value of a switch. */
export function separateSwitchValue({ table, argv, rest }: SplitLine): string | undefined {
  const name = /^--?([^=]+)$/u.exec(argv[argv.length - rest.length - 1] ?? "")?.[1] ?? "";
  const value = rest[0] ?? "";
  if (table[name]?.isBoolean !== true || !/^(?:true|false)$/iu.test(value)) return undefined;
  return `A switch takes its value only with "=": write -${name}=${value.toLowerCase()}.`;
}

function lateFlag({ table, rest }: SplitLine): string | undefined {
  const late = rest
    .map((word) => /^--?([^=]+)/u.exec(word)?.[1] ?? "")
    .find((name) => Object.hasOwn(table, name));
  return late === undefined ? undefined : `Options must precede the arguments: move -${late} before them.`;
}
