/** Stages the content of archives and packages: the executable, its license and its man pages. */
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BunPlugin } from "bun";
import { buildExecutable, buildNative, commitOf } from "../build/main.ts";
import { withoutCrashUpload } from "./crash-upload.ts";
import { withoutInvalidSignature } from "./formats/mach-o.ts";
import { helpPages } from "./help-pages.ts";
import { writeLicenses } from "./licenses.ts";
import { writeManPages } from "./man-pages.ts";
import { fetchPlatform, type PlatformName } from "./platforms.ts";

/** Build inputs. */
export interface Sources {
  /** Directory of `package.json`. */
  readonly root: string;
  /** Cache directory for tools and runtimes. */
  readonly cacheFolder: string;
  readonly version: string;
  /** The web UI, which is the same for all platforms. */
  readonly ui: BunPlugin;
  /** Selects the native build, which exists only for `nativePlatform`. A `program` is copied, and not compiled. */
  readonly native?: { readonly program?: string | undefined } | undefined;
}

/** Time of all files without a commit. tar warns about each file with the time 0. */
const fallbackDate = "2000-01-01T00:00:00Z";

/** Returns the last commit's Unix time. It is used for all files, which makes builds reproducible. */
export function commitTimeS(root: string): number {
  const { buildDate } = commitOf(root);
  return Math.floor(Date.parse(buildDate === "" ? fallbackDate : buildDate) / 1000);
}

/** Writes the files that all platforms share. */
export async function writeTexts({ root, version }: Omit<Sources, "ui">, folder: string): Promise<void> {
  const date = new Date(commitTimeS(root) * 1000).toISOString().slice(0, 10);
  writeManPages(join(folder, "man"), await helpPages(root), { version, date });
  for (const name of ["LICENSE", "NOTICE"]) copyFileSync(join(root, name), join(folder, name));
  writeLicenses(root, folder);
}

/** Writes the executable for one platform, replacing the previous one, and returns its path. */
export async function writeExecutable(
  { root, cacheFolder, ui, native }: Sources,
  folder: string,
  name: PlatformName,
): Promise<string> {
  if (native?.program !== undefined) {
    const copy = join(folder, "proconsul");
    copyFileSync(native.program, copy);
    return copy;
  }

  const options = { entry: join(root, "src/main.ts"), outFolder: folder, ...commitOf(root), ui };
  if (native !== undefined) return buildNative(options);

  const path = await buildExecutable(options, await fetchPlatform(name, { root, folder: cacheFolder }));
  if (name.startsWith("macos-")) writeFileSync(path, withoutInvalidSignature(readFileSync(path)));
  if (name.startsWith("windows-")) writeFileSync(path, withoutCrashUpload(readFileSync(path)));
  return path;
}
