import { expect, test } from "bun:test";
import { MemoryGuard, MemoryLimitError } from "../../lib/scheduling/memory-guard.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { cgroupLimitBytes } from "./memory-limit.ts";
import { Heap } from "../../lib/scheduling/heap.ts";
import { processMemory } from "./process-memory.ts";

const [v1, v2] = ["4:memory:/a/b:c\n0::/\n", "0::/a/b:c\n"];

test.each<[string, string, Record<string, string>, number]>([
  ["no cgroups", "", {}, Infinity],
  ["v2 with only a reservation", v2, { "a/b:c/memory.max": "max\n", "a/b:c/memory.low": "100\n" }, Infinity],
  ["v2 with a parent's limit", v2, { "a/memory.max": "200\n", "a/b:c/memory.max": "300\n" }, 200],
  ["v2 with throttling", v2, { "a/b:c/memory.high": "200\n", "a/b:c/memory.max": "300\n" }, 200],
  [
    "v1 with a soft limit",
    v1,
    { "memory/memory.limit_in_bytes": "300\n", "memory/memory.soft_limit_in_bytes": "100\n" },
    300,
  ],
  [
    "v1 with a parent's limit",
    v1,
    { "memory/a/memory.limit_in_bytes": "200\n", "memory/a/b:c/memory.limit_in_bytes": "300\n" },
    200,
  ],
  [
    "v1 with a hidden parent",
    v1,
    {
      "memory/memory.limit_in_bytes": "300\n",
      "memory/memory.stat": "rss 1\nhierarchical_memory_limit 200\n",
    },
    200,
  ],
])("reads the memory limit: %s", (...[, groups, files, bytes]) => {
  const read = (path: string): string =>
    path === "/proc/self/cgroup" ? groups : (files[path.replace("/sys/fs/cgroup/", "")] ?? "");
  expect(cgroupLimitBytes(read)).toBe(bytes);
});

test("a guard follows a changed memory limit, and reads it once a second", async () => {
  const limit = { bytes: 1, readCount: 0 };
  const limitBytes = (): number => {
    limit.readCount += 1;
    return limit.bytes;
  };
  const time = new ManualClock();
  const clock = Object.assign(time, { heap: new Heap({ ...processMemory, limitBytes }, time) });
  const step = (guard: MemoryGuard): void => {
    guard.recordBytes(2 ** 20);
    guard.requireRoom();
  };
  expect(() => step(new MemoryGuard(clock))).toThrow(MemoryLimitError);

  Object.assign(limit, { bytes: Infinity, readCount: 0 });
  const guard = new MemoryGuard(clock);
  for (let count = 0; count < 5; count += 1) step(guard);
  expect(limit.readCount).toBe(1);

  limit.bytes = 1;
  await clock.pass(1_000);
  expect(() => step(guard)).toThrow(MemoryLimitError);
});

test("a guard refuses nothing before a collection has shown what is live", () => {
  const time = new ManualClock();
  const memory = { ...processMemory, limitBytes: () => 100, usedBytes: () => 91 };
  const guard = new MemoryGuard(Object.assign(time, { heap: new Heap(memory, time) }));
  guard.recordBytes(2 ** 20);

  expect(() => guard.requireRoom()).not.toThrow();
});
