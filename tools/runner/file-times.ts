/**
 * Measures the CPU time of each test file in a process that runs several. `process.ts` preloads it.
 *
 * A file's time includes the imports that it is the first to load, but not its child processes.
 */
import { afterAll, afterEach } from "bun:test";
import { writeFileSync } from "node:fs";
import { relative } from "node:path";
import { fileTimesVariable } from "./process.ts";

const root = process.cwd();
const report = process.env[fileTimesVariable];
const msByFile: Record<string, number> = {};
let countedMs = 0;

afterEach(() => {
  const { user, system } = process.cpuUsage();
  const totalMs = (user + system) / 1_000;

  // Under `bun test`, `Bun.main` is the running test file.
  const path = relative(root, Bun.main);
  msByFile[path] = (msByFile[path] ?? 0) + totalMs - countedMs;
  countedMs = totalMs;
});

afterAll(() => {
  if (report !== undefined) writeFileSync(report, JSON.stringify(msByFile));
});
