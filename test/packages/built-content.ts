/** The executable and its man pages, built once for all package tests. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { writeExecutable, writeTexts } from "../../tools/packages/content.ts";
import { uiPlugin } from "../../tools/ui-plugin.ts";
import { atEnd } from "../support/at-end.ts";

const root = join(import.meta.dirname, "../..");
let built: Promise<string> | undefined;

/** Returns the directory, which lasts until the last test has ended. */
export function builtContent(): Promise<string> {
  return (built ??= build());
}

async function build(): Promise<string> {
  mkdirSync(join(root, "dist"), { recursive: true });
  const folder = mkdtempSync(join(root, "dist/test-content-"));
  atEnd(() => Promise.resolve(rmSync(folder, { recursive: true, force: true })));
  const sources = {
    root,
    cacheFolder: join(root, "dist/build-tools"),
    version: "0.0.1",
    ui: await uiPlugin(),
  };
  await writeTexts(sources, folder);
  await writeExecutable(sources, folder, process.arch === "arm64" ? "linux-arm64" : "linux-x64");
  return folder;
}
