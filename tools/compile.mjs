// @ts-check
/**
 * Compiles the installed package's build into the executable `dist/app/build-HASH/proconsul`, which `bin/proconsul` runs
 * for agents. Only an executable maps its code and bytecode from disk: the agent starts in a third of the time and needs
 * a quarter less memory. The package cannot ship it, since it contains the runtime of one platform.
 *
 * Users run this by choice. A failure is only a warning: without the executable, the launcher runs the build itself.
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { executableOptions } from "./build/compiler-options.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));

function findBun() {
  const env = { ...process.env, PROCONSUL_PRINT_RUNTIME: "1" };
  return execFileSync(join(root, "bin/proconsul"), { env, encoding: "utf8", stdio: "pipe" });
}

function compile() {
  const bun = findBun();
  const app = join(root, "dist/app");
  const build = join(app, readFileSync(join(app, "current"), "utf8").trim());
  const cwd = mkdtempSync(join(app, ".build-"));
  try {
    const aside = join(cwd, "proconsul");
    const options = executableOptions(join(build, "main.js"), { outfile: aside });
    execFileSync(bun, ["--eval", `await Bun.build(${JSON.stringify(options)})`], { cwd, stdio: "pipe" });
    // The launcher must never find an executable that this machine refuses to run.
    execFileSync(aside, ["version"], { cwd, stdio: "pipe" });
    renameSync(aside, join(build, "proconsul"));
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

// A checkout's build changes with every edit, and Windows cannot run the launcher.
const isWanted = !existsSync(join(root, "src")) && process.platform !== "win32";
try {
  if (isWanted && (process.env["PROCONSUL_SKIP_COMPILE"] ?? "") === "") compile();
} catch (error) {
  process.stderr.write(
    `proconsul: agents will start more slowly, because compiling failed: ${String(error)}\n`,
  );
}
