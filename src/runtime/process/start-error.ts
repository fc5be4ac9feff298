/** Explains why a program cannot be started: Go's wording first, since people search for it, then the cause. */
import * as codes from "../../domain/errors/codes.ts";
import { accessSync, closeSync, constants, existsSync, openSync, readSync, statSync } from "node:fs";
import { delimiter, join } from "node:path";
import { ChildError } from "../../lib/errors/child-error.ts";
import { messageOf, errnoOf } from "../../lib/errors.ts";
import { programCandidates } from "../windows/command-line.ts";
import { isWindows } from "../windows/system.ts";

/** Linux reads this much of a file to find its format. */
const headBytes = 256;

const errnoTexts: Readonly<Record<string, string>> = {
  E2BIG: "argument list too long",
  EACCES: "permission denied",
  EAGAIN: "resource temporarily unavailable",
  EISDIR: "is a directory",
  ELOOP: "too many levels of symbolic links",
  EMFILE: "too many open files",
  ENAMETOOLONG: "file name too long",
  ENFILE: "too many open files in system",
  ENOENT: "no such file or directory",
  ENOEXEC: "exec format error",
  ENOMEM: "cannot allocate memory",
  ENOTDIR: "not a directory",
  EPERM: "operation not permitted",
  ERR_INVALID_ARG_VALUE: "invalid argument (an argument or a variable contains a NUL byte)",
  ETXTBSY: "text file busy",
};

/** Returns the file that `program` names, searching the `PATH` of `env` for a name without a slash. */
export function findProgram(program: string, env: Readonly<NodeJS.ProcessEnv>): string | undefined {
  if (isWindows) return programCandidates(program, env).find((path) => isExecutableFile(path));
  if (program.includes("/")) return program;
  const folders = (env["PATH"] ?? "").split(delimiter).filter((folder) => folder !== "");
  return folders.map((folder) => join(folder, program)).find((path) => isExecutableFile(path));
}

function isExecutableFile(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

export function notFoundError(program: string): ChildError {
  const cause = { code: "ENOENT" };
  return new ChildError(
    `exec: ${JSON.stringify(program)}: ${codes.programNotFound.text} in ${isWindows ? "%PATH%" : "$PATH"}`,
    {
      cause,
    },
  );
}

/** Translates the runtime's failure to execute the file at `path`. */
export function startError(path: string, cause: unknown): ChildError {
  const code = errnoOf(cause);
  const hint = isWindows ? undefined : diagnose(path, code);
  const reason = errnoTexts[code] ?? messageOf(cause);
  return new ChildError(`fork/exec ${path}: ${reason}${hint === undefined ? "" : ` (${hint})`}`, { cause });
}

/** Detects an executable text file that the kernel rejects for lack of `#!`. */
export function lacksInterpreterLine(path: string): boolean {
  const head = isExecutableFile(path) ? readHead(path) : undefined;
  return head !== undefined && !head.startsWith("#!") && !head.includes("\0");
}

function diagnose(path: string, code: string): string | undefined {
  if (!["EACCES", "ENOENT", "ENOEXEC"].includes(code) || !existsSync(path)) return undefined;
  if (!isExecutableFile(path)) {
    const isDirectory = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
    return isDirectory ? "it is a directory" : "this user has no permission to execute the file";
  }
  const head = readHead(path);
  if (head === undefined) return undefined;
  const interpreter = /^#![ \t]*([^ \t\n]*)/u.exec(head)?.[1];
  if (interpreter !== undefined) return interpreterProblem(interpreter, code);
  if (head.startsWith("\uFEFF#!")) return 'a byte order mark precedes "#!"';
  if (!head.includes("\0")) return 'a script must begin with a "#!" line, such as #!/bin/sh';
  if (code === "ENOENT") return "the program's dynamic loader is missing: it was built for another C library";
  return code === "ENOEXEC" ? "the file is not a program for this system and processor" : undefined;
}

function interpreterProblem(interpreter: string, code: string): string {
  if (interpreter === "") return 'the "#!" line names no interpreter';
  if (interpreter.endsWith("\r")) {
    return 'the "#!" line ends in CR LF: save the script with Unix line endings';
  }
  const problem = code === "ENOENT" ? "does not exist" : "cannot be executed";
  return `the interpreter ${JSON.stringify(interpreter)} of the "#!" line ${problem}`;
}

function readHead(path: string): string | undefined {
  let fd: number | undefined;
  try {
    fd = openSync(path, "r");
    const head = Buffer.alloc(headBytes);
    return head.toString("utf8", 0, readSync(fd, head));
  } catch {
    return undefined;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}
