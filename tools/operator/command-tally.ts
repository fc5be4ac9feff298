/** The commands that messages have advised, and those that have worked. */
import { must } from "../../src/lib/assert.ts";

/** Advice whose condition never holds in a run. Any other advice of the same command counts. */
const inapplicable: readonly (readonly [clause: RegExp, reason: string])[] = [
  [/For a new cluster, run "[^"]+"/gu, "the emptied server's cluster exists"],
  [/To rebuild a cluster from "cluster init", [^"]+"[^"]+"/gu, "the other servers have their data"],
  [
    /"proconsul operator recover (?:inspect|plan|apply) [^"]+"/gu,
    "a quorum always returns, or a backup replaces it",
  ],
  [/wait until both vote, and run "proconsul leave"/gu, "no server replaces a sole one"],
];

/** Returns the arguments of each command that `text` has in quotes. */
export function advisedCommands(text: string): readonly (readonly string[])[] {
  return Array.from(text.matchAll(/"proconsul ([^"]+)"/gu), ([, command = ""]) => command.split(" "));
}

/** Keeps the subcommand, and the flags that choose what it does. */
function kindOf(argv: readonly string[]): string {
  const words = argv.map((word) => word.replace(/=.*/u, ""));
  const end = words.findIndex((word) => !/^[a-z][a-z-]*$/u.test(word));
  const modes = words.filter((word) => /^-(?:restore|empty|list|stale)$/u.test(word));
  return [...words.slice(0, end === -1 ? undefined : end), ...modes].join(" ");
}

export function advisedCommand(text: string, kind: string): readonly string[] {
  return must(
    advisedCommands(text).find((argv) => kindOf(argv) === kind),
    `the message advises ${kind}`,
  );
}

export class CommandTally {
  readonly #advised = new Set<string>();
  readonly #succeeded = new Set<string>();

  addAdvice(text: string): void {
    const applicable = inapplicable.reduce((rest, [clause]) => rest.replaceAll(clause, ""), text);
    for (const argv of advisedCommands(applicable)) this.#advised.add(kindOf(argv));
  }

  addSuccess(argv: readonly string[]): void {
    this.#succeeded.add(kindOf(argv));
  }

  untried(): readonly string[] {
    return [...this.#advised].filter((kind) => !this.#succeeded.has(kind));
  }
}
