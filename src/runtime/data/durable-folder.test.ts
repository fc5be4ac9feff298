import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { readdir, readFile, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DurableDirectory } from "./durable-folder.ts";

const root = mkdtempSync(join(tmpdir(), "durable-folder-"));
afterAll(() => rmSync(root, { recursive: true }));

test("reuses removed files without leaving stale content", async () => {
  const path = join(root, "reused");
  const folder = new DurableDirectory(path);
  for (let i = 0; i < 200; i += 1) {
    const text = JSON.stringify({ id: i, fill: "x".repeat(i % 7 === 0 ? 5000 : 200 - i) });
    await folder.replace(join(path, `s${i}`), text);
    expect(await readFile(join(path, `s${i}`), "utf8")).toBe(text.padEnd(4096));
    await folder.remove(join(path, `s${i}`));
    await folder.flush();
  }
  expect(await readdir(path)).toEqual([expect.stringMatching(/\.tmp$/u)]);
});

test("files and spares that were deleted from outside do not fail later changes", async () => {
  const path = join(root, "deleted");
  const folder = new DurableDirectory(path);
  for (const id of ["a", "b"]) await folder.replace(join(path, id), id);
  await folder.remove(join(path, "a"));
  await folder.flush();
  await rm(path, { recursive: true });
  await folder.remove(join(path, "b"));
  await folder.replace(join(path, "c"), "c");
  await folder.flush();
  expect(await readdir(path)).toEqual(["c"]);
});

test("two writers of one directory never share a temporary file", async () => {
  const names = ["tokens", "voters"];
  for (let round = 0; round < 10; round += 1) {
    const path = join(root, `shared-${round}`);
    await Promise.all(names.map((name) => new DurableDirectory(path).replace(join(path, name), name)));
    for (const name of names) expect((await readFile(join(path, name), "utf8")).trimEnd()).toBe(name);
  }
});

test("reuses a removed file only once its removal is durable", async () => {
  const path = join(root, "retired");
  const folder = new DurableDirectory(path);
  const inodeOfNew = async (name: string): Promise<number> => {
    await folder.replace(join(path, name), name);
    return (await stat(join(path, name))).ino;
  };

  const removed = await inodeOfNew("a");
  await folder.remove(join(path, "a"));
  expect(await inodeOfNew("b")).not.toBe(removed);

  await folder.flush();
  expect(await inodeOfNew("c")).toBe(removed);
});
