/** Resource limits and usage of the host and this process. */
import { existsSync, readdirSync, readFileSync, type StatsFs } from "node:fs";
import { statfs } from "node:fs/promises";
import { freemem, totalmem, uptime } from "node:os";
import { pendingTimers } from "../clock.ts";

/** Returns the limit on open files, if the platform reports it. */
export function openFilesMax(): number | undefined {
  return readProcNumber("limits", /^Max open files\s+(\d+)/m);
}

/** Returns the size of the address space and its limit, if the platform reports them. */
export function virtualMemory(): {
  readonly bytes: number | undefined;
  readonly bytesMax: number | undefined;
} {
  const kibibytes = readProcNumber("status", /^VmSize:\s+(\d+)/m);
  return {
    bytes: kibibytes === undefined ? undefined : kibibytes * 1024,
    bytesMax: readProcNumber("limits", /^Max address space\s+(\d+|unlimited)/m),
  };
}

/** Returns the user and system time of all threads. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** Returns the start of the process in Unix seconds. */
export function startSeconds(): number {
  return Math.round(performance.timeOrigin) / 1_000;
}

/** Reads "unlimited" as the kernel's RLIM_INFINITY. */
function readProcNumber(file: string, pattern: RegExp): number | undefined {
  try {
    const text = pattern.exec(readFileSync(`/proc/self/${file}`, "utf8"))?.[1];
    if (text === "unlimited") return 2 ** 64;
    return text === undefined ? undefined : Number(text);
  } catch {
    return undefined; // No /proc on this system.
  }
}

export interface ProcessUsage {
  readonly heapBytes: number;
  readonly residentBytes: number;
  /** Timers, and open files and sockets. */
  readonly openResources: number;
}

/** A measurement needs a descriptor. While the process has none to spare, the previous result stands in. */
function orPrevious<T>(measure: () => T, initial: T): () => T {
  let previous = initial;
  return () => {
    try {
      previous = measure();
    } catch (error) {
      // Bun reports a failed read of `/proc` without a code.
      if (!(error instanceof Error)) throw error;
    }
    return previous;
  };
}

/** Measures this process, also at the limit on open files. */
export class ProcessMeter {
  readonly memory = orPrevious<Pick<NodeJS.MemoryUsage, "heapUsed" | "rss">>(() => process.memoryUsage(), {
    heapUsed: 0,
    rss: 0,
  });
  readonly descriptorCount = orPrevious(openDescriptors, 0);

  usage(): ProcessUsage {
    const { heapUsed, rss } = this.memory();
    const openResources = Object.values(this.openTasks()).reduce((sum, count) => sum + count, 0);
    return { heapBytes: heapUsed, residentBytes: rss, openResources };
  }

  /** Counts timers and open descriptors. Bun does not report active resources itself. */
  openTasks(): Readonly<Record<string, number>> {
    return { timers: pendingTimers(), "open files and sockets": this.descriptorCount() };
  }
}

/** Directories that list open file descriptors on Linux and macOS. */
const descriptorFolders = ["/proc/self/fd", "/dev/fd"];

function openDescriptors(): number {
  const folder = descriptorFolders.find((path) => existsSync(path));
  // Excludes the descriptor used to read the directory.
  return folder === undefined ? 0 : readdirSync(folder).length - 1;
}

/** Returns the used share of the limit on open files, from 0 to 1. */
export function descriptorShare(): number {
  try {
    return openDescriptors() / (openFilesMax() ?? Infinity);
  } catch {
    return 1; // Counting needs a descriptor too.
  }
}

/** Memory usage in bytes, keyed by metric name. */
export interface HostUsage {
  readonly memory: Readonly<Record<string, number>>;
  readonly uptimeSeconds: number;
}

export function hostUsage(): HostUsage {
  const total = totalmem();
  const free = freemem();
  return {
    memory: {
      total,
      available: free,
      free,
      used: total - free,
      used_percent: (100 * (total - free)) / total,
    },
    uptimeSeconds: Math.floor(uptime()),
  };
}

type Statfs = (path: string) => Promise<Pick<StatsFs, "bavail" | "bfree" | "blocks" | "bsize" | "frsize">>;

/** Measures the file system of `path` in bytes, keyed by metric name. The result is empty if that fails. */
export async function diskUsage(
  path: string,
  measure: Statfs = statfs,
): Promise<Readonly<Record<string, number>>> {
  try {
    const space = await measure(path);
    const blockBytes = space.frsize || space.bsize;
    const size = space.blocks * blockBytes;
    const available = space.bavail * blockBytes;
    const used = size - space.bfree * blockBytes;
    // As in `df`, the blocks reserved for root count neither as used nor as available.
    return { size, used, available, used_percent: used === 0 ? 0 : (100 * used) / (used + available) };
  } catch {
    return {}; // The directory was removed, or its disk failed.
  }
}
