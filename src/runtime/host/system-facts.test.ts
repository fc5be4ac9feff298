import { createServer } from "node:net";
import { expect, test } from "bun:test";
import { systemClock } from "../clock.ts";
import { hostUsage, processUsage } from "./system-facts.ts";

test("counts timers and sockets while they are open", async () => {
  const before = processUsage().openResources;
  expect(before).toBeGreaterThanOrEqual(0);
  const timer = systemClock.after(60_000, () => undefined);
  expect(processUsage().openResources).toBe(before + 1);
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  expect(processUsage().openResources).toBeGreaterThan(before + 1);
  await new Promise((resolve) => server.close(resolve));
  timer[Symbol.dispose]();
  expect(processUsage().openResources).toBeLessThanOrEqual(before + 1);
});

test("periodic measurements survive the limit on open files", () => {
  const code = `
    import { openSync } from "node:fs";
    import { ManualClock } from "../../lib/testing/manual-clock.ts";
    import { releaseMemoryWhenIdle } from "./memory-release.ts";
    import { descriptorShare, hostUsage, processUsage } from "./system-facts.ts";
    const clock = new ManualClock();
    releaseMemoryWhenIdle(clock);
    processUsage();
    try {
      for (;;) openSync("/dev/null", "r");
    } catch {}
    clock.advance(5_000);
    hostUsage("/");
    const { residentBytes, openResources } = processUsage();
    console.log(JSON.stringify([residentBytes > 0, openResources > 0, descriptorShare()]));`;
  const command = ["sh", "-c", 'ulimit -n 64 && exec "$0" -e "$1"', process.execPath, code];
  const { stdout, stderr } = Bun.spawnSync(command, { cwd: import.meta.dirname });
  expect(`${stderr.toString()}${stdout.toString()}`).toBe("[true,true,1]\n");
});

test("reports no disk usage for a missing directory", () => {
  expect(hostUsage(import.meta.dirname).disk["size"]).toBeGreaterThan(0);
  const { disk, memory } = hostUsage(`${import.meta.dirname}/missing`);
  expect(disk).toEqual({});
  expect(memory["total"]).toBeGreaterThan(0);
});
