import { expect, test } from "bun:test";
import { quotaCores } from "./cores.ts";

const local = "/proc/self/cgroup";

test.each<[string, Record<string, string>, number]>([
  ["no cgroups", {}, Infinity],
  ["v2 without a limit", { [local]: "0::/\n", "/sys/fs/cgroup/cpu.max": "max 100000\n" }, Infinity],
  ["v2 in a container", { [local]: "0::/\n", "/sys/fs/cgroup/cpu.max": "150000 100000\n" }, 1.5],
  [
    "v2 with a lower limit on a parent",
    {
      [local]: "0::/a/b\n",
      "/sys/fs/cgroup/a/cpu.max": "200000 100000\n",
      "/sys/fs/cgroup/a/b/cpu.max": "400000 100000\n",
    },
    2,
  ],
  [
    "v1",
    {
      [local]: "4:cpu,cpuacct:/x\n",
      "/sys/fs/cgroup/cpu/cpu.cfs_quota_us": "300000\n",
      "/sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000\n",
    },
    3,
  ],
])("reads the CPU quota: %s", (_, files, cores) => {
  expect(quotaCores((path) => files[path] ?? "")).toBe(cores);
});
