import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parsedFile } from "./parsed-file.ts";

const folder = mkdtempSync(join(tmpdir(), "parsed-file-"));
afterAll(() => rmSync(folder, { recursive: true }));

test.each([0, 60_000])("parses each content of a file once, %d ms after the write", async (ageMs) => {
  const path = join(folder, `age-${ageMs}`);
  const parsed: string[] = [];
  const load = parsedFile(
    path,
    (text) => parsed.push(text),
    () => Date.now() + ageMs,
  );
  const replace = (text: string): void => {
    writeFileSync(`${path}.new`, text);
    utimesSync(`${path}.new`, 1, 1);
    renameSync(`${path}.new`, path);
  };

  for (const change of [
    () => writeFileSync(path, "created"),
    () => writeFileSync(path, "edited"),
    () => replace("one"),
    () => replace("two"),
    () => replace("two"),
    () => rmSync(path),
    () => replace("back"),
  ]) {
    change();
    await Promise.all([load(), load(), load()]);
  }

  expect(parsed).toEqual(["created", "edited", "one", "two", "", "back"]);
});

test("sees rapid edits of the same size, and keeps the last one if a read fails", async () => {
  const path = join(folder, "rapid");
  const load = parsedFile(path, Number);
  for (let digit = 0; digit <= 9; digit += 1) {
    writeFileSync(path, String(digit));
    expect(await load()).toBe(digit);
  }

  rmSync(path);
  mkdirSync(path);
  expect(await load()).toBe(9);
});
