import { errnoOf, ProconsulError } from "../errors.ts";

/** A child process failed to start. The message matches Go's: `exec: "x": executable file not found in $PATH`. */
export class ChildError extends ProconsulError {
  readonly code = "child";
}

/** Errno names, and the exit status with which a shell reports an unknown command. */
const missingCodes: ReadonlySet<string> = new Set(["ENOENT", "ENAMETOOLONG", "127"]);

/** Reports whether the `code` of the error, or of a cause, means that a program does not exist. */
export function isMissingProgram(error: unknown): boolean {
  return missingCodes.has(errnoOf(error)) || (error instanceof Error && isMissingProgram(error.cause));
}
