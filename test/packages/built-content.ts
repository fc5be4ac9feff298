/** The executable and its man pages, built once for all package tests. */
import { copyFileSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { writeExecutable, writeTexts } from "../../tools/packages/content.ts";
import { writeLicenses } from "../../tools/packages/licenses.ts";
import { uiPlugin } from "../../tools/build/ui-plugin.ts";
import { atEnd } from "../support/at-end.ts";
import { programVariable } from "../../tools/harness/program.ts";
import { toolCache } from "../../tools/harness/tool-cache.ts";

const root = join(import.meta.dirname, "../..");
let built: Promise<string> | undefined;
let copied: string | undefined;

/** Returns the directory, with the test runner's executable if there is one. It lasts until the last test ends. */
export function builtContent(): Promise<string> {
  const executable = process.env[programVariable];
  return executable === undefined ? releaseContent() : Promise.resolve((copied ??= copy(executable)));
}

/** Like `builtContent`, but always built as for a release, and with the man pages. */
export function releaseContent(): Promise<string> {
  return (built ??= build());
}

function copy(executable: string): string {
  const folder = createFolder();
  copyFileSync(executable, join(folder, "proconsul"));
  writeLicenses(root, folder);
  return folder;
}

function createFolder(): string {
  mkdirSync(join(root, "dist"), { recursive: true });
  const folder = mkdtempSync(join(root, "dist/test-content-"));
  atEnd(() => Promise.resolve(rmSync(folder, { recursive: true, force: true })));
  return folder;
}

async function build(): Promise<string> {
  const folder = createFolder();
  const sources = {
    root,
    cacheFolder: toolCache,
    version: "0.0.1",
    ui: await uiPlugin(),
  };
  await writeTexts(sources, folder);
  await writeExecutable(sources, folder, process.arch === "arm64" ? "linux-arm64" : "linux-x64");
  return folder;
}
