/** Counts the cores that this process can keep busy. */
import { availableParallelism } from "node:os";
import { cgroupFolders, type ReadText } from "./cgroups.ts";
import { readTextOrEmpty } from "./read-text.ts";

/** Returns the lesser of the CPU affinity and the cgroup CPU quotas, at least 1. */
export function usableCores(): number {
  return Math.max(1, Math.min(availableParallelism(), Math.floor(quotaCores(readTextOrEmpty))));
}

/** Returns the lowest quota of the process's cgroup and its ancestors. */
export function quotaCores(read: ReadText): number {
  return Math.min(
    ...cgroupFolders(read, "").map((folder) => ratio(read(`${folder}/cpu.max`).split(" "))),
    ...cgroupFolders(read, "cpu").map((folder) =>
      ratio(["quota", "period"].map((one) => read(`${folder}/cpu.cfs_${one}_us`))),
    ),
  );
}

/** No limit is `max` in cgroup v2 and -1 in v1. */
function ratio([quota, period]: readonly string[]): number {
  const cores = Number(quota) / Number(period);
  return cores > 0 ? cores : Infinity;
}
