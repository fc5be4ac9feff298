/** Finds programs and builds command lines by the rules of Windows and cmd. */
import { win32 } from "node:path";
import { ChildError } from "../../lib/errors/child-error.ts";
import { cmdShell } from "./system.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** Extensions that Windows or cmd can execute, in cmd's order. */
const extensions = [".com", ".exe", ".bat", ".cmd"];

/** Reads a variable whose name has any case. The last one wins, since additions follow the inherited ones. */
function variable(env: Environment, name: string): string {
  return Object.entries(env).findLast(([key]) => key.toUpperCase() === name)?.[1] ?? "";
}

/** Returns the files that `program` may name, in search order. As in Go, the working directory is not searched. */
export function programCandidates(program: string, env: Environment): readonly string[] {
  const hasExtension = extensions.includes(win32.extname(program).toLowerCase());
  const names = hasExtension ? [program] : extensions.map((extension) => program + extension);
  if (/[\\/:]/u.test(program)) return names.map((name) => win32.normalize(name));
  const folders = variable(env, "PATH").replaceAll('"', "").split(";");
  return [...folders, systemFolder(env)]
    .filter((folder) => win32.isAbsolute(folder))
    .flatMap((folder) => names.map((name) => win32.join(folder, name)));
}

function systemFolder(env: Environment): string {
  return win32.join(variable(env, "SYSTEMROOT") || "C:\\Windows", "System32");
}

export interface CommandLine {
  readonly file: string;
  readonly args: readonly string[];
  /** Keeps the runtime from quoting `args`: cmd does not understand its backslashes. */
  readonly isVerbatim: boolean;
}

/** Runs a batch file, or a line after `cmdShell`, through cmd. Throws `ChildError` for unsafe arguments. */
export function commandLine(path: string, argv: readonly string[], env: Environment): CommandLine {
  const args = argv.slice(1);
  const throughCmd = (line: string): CommandLine => ({
    file: win32.join(systemFolder(env), cmdShell[0]),
    args: [...cmdShell.slice(1), `"${line}"`],
    isVerbatim: true,
  });
  if (/\.(?:bat|cmd)$/iu.test(path)) return throughCmd([path, ...args].map(batchWord).join(" "));
  if (cmdShell.every((word, at) => argv[at] === word)) {
    return throughCmd(argv.slice(cmdShell.length).join(" "));
  }
  return { file: path, args, isVerbatim: false };
}

function batchWord(word: string): string {
  if (/["%\r\n]/u.test(word)) {
    throw new ChildError("the path and arguments of a batch file cannot contain quotes, % or line breaks");
  }
  return /^[\w.:/\\@+-]+$/u.test(word) ? word : `"${word}"`;
}
