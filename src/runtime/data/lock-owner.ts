/**
 * Identifies the owner of a lock file despite PID reuse. After a reboot, an unrelated process with the same PID must
 * not lock the agent out.
 */
import { readFileSync, statSync } from "node:fs";
import { errnoOf } from "../../lib/errors.ts";
import { deniesWriters } from "../windows/file-lock.ts";

/** Linux's USER_HZ. */
const ticksPerSecond = 100;
/** Tolerance for comparing the process's start time with the lock file's mtime. */
const slackSeconds = 5;

/** Returns this process's lock file content: its PID and, if available, its start time. */
export function ownerText(): string {
  return `${process.pid}\n${processStartId(process.pid) ?? ""}\n`;
}

/** Returns the PID of the lock's owner, or `undefined` if the lock is stale. Propagates `fs` errors. */
export function liveOwnerPid(lock: string): number | undefined {
  const [first = "", beginning = ""] = readFileSync(lock, "utf8").split("\n");
  const pid = Number(first.trim());
  const isLocked = deniesWriters(lock);
  if (isLocked !== undefined) return isLocked ? pid : undefined;
  if (!Number.isInteger(pid) || pid <= 0 || pid === process.pid || !isRunning(pid)) return undefined;
  const isOwner = beginning === "" ? mayOwn(pid, lock) : processStartId(pid) === beginning;
  return isOwner ? pid : undefined;
}

export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return errnoOf(error) === "EPERM";
  }
}

/** Returns the process's start time in ticks since boot, followed by the boot ID. */
function processStartId(pid: number): string | undefined {
  const ticks = ticksOf(pid);
  return ticks === undefined ? undefined : `${ticks} ${textOf("/proc/sys/kernel/random/boot_id")?.trim()}`;
}

/** Reads field 22, `starttime`. Field 2 is a name in parentheses that may contain any character. */
function ticksOf(pid: number): number | undefined {
  const text = textOf(`/proc/${pid}/stat`);
  return text === undefined ? undefined : Number(text.slice(text.lastIndexOf(")") + 2).split(" ")[19]);
}

/**
 * For a lock file with only a PID: reports whether the process is an agent that started before the file was written.
 */
function mayOwn(pid: number, lock: string): boolean {
  const command = textOf(`/proc/${pid}/cmdline`);
  const ticks = ticksOf(pid);
  const uptime = textOf("/proc/uptime");
  // If in doubt, treat the lock as held.
  if (command === undefined || ticks === undefined || uptime === undefined) return true;
  const ageSeconds = Number(uptime.split(" ")[0]) - ticks / ticksPerSecond;
  const lockAgeSeconds = (Date.now() - statSync(lock).mtimeMs) / 1000;
  return /main\.ts|consul/u.test(command) && ageSeconds > lockAgeSeconds - slackSeconds;
}

function textOf(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch {
    // Not every platform has /proc.
    return undefined;
  }
}
