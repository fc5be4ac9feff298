/** Builds `dist/proconsul.exe`, the CLI and client agent for Windows on x86-64, on any Unix host. */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { buildExecutable, commitOf, type Platform } from "./build.ts";
import { writeLicenses } from "./packages/licenses.ts";

const root = join(import.meta.dirname, "..");
const runtimePackage = "@oven/bun-windows-x64";

/** Downloads the runtime that package-lock.json names into `cacheFolder`, unless cached. Throws if npm fails. */
export function windowsPlatform(cacheFolder: string): Platform {
  const { packages } = JSON.parse(readFileSync(join(root, "package-lock.json"), "utf8")) as {
    readonly packages: Readonly<Record<string, { readonly version: string; readonly integrity: string }>>;
  };
  const locked = packages[`node_modules/${runtimePackage}`];
  if (locked === undefined) throw new Error(`package-lock.json does not hold ${runtimePackage}`);
  const runtime = join(cacheFolder, `bun-${locked.version}.exe`);
  const platform = { target: "bun-windows-x64", runtime, lmdbAddon: null } as const;
  if (existsSync(runtime)) return platform;
  mkdirSync(cacheFolder, { recursive: true });
  const cwd = mkdtempSync(join(cacheFolder, ".fetch-"));
  try {
    const pack = ["pack", "--silent", `${runtimePackage}@${locked.version}`];
    const archive = join(cwd, execFileSync("npm", pack, { cwd, encoding: "utf8" }).trim());
    if (`sha512-${createHash("sha512").update(readFileSync(archive)).digest("base64")}` !== locked.integrity)
      throw new Error(`${runtimePackage} is not the package that package-lock.json names`);
    execFileSync("tar", ["-xzf", archive], { cwd });
    renameSync(join(cwd, "package/bin/bun.exe"), runtime);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
  return platform;
}

if (import.meta.main) {
  const options = { entry: join(root, "src/main.ts"), outFolder: join(root, "dist"), ...commitOf(root) };
  const path = await buildExecutable(options, windowsPlatform(join(root, "dist/build-tools")));
  writeLicenses(root, options.outFolder);
  console.log(path);
}
