/** Maps disk and LMDB errors to `StorageError`. */
import { existsSync, statfsSync } from "node:fs";
import { DecodeError, messageOf, errnoOf } from "../../lib/errors.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";

/** With less free space than this, an I/O error is treated as a full disk. */
const fullDiskBytes = 16_777_216;

/**
 * Unwraps LMDB's generic commit error. It holds a promise of the real cause, which crashes the process if unhandled.
 */
export async function commitError(error: unknown): Promise<unknown> {
  if (!(error instanceof Error) || !("commitError" in error)) return error;
  try {
    await error.commitError;
  } catch (cause) {
    return cause;
  }
  return error;
}

/** LMDB reports a short write as an I/O error, so a full disk must be detected separately. */
export function isNearlyFull(path: string): boolean {
  if (!existsSync(path)) return false;
  const { bavail, bsize } = statfsSync(path);
  return bavail * bsize < fullDiskBytes;
}

/** Returns the error for a full disk or an exceeded quota. */
export function diskFullError(path: string, options?: ErrorOptions): StorageError {
  return new StorageError("full", `no space left for the raft log in ${path}`, options);
}

/** Turns a failure to read or decode `file` into `StorageError` "corrupt". Returns any other error unchanged. */
export function toDamage(error: unknown, file: string): unknown {
  const code = errnoOf(error);
  const problem = error instanceof DecodeError ? error.message : unreadable[code];
  return problem === undefined
    ? error
    : new StorageError("corrupt", `${file} is damaged: ${problem}`, { cause: error });
}

/** EBADMSG and EUCLEAN are the checksum and structure errors of ext4 and XFS. */
const unreadable: Readonly<Record<string, string>> = {
  ENOENT: "it is missing",
  EIO: "the disk cannot read it",
  EBADMSG: "the file system cannot read it",
  EUCLEAN: "the file system cannot read it",
};

/** Classifies a disk or LMDB error. `wasNearlyFull` is the disk's state before the failed write. */
export function toLogStoreError(error: unknown, path: string, wasNearlyFull = false): StorageError {
  if (error instanceof StorageError) return error;
  const text = messageOf(error);
  const code = error instanceof Error && "code" in error ? error.code : undefined;
  const mentions = (...words: readonly (string | number)[]): boolean =>
    words.some((word) => word === code || (typeof word === "string" && text.includes(word)));
  const cause = { cause: error };
  if (
    mentions("ENOSPC", 28, "No space left", "MDB_MAP_FULL", "EDQUOT", 122) ||
    (mentions("EIO", 5, "Input/output error") && (wasNearlyFull || isNearlyFull(path)))
  ) {
    return diskFullError(path, cause);
  }
  if (mentions("EROFS", 30, "EACCES", 13, "EPERM", "Read-only file system", "Permission denied")) {
    return new StorageError("read-only", `the raft log in ${path} cannot be written: ${text}`, cause);
  }
  if (
    error instanceof DecodeError ||
    mentions("MDB_CORRUPTED", "MDB_INVALID", "MDB_PAGE_NOTFOUND", "MDB_VERSION_MISMATCH")
  ) {
    return new StorageError("corrupt", `the raft log in ${path} is damaged: ${text}`, cause);
  }
  return new StorageError("failed", `the raft log in ${path} failed: ${text}`, cause);
}
