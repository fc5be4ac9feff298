/**
 * Identifies the owner of a lock file despite PID reuse. After a reboot, an unrelated process with the same PID must
 * not lock the agent out.
 */
import { readFileSync, statSync } from "node:fs";
import { errnoOf } from "../../lib/errors.ts";
import { listProcesses, readProcess, type ProcessRow } from "../process/process-table.ts";
import { deniesWriters } from "../windows/file-lock.ts";

/** Linux's USER_HZ. */
const ticksPerSecond = 100;
/** Tolerance for comparing the process's start time with the lock file's mtime. */
const slackSeconds = 5;

/** Returns this process's lock file content: a line each for its PID, its start on Linux, and its start on macOS. */
export function ownerText(): string {
  return `${process.pid}\n${processStartId(process.pid) ?? ""}\n${findOnMac(process.pid)?.started ?? ""}`;
}

/** Returns the PID of the lock's owner, or `undefined` if the lock is stale. Propagates `fs` errors. */
export function liveOwnerPid(lock: string, findProcess = findOnMac): number | undefined {
  const text = readFileSync(lock, "utf8");
  const [first = "", beginning = "", macStart = ""] = text.split("\n");
  const pid = Number(first.trim());
  const isLocked = deniesWriters(lock);
  if (isLocked !== undefined) return isLocked ? pid : undefined;
  if (!Number.isInteger(pid) || pid <= 0 || pid === process.pid || !isRunning(pid)) return undefined;
  const listed = findProcess(pid);
  // Another agent may have taken over while `ps` ran.
  if (readFileSync(lock, "utf8") !== text) return liveOwnerPid(lock, findProcess);
  if ((listed ?? readProcess(pid))?.isZombie === true) return undefined;
  if (listed !== undefined && macStart !== "") return String(listed.started) === macStart ? pid : undefined;
  const isOwner = beginning === "" ? mayOwn(pid, lock) : processStartId(pid) === beginning;
  return isOwner ? pid : undefined;
}

/** macOS records the wall time of a process's start, and does not adjust it when the clock steps. */
function findOnMac(pid: number): ProcessRow | undefined {
  return process.platform === "darwin" ? listProcesses().find((row) => row.pid === pid) : undefined;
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
  const ticks = readProcess(pid)?.started;
  return ticks === undefined ? undefined : `${ticks} ${textOf("/proc/sys/kernel/random/boot_id")?.trim()}`;
}

/**
 * For a lock file with only a PID: reports whether the process is an agent that started before the file was written.
 */
function mayOwn(pid: number, lock: string): boolean {
  const command = textOf(`/proc/${pid}/cmdline`);
  const ticks = readProcess(pid)?.started;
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
