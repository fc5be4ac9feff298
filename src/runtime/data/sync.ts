/**
 * Makes files and directories durable. Every sync of the program goes through this file.
 *
 * On macOS, `fsync` leaves the data in the drive's cache, and only `F_FULLFSYNC` flushes that. Node's syncs use it.
 * Bun's do not, so there a call through the C library follows each sync, and blocks the thread.
 */
import type * as Ffi from "bun:ffi";
import {
  closeSync,
  constants,
  fdatasync,
  fdatasyncSync,
  fsync,
  fsyncSync,
  openSync,
  statSync,
} from "node:fs";
import { open } from "node:fs/promises";
import { constants as osConstants } from "node:os";
import { promisify } from "node:util";
import { must } from "../../lib/assert.ts";
import { cFunctions } from "../host/c-library.ts";
import { ignoreMissing } from "./missing-file.ts";
import { isWindows } from "../windows/system.ts";

const fullSyncCommand = 51; // F_FULLFSYNC
const library = cFunctions({
  fcntl: { args: ["i32", "i32"], returns: "i32" },
  __error: { args: [], returns: "ptr" },
});
const errnos = osConstants.errno;
/** Some file systems, such as SMB, lack the command. There the plain sync, which has succeeded, is all there is. */
const unsupportedErrnos = [
  errnos.ENOTSUP,
  errnos.EOPNOTSUPP,
  errnos.ENOTTY,
  errnos.EINVAL,
  errnos.ENOSYS,
  errnos.ENODEV,
];

/** True where O_DSYNC makes a write durable in one call. Elsewhere it is missing, or weaker than a sync. */
const syncsOnWrite = process.platform === "linux";

/** Flag for opening a file whose writes are followed by `finishWrite`. */
export const writeThroughFlag: number = syncsOnWrite ? constants.O_DSYNC : 0;

/** Makes a write to a file that was opened with `writeThroughFlag` durable. Returns `undefined` if it already is. */
export function finishWrite(fd: number): Promise<void> | undefined {
  return syncsOnWrite ? undefined : syncData(fd);
}

/** Like `finishWrite`, but blocks. */
export function finishWriteNow(fd: number): void {
  if (syncsOnWrite) return;
  fdatasyncSync(fd);
  flushDriveCache(fd);
}

/** Syncs a file's contents and size. */
export async function syncData(fd: number): Promise<void> {
  await promisify(fdatasync)(fd);
  flushDriveCache(fd);
}

/** Syncs a file or directory with all its metadata. */
export async function syncAll(fd: number): Promise<void> {
  await promisify(fsync)(fd);
  flushDriveCache(fd);
}

/** Syncs a directory's entries. Ignores a missing directory. */
export async function syncDirectory(path: string): Promise<void> {
  // Windows cannot open directories, and does not need them synced.
  if (isWindows) return;
  const handle = await open(path, "r").catch(ignoreMissing);
  if (handle === undefined) return;
  try {
    await syncAll(handle.fd);
  } finally {
    await handle.close();
  }
}

/** Syncs the file or directory at `path`, and blocks meanwhile. */
export function syncPathNow(path: string): void {
  if (isWindows && statSync(path).isDirectory()) return;
  // Windows syncs only a file that is open for writing.
  const fd = openSync(path, isWindows ? "r+" : "r");
  try {
    fsyncSync(fd);
    flushDriveCache(fd);
  } finally {
    closeSync(fd);
  }
}

function flushDriveCache(fd: number): void {
  const functions = process.platform === "darwin" ? library() : undefined;
  if (functions === undefined) return;
  const { read } = process.getBuiltinModule("bun:ffi") as typeof Ffi;
  // Fetched first, so that no other call can change errno before it is read.
  const errnoAddress = must(functions["__error"]() ?? undefined, "every thread has an errno");
  runFullSync(() => (functions.fcntl(fd, fullSyncCommand) === -1 ? read.i32(errnoAddress) : 0));
}

/** Runs `F_FULLFSYNC` through `call`, which returns its errno or 0. Throws a failure as `node:fs` would. */
export function runFullSync(call: () => number): void {
  let errno = call();
  while (errno === errnos.EINTR) errno = call();
  if (errno === 0 || unsupportedErrnos.includes(errno)) return;
  const code = Object.entries(errnos).find(([, value]) => value === errno)?.[0] ?? `errno ${errno}`;
  throw Object.assign(new Error(`${code}: failed to flush the drive's cache, fcntl`), {
    code,
    errno: -errno,
    syscall: "fcntl",
  });
}
