import { ProconsulError } from "../errors.ts";

/** A file operation failed. The message matches Go's: "open FILE: no such file or directory". */
export class FileError extends ProconsulError {
  readonly code = "file";
}

/** Handles the failure of a cleanup, which must neither fail the work nor hide its error. Rethrows a bug. */
export function ignoreFileError(error: unknown): undefined {
  if (!(error instanceof FileError)) throw error;
  return undefined;
}
