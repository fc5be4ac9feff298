/** Maps disk errors to `StorageError`. */
import { DecodeError, messageOf, errnoOf } from "../../lib/errors.ts";
import { isDamage, StorageError } from "../../lib/errors/storage-error.ts";
import { isDiskFull } from "../data/disk-full.ts";

export function damageOf(problem: string, file: string, options?: ErrorOptions): StorageError {
  return new StorageError("corrupt", `${file} is damaged: ${problem}`, options);
}

/** Turns a failure to read or decode `file` into `StorageError` "corrupt". Returns any other error unchanged. */
export function toDamage(error: unknown, file: string): unknown {
  const code = errnoOf(error);
  const problem = error instanceof DecodeError ? error.message : unreadable[code];
  return problem === undefined ? error : damageOf(problem, file, { cause: error });
}

/** Returns the damage of `file` that `error` shows. Throws any other error. */
export function requireDamage(error: unknown, file: string): StorageError {
  const damage = toDamage(error, file);
  if (!isDamage(damage)) throw damage;
  return damage;
}

/** EBADMSG and EUCLEAN are the checksum and structure errors of ext4 and XFS. */
const unreadable: Readonly<Record<string, string>> = {
  ENOENT: "it is missing",
  EIO: "the disk cannot read it",
  EBADMSG: "the file system cannot read it",
  EUCLEAN: "the file system cannot read it",
};

/** Classifies the error of a write. */
export function toLogStoreError(error: unknown, path: string): StorageError {
  if (error instanceof StorageError) return error;
  const [text, cause] = [messageOf(error), { cause: error }];
  if (isDiskFull(error)) return new StorageError("full", `no space left for the raft log in ${path}`, cause);
  if (["EROFS", "EACCES", "EPERM"].includes(errnoOf(error))) {
    return new StorageError("read-only", `the raft log in ${path} cannot be written: ${text}`, cause);
  }
  return new StorageError("failed", `the raft log in ${path} failed: ${text}`, cause);
}
