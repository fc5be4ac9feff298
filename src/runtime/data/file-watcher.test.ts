import { expect, test } from "bun:test";
import { mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { watchFiles, type FileWatch } from "./file-watcher.ts";

/** Longer than the poll interval plus the debounce delay. */
const longMs = 12_000;

test("notifies only when a file is written, added, replaced or removed", async () => {
  const folder = mkdtempSync(join(tmpdir(), "watch-"));
  const file = join(folder, "one.json");
  const other = join(folder, "sub.txt");
  writeFileSync(file, "{}");
  const clock = new ManualClock();
  let count = 0;
  let watch: FileWatch | undefined;
  const after = async (change: () => void): Promise<number> => {
    const before = count;
    change();
    clock.advance(longMs);
    clock.advance(longMs);
    await watch?.settled();
    return count - before;
  };
  {
    using _ = (watch = await watchFiles([file], { clock, changed: () => (count += 1) }));
    expect(await after(() => undefined)).toBe(0);
    expect(await after(() => writeFileSync(file, '{"a":1}'))).toBe(1);
    expect(await after(() => writeFileSync(other, "x"))).toBe(0);
    expect(
      await after(() => {
        writeFileSync(`${file}.new`, '{"b":1}');
        renameSync(`${file}.new`, file);
      }),
    ).toBe(1);
    expect(
      await after(() => {
        rmSync(file);
        symlinkSync(other, file);
      }),
    ).toBe(1);
    expect(await after(() => rmSync(file))).toBe(1);
    expect(await after(() => writeFileSync(file, "{}"))).toBe(1);
  }
  expect(await after(() => writeFileSync(file, "{ }"))).toBe(0);
  expect(clock.timerCount).toBe(0);
  {
    using _ = (watch = await watchFiles([folder], { clock, changed: () => (count += 1) }));
    expect(await after(() => writeFileSync(join(folder, "two.json"), "{}"))).toBe(1);
    expect(await after(() => rmSync(join(folder, "two.json")))).toBe(1);
  }
  rmSync(folder, { recursive: true });
});

test("tolerates a missing directory", async () => {
  const folder = join(tmpdir(), `watch-none-${process.pid}`);
  const clock = new ManualClock();
  let count = 0;
  using watch = await watchFiles([join(folder, "a.json")], { clock, changed: () => (count += 1) });
  clock.advance(longMs);
  await watch.settled();
  expect(count).toBe(0);
});
