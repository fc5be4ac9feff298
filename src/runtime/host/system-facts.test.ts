import { createServer } from "node:net";
import { expect, test } from "bun:test";
import { systemClock } from "../clock.ts";
import { diskUsage, ProcessMeter } from "./system-facts.ts";

test("counts timers and sockets while they are open", async () => {
  const meter = new ProcessMeter();
  const before = meter.usage().openResources;
  expect(before).toBeGreaterThanOrEqual(0);
  const timer = systemClock.after(60_000, () => undefined);
  expect(meter.usage().openResources).toBe(before + 1);
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  expect(meter.usage().openResources).toBeGreaterThan(before + 1);
  await new Promise((resolve) => server.close(resolve));
  timer[Symbol.dispose]();
  expect(meter.usage().openResources).toBeLessThanOrEqual(before + 1);
});

test("periodic measurements survive the limit on open files", () => {
  const code = `
    import { openSync } from "node:fs";
    import { ManualClock } from "../../lib/testing/manual-clock.ts";
    import { releaseMemoryWhenIdle } from "./memory-release.ts";
    import { descriptorShare, hostUsage, ProcessMeter } from "./system-facts.ts";
    const clock = new ManualClock();
    releaseMemoryWhenIdle(clock);
    const meter = new ProcessMeter();
    meter.usage();
    try {
      for (;;) openSync("/dev/null", "r");
    } catch {}
    clock.advance(5_000);
    hostUsage();
    const { residentBytes, openResources } = meter.usage();
    console.log(JSON.stringify([residentBytes > 0, openResources > 0, descriptorShare()]));`;
  const command = ["sh", "-c", 'ulimit -n 64 && exec "$0" -e "$1"', process.execPath, code];
  const { stdout, stderr } = Bun.spawnSync(command, { cwd: import.meta.dirname });
  expect(`${stderr.toString()}${stdout.toString()}`).toBe("[true,true,1]\n");
});

test("reports no disk usage for a missing directory", async () => {
  expect((await diskUsage(import.meta.dirname))["size"]).toBeGreaterThan(0);
  expect(await diskUsage(`${import.meta.dirname}/missing`)).toEqual({});
});

test("a disk with only root's blocks left is full", async () => {
  const space = { bsize: 1, frsize: 1, blocks: 100, bfree: 5, bavail: 0 };
  expect(await diskUsage("/", () => Promise.resolve(space))).toEqual({
    size: 100,
    used: 95,
    available: 0,
    used_percent: 100,
  });
});
