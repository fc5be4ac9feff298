/** Counts the cores that this process can keep busy. */
import { availableParallelism } from "node:os";
import { readTextOrEmpty } from "./read-text.ts";

/** Returns the lesser of the CPU affinity and the cgroup CPU quotas, at least 1. */
export function usableCores(): number {
  return Math.max(1, Math.min(availableParallelism(), Math.floor(quotaCores(readTextOrEmpty))));
}

/** Returns the lowest quota of the process's cgroup and its ancestors. `read` returns "" for a missing file. */
export function quotaCores(read: (path: string) => string): number {
  const quotas = [Infinity];
  for (const line of read("/proc/self/cgroup").split("\n")) {
    const [, controllers, path = ""] = line.split(":");
    const segments = path.split("/").filter((one) => one !== "");
    for (let depth = 0; depth <= segments.length; depth += 1) {
      const file = (root: string, name: string): string =>
        read([root, ...segments.slice(0, depth), name].join("/"));
      if (controllers === "") quotas.push(ratio(file("/sys/fs/cgroup", "cpu.max").split(" ")));
      else if (controllers?.split(",").includes("cpu") === true)
        quotas.push(ratio(["quota", "period"].map((one) => file("/sys/fs/cgroup/cpu", `cpu.cfs_${one}_us`))));
    }
  }
  return Math.min(...quotas);
}

/** No limit is `max` in cgroup v2 and -1 in v1. */
function ratio([quota, period]: readonly string[]): number {
  const cores = Number(quota) / Number(period);
  return cores > 0 ? cores : Infinity;
}
