import { messageOf, errnoOf } from "../../lib/errors.ts";
/** Formats file errors as Go does: "open FILE: no such file or directory". */

const texts: Readonly<Record<string, string>> = {
  ENOENT: "no such file or directory",
  EACCES: "permission denied",
  EPERM: "operation not permitted",
  EISDIR: "is a directory",
  ENOTDIR: "not a directory",
  EEXIST: "file exists",
  ENOSPC: "no space left on device",
  EROFS: "read-only file system",
  EMFILE: "too many open files",
  ELOOP: "too many levels of symbolic links",
  ENAMETOOLONG: "file name too long",
};

/** Returns the reason without operation and path. An unknown error keeps its own message. */
export function goReason(error: unknown): string {
  return texts[errnoOf(error)] ?? messageOf(error);
}

/** `operation` is Go's name for it, such as "open". */
export function goFileErrorMessage(operation: string, path: string, error: unknown): string {
  // In Go, opening a directory succeeds and reading it fails.
  const failed = errnoOf(error) === "EISDIR" && operation === "open" ? "read" : operation;
  return `${failed} ${path}: ${goReason(error)}`;
}
