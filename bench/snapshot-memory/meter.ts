/** Measures a process's unreclaimable memory: anonymous and shared pages, and files on tmpfs. */
import { readdirSync, readFileSync, readlinkSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { errnoOf } from "../../src/lib/errors.ts";

export const mib = 1024 * 1024;
const sampleIntervalMs = 10;

export interface MeteredProcess {
  readonly pid: number;
  /** The process's own TMPDIR, which counts as tmpfs. */
  readonly tempDir: string;
}

export interface Memory {
  readonly residentMib: number;
  readonly tmpfsMib: number;
  /** For a peak, this may be below the sum: the parts can peak at different times. */
  readonly totalMib: number;
}

export function subtract(memory: Memory, base: Memory): Memory {
  return {
    residentMib: memory.residentMib - base.residentMib,
    tmpfsMib: memory.tmpfsMib - base.tmpfsMib,
    totalMib: memory.totalMib - base.totalMib,
  };
}

/** Returns `undefined` if the file or its process is gone. /proc denies access to an exiting process. */
function ifPresent<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (["ENOENT", "ESRCH", "EACCES"].includes(errnoOf(error))) return undefined;
    throw error;
  }
}

/** Counts each file once, including deleted files that are still open. */
function tmpfsMibOf({ pid, tempDir }: MeteredProcess): number {
  const prefixes = [`${tempDir}/`, "/dev/shm/", "/memfd:"];
  const names = ifPresent(() => readdirSync(tempDir, { recursive: true, encoding: "utf8" })) ?? [];
  const paths = names.map((name) => join(tempDir, name));
  for (const descriptor of ifPresent(() => readdirSync(`/proc/${pid}/fd`)) ?? []) {
    const link = `/proc/${pid}/fd/${descriptor}`;
    const target = ifPresent(() => readlinkSync(link)) ?? "";
    if (prefixes.some((prefix) => target.startsWith(prefix))) paths.push(link);
  }

  const sizes = new Map<string, number>();
  for (const path of paths) {
    const stats = ifPresent(() => statSync(path));
    if (stats?.isFile() === true) sizes.set(`${stats.dev}:${stats.ino}`, stats.size);
  }
  return [...sizes.values()].reduce((sum, size) => sum + size, 0) / mib;
}

/** Reports no resident memory for a process that has exited. */
export function readMemory(subject: MeteredProcess): Memory & Record<"mappedMib" | "highWaterMib", number> {
  const status = ifPresent(() => readFileSync(`/proc/${subject.pid}/status`, "utf8")) ?? "";
  const field = (name: string): number =>
    Number(new RegExp(`${name}:\\s+(\\d+)`, "u").exec(status)?.[1] ?? 0) / 1024;

  const residentMib = field("RssAnon") + field("RssShmem");
  const tmpfsMib = tmpfsMibOf(subject);
  return {
    residentMib,
    tmpfsMib,
    totalMib: residentMib + tmpfsMib,
    mappedMib: field("RssFile"),
    highWaterMib: field("VmHWM"),
  };
}

/** Samples a process until disposed. The kernel's high-water mark reveals peaks between two samples. */
export class PeakMeter implements Disposable {
  readonly #subject: MeteredProcess;
  readonly #highest = { residentMib: 0, tmpfsMib: 0, totalMib: 0, mappedMib: 0, highWaterMib: 0 };
  readonly #timer = setInterval(() => this.#sample(), sampleIntervalMs);
  readonly #ownCommandLine = readFileSync("/proc/self/cmdline", "utf8");

  constructor(subject: MeteredProcess) {
    this.#subject = subject;
    // Resets the high-water mark; see proc(5).
    ifPresent(() => writeFileSync(`/proc/${subject.pid}/clear_refs`, "5"));
    this.#sample();
  }

  readPeak(): Memory {
    this.#sample();

    const { tmpfsMib, totalMib, mappedMib, highWaterMib } = this.#highest;
    const residentMib = Math.max(this.#highest.residentMib, highWaterMib - mappedMib);
    return { residentMib, tmpfsMib, totalMib: Math.max(totalMib, residentMib) };
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    // A child reports its parent's memory until the exec has finished.
    const commandLine = ifPresent(() => readFileSync(`/proc/${this.#subject.pid}/cmdline`, "utf8"));
    if (commandLine === this.#ownCommandLine) return;

    const memory = readMemory(this.#subject);
    for (const name of ["residentMib", "tmpfsMib", "totalMib", "mappedMib", "highWaterMib"] as const)
      this.#highest[name] = Math.max(this.#highest[name], memory[name]);
  }
}
