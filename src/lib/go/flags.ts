/**
 * Splits a command line as Go's `flag` package does. `flag-table.ts` defines the flags.
 *
 * Flags have one or two dashes and the form `-name value` or `-name=value`. A boolean takes no separate value (`-dev`,
 * `-dev=false`). The first non-flag argument, or `--`, ends the flags. Messages match Go's, since scripts match on
 * them. Source: https://pkg.go.dev/flag; messages were checked against Consul.
 */
import { escapeInline } from "../text/characters.ts";
import { ProconsulError } from "../errors.ts";
import { suggestWord } from "../text/near-word.ts";
import { hidden, isSecret } from "../text/secret-text.ts";

/** An invalid command line. The message matches Go's, without the usage text. */
export class FlagError extends ProconsulError {
  readonly code = "flag";
  /** Describes a valid value. If set, the full usage need not be printed. */
  readonly advice: string | undefined;

  constructor(message: string, advice?: string) {
    super(message);
    this.advice = advice;
  }
}

/** `-h` or `-help`, which the command does not have as a flag of its own. */
export class HelpRequestedError extends FlagError {
  constructor() {
    super("flag: help requested");
  }
}

/** A flag that the command does not have. */
export class UnknownFlagError extends FlagError {
  /** The suggested flag, named in the message. If set, the full usage need not be printed. */
  readonly meant: string | undefined;
  readonly flagName: string;

  constructor(name: string, meant: string | undefined) {
    const hint = meant === undefined ? "" : `; did you mean -${meant}?`;
    super(`flag provided but not defined: -${escapeInline(name)}${hint}`);
    this.meant = meant;
    this.flagName = name;
  }
}

/** Splits `-name` or `-name=value`. */
function splitFlagWord(word: string): { readonly name: string; readonly inline?: string } {
  const body = word.slice(word.startsWith("--") ? 2 : 1);
  if (body === "" || body.startsWith("-") || body.startsWith("=")) {
    const [name = ""] = word.split("=", 1);
    const isHidden = name !== word && (isSecret(name) || name.endsWith("-encrypt"));
    throw new FlagError(`bad flag syntax: ${isHidden ? `${name}=${hidden}` : word}`);
  }
  const equals = body.indexOf("=");
  return equals < 0 ? { name: body } : { name: body.slice(0, equals), inline: body.slice(equals + 1) };
}

/** Callbacks that define the flags for `readFlagWords`. */
export interface FlagReader {
  /** Reports whether a flag takes no separate value; `undefined` for an unknown flag. */
  isBoolean(name: string): boolean | undefined;
  names(): Iterable<string>;
  /** Handles one occurrence of a flag. Throws `FlagError` for an invalid value. */
  take(name: string, text: string): void;
}

/**
 * Parses the flags and returns the remaining arguments. Throws `FlagError` at the first invalid argument, or
 * `HelpRequestedError` for `-h` and `-help`.
 */
export function readFlagWords(
  reader: FlagReader,
  argv: readonly string[],
): { readonly rest: readonly string[]; readonly isTerminated: boolean } {
  let at = 0;
  while (at < argv.length) {
    const word = argv[at] ?? "";
    if (word.length < 2 || !word.startsWith("-")) break;
    at += 1;
    if (word === "--") return { rest: argv.slice(at), isTerminated: true };
    const { name, inline } = splitFlagWord(word);
    const isBoolean = reader.isBoolean(name);
    if (isBoolean === undefined) {
      if (name === "h" || name === "help") throw new HelpRequestedError();
      throw new UnknownFlagError(name, suggestWord(name, reader.names()));
    }
    let text = inline ?? (isBoolean ? "true" : undefined);
    if (text === undefined) {
      text = argv[at];
      at += 1;
    }
    if (text === undefined) throw new FlagError(`flag needs an argument: -${name}`);
    reader.take(name, text);
  }
  return { rest: argv.slice(at), isTerminated: false };
}

/** Builds Go's error for an invalid flag value. */
export function badFlagValue(
  flag: { readonly name: string; readonly isBoolean: boolean; readonly advice?: string | undefined },
  text: string,
  problem: string,
): FlagError {
  const what = flag.isBoolean ? "invalid boolean value" : "invalid value";
  const where = flag.isBoolean ? `-${flag.name}` : `flag -${flag.name}`;
  return new FlagError(`${what} ${JSON.stringify(text)} for ${where}: ${problem}`, flag.advice);
}
