import { expect, test } from "bun:test";
import { statSync, symlinkSync } from "node:fs";
import { openTempDirectory } from "../data/scratch-folder.ts";
import { createDirectory, readOwned, writeOwned } from "./files.ts";

test("an existing directory keeps its mode", async () => {
  using folder = openTempDirectory("proconsul-files-");
  for (const mode of [0o770, 0o700]) await createDirectory(`${folder.path}/a`, { mode });
  expect(statSync(`${folder.path}/a`).mode & 0o777).toBe(0o770);
});

test("a symbolic link reads as a missing file", async () => {
  using folder = openTempDirectory("proconsul-files-");
  await writeOwned(`${folder.path}/file`, "text", { mode: 0o600 });
  symlinkSync("file", `${folder.path}/link`);
  const texts = ["file", "link", "missing"].map((name) => readOwned(`${folder.path}/${name}`));
  expect(await Promise.all(texts)).toEqual(["text", undefined, undefined]);
});
