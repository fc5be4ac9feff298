import { errnoOf, ProconsulError } from "../errors.ts";

/** A child process failed to start. The message matches Go's: `exec: "x": executable file not found in $PATH`. */
export class ChildError extends ProconsulError {
  readonly code = "child";
}

const missingErrnos: ReadonlySet<string> = new Set(["ENOENT", "ENAMETOOLONG"]);
/** A shell's exit status for an unknown command. From any other program, it proves that the program exists. */
const unknownCommandStatus = "127";

/** Reports whether the `code` of the error, or of a cause, means that the program in `argv` does not exist. */
export function isMissingProgram(error: unknown, argv: readonly string[]): boolean {
  const code = errnoOf(error);
  if (missingErrnos.has(code) || (code === unknownCommandStatus && argv[0] === "sh")) return true;
  return error instanceof Error && isMissingProgram(error.cause, argv);
}
