/**
 * The agent's data directory: node ID, exclusive lock and PID file.
 *
 * The lock file names its owner, and a stale lock is taken over. The Raft log has its own lock; this lock gives a clear
 * error before anything is opened.
 */
import { randomUUID } from "node:crypto";
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { ProconsulError, messageOf, errnoOf } from "../../lib/errors.ts";
import { isDiskFull } from "./disk-full.ts";
import { isSpecialFile } from "./special-file.ts";
import { isRunning, liveOwnerPid, ownerText } from "./lock-owner.ts";
import { syncPathNow } from "./sync.ts";
import { denyWriters } from "../windows/file-lock.ts";

/** The data directory cannot be used; the message says why and what to do. */
export class DataDirError extends ProconsulError {
  readonly code = "data-dir";
}

const uuidForm = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;

/** Creates the directory if needed and locks it until disposed. Throws `DataDirError`. */
export function claimDataDir(path: string): Disposable {
  try {
    mkdirSync(path, { recursive: true, mode: 0o700 });
    accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch (cause) {
    throw new DataDirError(`the data directory ${path} cannot be written: ${reason(cause)}`, { cause });
  }

  const lock = join(path, "proconsul.lock");
  let held: Disposable | undefined;
  const claim = {
    [Symbol.dispose]: () => {
      held?.[Symbol.dispose]();
      tryRemove(lock);
    },
  };

  for (let attempt = 0; ; attempt += 1) {
    try {
      writeFileSync(lock, ownerText(), { flag: "wx", mode: 0o600 });
      held = denyWriters(lock);
      return claim;
    } catch (cause) {
      // The agent must start even with a full disk. A server's Raft log has its own lock.
      if (isDiskFull(cause)) return claim;
      if (errnoOf(cause) !== "EEXIST") {
        throw new DataDirError(`the data directory ${path} cannot be written: ${reason(cause)}`, { cause });
      }

      const owner = readOwner(lock);
      if (attempt > 0 || owner !== undefined) {
        throw new DataDirError(
          `the data directory ${path} is in use by another agent (pid ${owner ?? "unknown"}); stop it, or choose another -data-dir`,
        );
      }
      rmSync(lock, { force: true });
    }
  }
}

function readOwner(lock: string): ReturnType<typeof liveOwnerPid> {
  try {
    return liveOwnerPid(lock);
  } catch (cause) {
    throw unreadable(lock, cause);
  }
}

function unreadable(file: string, cause: unknown): DataDirError {
  return new DataDirError(`${file} cannot be read: ${reason(cause)}`, { cause });
}

/**
 * Returns the configured node ID, else the stored one, else a new one from `make`, and persists it.
 *
 * A backup copy exists because a power failure can leave an empty file, and the cluster would not recognize a server
 * with a new ID. The copy only repairs a damaged file: deleting `node-id` requests a new ID.
 */
export function loadOrCreateNodeId(
  path: string,
  configured: string | undefined,
  make: () => string = randomUUID,
): string {
  const file = join(path, "node-id");
  const copy = join(path, "node-id.copy");
  const stored = readIfExists(file);
  const id =
    configured ??
    (stored === undefined ? make() : (parseNodeId(stored) ?? recoverNodeId(path, stored) ?? make()));
  if (parseNodeId(stored) !== id) writeSmallFile(file, id, configured !== undefined);
  if (readIfExists(copy) !== id) writeSmallFile(copy, id, true);
  return id;
}

/** Returns the ID of the last start, until `loadOrCreateNodeId` replaces it. Throws `DataDirError`. */
export function previousNodeId(path: string): string | undefined {
  return parseNodeId(readIfExists(join(path, "node-id.copy")));
}

/** Recovers the ID of a damaged file. Returns `undefined` if a client may generate a new one. Throws `DataDirError`. */
function recoverNodeId(path: string, stored: string): string | undefined {
  const file = join(path, "node-id");
  const before = previousNodeId(path);
  const left = stored.replaceAll("\0", "").trim();
  if (before !== undefined) return before;
  if (left !== "") throw new DataDirError(`the file ${file} holds no node id; remove it to get a new one`);
  if (!existsSync(join(path, "raft"))) return undefined;
  throw new DataDirError(
    `the file ${file} is empty: write this server's node id into it, which "operator raft list-peers" shows on another server, or remove it to get a new one`,
  );
}

function parseNodeId(text: string | undefined): string | undefined {
  const id = text?.trim().toLowerCase();
  return id !== undefined && uuidForm.test(id) ? id : undefined;
}

function readIfExists(file: string): string | undefined {
  try {
    return readFileSync(file, "utf8");
  } catch (cause) {
    if (errnoOf(cause) === "ENOENT") return undefined;
    throw unreadable(file, cause);
  }
}

/** Replaces the file atomically and durably. Throws `DataDirError`, except for a full disk if `canWait` is set. */
export function writeSmallFile(file: string, text: string, canWait: boolean): void {
  const aside = `${file}.tmp`;
  try {
    writeFileSync(aside, text, { mode: 0o600 });
    syncPathNow(aside);
    renameSync(aside, file);
    syncPathNow(dirname(file));
  } catch (cause) {
    if (canWait && isDiskFull(cause)) return;
    throw new DataDirError(`${file} cannot be written: ${reason(cause)}`, { cause });
  }
}

function reason(error: unknown): string {
  switch (errnoOf(error)) {
    case "ENOENT":
      return "no such file or directory";
    case "EACCES":
    case "EPERM":
      return "permission denied";
    case "EROFS":
      return "read-only file system";
    case "ENOSPC":
      return "no space left on device";
    case "ENOTDIR":
    case "EEXIST":
      return "not a directory";
    case undefined:
    default:
      return messageOf(error);
  }
}

/** Reports whether the pid file names another process that is running. */
export function isPidFileInUse(path: string): boolean {
  try {
    const pid = isSpecialFile(path) ? 0 : Number(readFileSync(path, "utf8"));
    return pid > 0 && pid !== process.pid && isRunning(pid);
  } catch {
    // It is absent, or the write will report the error.
    return false;
  }
}

/** Writes the pid file and removes it when disposed. Throws `DataDirError`. */
export function writePidFile(path: string): Disposable {
  try {
    writeFileSync(path, String(process.pid));
  } catch (cause) {
    if (isDiskFull(cause)) return { [Symbol.dispose]: () => tryRemove(path) };
    throw new DataDirError(`Could not open pid file: open ${path}: ${reason(cause)}`, { cause });
  }
  return { [Symbol.dispose]: () => tryRemove(path) };
}

/** Best effort: shutdown must not fail, and the next agent takes over a stale file. */
function tryRemove(path: string): void {
  try {
    if (!isSpecialFile(path)) rmSync(path, { force: true });
  } catch {
    // A file system that became read-only has already been reported.
  }
}
