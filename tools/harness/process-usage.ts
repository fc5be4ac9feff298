/** Reads the CPU time and memory of a process from Linux's /proc. */
import { readdirSync, readFileSync } from "node:fs";
import { errnoOf } from "../../src/lib/errors.ts";

/** Returns the CPU time of all threads. */
export function cpuSecondsOf(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ") ?? [];
  return (Number(fields[11] ?? 0) + Number(fields[12] ?? 0)) / 100;
}

/** Returns the ID and the exact CPU time of each living thread. `cpuSecondsOf` counts in steps of 10 ms. */
export function threadSecondsOf(pid: number): readonly (readonly [string, number])[] {
  return readdirSync(`/proc/${pid}/task`).flatMap((id) => {
    try {
      return [
        [id, Number(readFileSync(`/proc/${pid}/task/${id}/schedstat`, "utf8").split(" ")[0]) / 1e9] as const,
      ];
    } catch (error) {
      if (["ENOENT", "ESRCH"].includes(errnoOf(error))) return [];
      throw error;
    }
  });
}

const statusFields = { resident: "VmRSS", peak: "VmHWM", private: "RssAnon" } as const;

/** `private` excludes the executable and mapped files. */
export function memoryMibOf(pid: number, kind: keyof typeof statusFields): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(new RegExp(`${statusFields[kind]}:\\s+(\\d+)`, "u").exec(status)?.[1] ?? 0) / 1024;
}
