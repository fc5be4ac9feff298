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

const variable = String.raw`\$(?:\w|\{\w+\})`;
/** Matches a word or a redirection without command substitution. Source: POSIX, Shell Command Language, 2.2. */
const word = new RegExp(
  String.raw`(?:'[^']*'|"(?:\\.|${variable}|[^"\\$\x60])*"|\\.|${variable}|>&|[^ \t\n'"\\$\x60;&|()])+`,
  "gu",
);
/** Excludes one that runs into a redirection, whose file may be the next word. */
const assignment = /^[A-Za-z_]\w*=[^<>]*$/u;

/** Reports whether the first word of a command cannot be a built-in, a function or a reserved word. */
function isProgram(name: string, env: CliHost["env"]): boolean {
  // Where `/bin/sh` is bash, it imports functions. Red Hat's builds end the variable's name in parentheses.
  if (["%%", "()"].some((suffix) => env[`BASH_FUNC_${name}${suffix}`] !== undefined)) return false;
  if (/^[\w.][\w.+-]*$/u.test(name)) return !builtins.includes(name);
  return name.includes("/") && !/[<>#=]/u.test(name);
}

/** Returns the position of the program's name, unless the line has a list, a pipeline or a subshell. */
function findProgram(line: string, env: CliHost["env"]): number | undefined {
  if (/[^ \t]/u.test(line.replaceAll(word, "")) || line.includes("\n")) return undefined;
  const name = [...line.matchAll(word)].find(([text]) => !assignment.test(text));
  return name !== undefined && isProgram(name[0], env) ? name.index : undefined;
}

export function shellJobWords(
  host: Pick<CliHost, "env" | "defaultShell">,
  words: readonly string[],
): readonly string[] {
  const [shell = ""] = userShell(host.env, host.defaultShell);
  const line = words.join(" ");
  const at = /\/(?:da)?sh$/u.test(shell) ? findProgram(line, host.env) : undefined;
  return at === undefined ? words : [`${line.slice(0, at)}exec ${line.slice(at)}`];
}
