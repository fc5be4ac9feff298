import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Installs and compiles the current build, until this process exits. Returns the path of its launcher. */
export function installPackage(): string {
  const root = join(import.meta.dirname, "../..");
  const installed = mkdtempSync(join(tmpdir(), "proconsul-bench-package-"));
  process.on("exit", () => rmSync(installed, { recursive: true }));
  for (const path of [
    "bin",
    "dist/app",
    "package.json",
    "tools/compile.mjs",
    "tools/build/compiler-options.mjs",
  ])
    cpSync(join(root, path), join(installed, path), { recursive: true });
  symlinkSync(join(root, "node_modules"), join(installed, "node_modules"));
  execFileSync("node", ["tools/compile.mjs"], { cwd: installed, stdio: "inherit" });
  return join(installed, "bin/proconsul");
}
