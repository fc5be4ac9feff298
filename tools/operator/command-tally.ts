/** The commands that messages have advised, and those that have worked. */

/** These change nothing, so the operator runs them whatever the condition in their advice. */
const queries = new Set(["operator diagnose", "operator raft list-peers", "members", "keyring -list"]);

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

export class CommandTally {
  readonly #advised = new Set<string>();
  readonly #succeeded = new Set<string>();

  addAdvice(text: string): void {
    for (const argv of advisedCommands(text)) this.#advised.add(kindOf(argv));
  }

  addSuccess(argv: readonly string[]): void {
    this.#succeeded.add(kindOf(argv));
  }

  untried(): readonly string[] {
    return [...this.#advised].filter((kind) => !this.#succeeded.has(kind));
  }

  pendingQueries(): readonly (readonly string[])[] {
    return this.untried()
      .filter((kind) => queries.has(kind))
      .map((kind) => kind.split(" "));
  }
}
