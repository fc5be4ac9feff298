/**
 * Makes a single program replace the shell that starts it, as bash and zsh do by themselves.
 *
 * Debian's `/bin/sh` stays as its parent. A signal to the job then ends the shell, and the program's exit code is lost.
 */
import { userShell } from "../../../lib/shell.ts";
import type { CliHost } from "../../host.ts";

/** `exec` would look for a program of that name. Source: the built-ins of POSIX and dash, and common ones of bash. */
const builtins: readonly string[] =
  `. alias bg break builtin cd chdir command continue echo eval exec exit export false
  fc fg getopts hash jobs kill local printf pwd read readonly return set shift source test time times trap true type
  ulimit umask unalias unset wait`.split(/\s+/u);

/** Matches a literal name with arguments and redirections, but no list, pipeline or subshell. */
const simpleCommand = /^([\w./][\w./+-]*)(?: (?:>&|[^;&|()`\n])*)?$/u;

export function shellJobWords(
  host: Pick<CliHost, "env" | "defaultShell">,
  words: readonly string[],
): readonly string[] {
  const [shell = ""] = userShell(host.env, host.defaultShell);
  const [, name] = simpleCommand.exec(words.join(" ")) ?? [];
  const isProgram = name !== undefined && !builtins.includes(name);
  return isProgram && /\/(?:da)?sh$/u.test(shell) ? ["exec", ...words] : words;
}
