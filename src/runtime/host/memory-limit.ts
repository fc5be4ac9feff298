import { totalmem } from "node:os";
import { cgroupFolders, type ReadText } from "./cgroups.ts";
import { readTextOrEmpty } from "./read-text.ts";

/** Returns the memory that this process may use: the host's, or its control groups' limit. */
export function memoryLimitBytes(): number {
  // On Linux, the runtime takes a soft limit for a hard one, and misses those of parent groups.
  const limit =
    process.platform === "linux" ? cgroupLimitBytes(readTextOrEmpty) : process.constrainedMemory();
  return Math.min(totalmem(), limit || Infinity);
}

/**
 * Returns the lowest limit of the process's cgroup and its ancestors. `memory.high` counts, since the kernel always
 * throttles a group above it. The soft limit of cgroup v1 does not: it applies only while the host lacks memory.
 */
export function cgroupLimitBytes(read: ReadText): number {
  const limits = cgroupFolders(read, "").flatMap((folder) => [
    read(`${folder}/memory.max`),
    read(`${folder}/memory.high`),
  ]);
  const v1 = cgroupFolders(read, "memory").map((folder) => ({
    folder,
    limit: read(`${folder}/memory.limit_in_bytes`),
  }));
  const innermost = v1.findLast(({ limit }) => limit !== "");
  // Covers the ancestors that a container cannot see.
  const inherited =
    innermost && /^hierarchical_memory_limit (\d+)$/mu.exec(read(`${innermost.folder}/memory.stat`))?.[1];
  // No limit is `max` in cgroup v2, and about 2^63 in v1.
  return Math.min(
    ...[...limits, ...v1.map(({ limit }) => limit), inherited].map((text) => Number(text) || Infinity),
  );
}
