/** Finds the control groups that limit this process. Source: cgroups(7). */

/** Returns "" for a missing file. */
export type ReadText = (path: string) => string;

/**
 * Returns the directories of the process's cgroup and its ancestors, from the root down. `controller` is "" for
 * cgroup v2. Some may not exist: a container can have its own group at the root, whichever path `/proc` names.
 */
export function cgroupFolders(read: ReadText, controller: string): readonly string[] {
  const root = controller === "" ? "/sys/fs/cgroup" : `/sys/fs/cgroup/${controller}`;
  return read("/proc/self/cgroup")
    .split("\n")
    .flatMap((line) => {
      const [, controllers, ...path] = line.split(":");
      if (controllers?.split(",").includes(controller) !== true) return [];
      const segments = [
        root,
        ...path
          .join(":")
          .split("/")
          .filter((one) => one !== ""),
      ];
      return segments.map((_, depth) => segments.slice(0, depth + 1).join("/"));
    });
}
