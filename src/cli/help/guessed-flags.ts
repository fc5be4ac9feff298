/** Answers the flags that users of other tools guess. */
import type { FlagTable } from "../../lib/go/flag-table.ts";
import { UnknownFlagError, type FlagError } from "../../lib/go/flags.ts";

/** Guessed names, and the flag to use if the command has it. */
const guesses: readonly (readonly [guessed: readonly string[], meant: string])[] = [
  [["o", "output", "json", "w", "write-out"], "format=json"],
  [["r", "R", "recursive", "prefix"], "recurse"],
  [["keys-only"], "keys"],
  [["address", "addr", "endpoints", "server", "host"], "http-addr"],
  [["dc", "region"], "datacenter"],
  [["lease", "ex", "expire"], "ttl"],
  [["y", "force"], "yes"],
  [["verbose", "wide"], "detailed"],
  [["service"], "name"],
  [["service-id", "instance"], "id"],
  [["duration", "ttl", "until"], "for"],
  [["config", "conf", "c"], "config-file"],
  [["data", "dir"], "data-dir"],
  [["name", "node-name"], "node"],
  [["port"], "http-port"],
  [["tag", "tags"], "add-tag"],
];

/** Returns the line that follows a flag error. */
export function flagAdvice(error: FlagError, table: FlagTable): string {
  if (error.advice !== undefined) return error.advice;
  const name = error instanceof UnknownFlagError ? error.flagName : "";
  const found = guesses.find(
    ([guessed, meant]) => guessed.includes(name) && Object.hasOwn(table, meant.replace(/=.*/u, "")),
  );
  return `${found === undefined ? "" : `Did you mean -${found[1]}? `}-help lists the flags.`;
}
