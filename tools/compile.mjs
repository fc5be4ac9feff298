// @ts-check
/**
 * Compiles the installed package's build into the executable `dist/app/build-HASH/proconsul`, which `bin/proconsul` runs
 * for agents. Only an executable maps its code and bytecode from disk: the agent starts in a third of the time and needs
 * a quarter less memory. The package cannot ship it, since it contains the runtime of one platform.
 *
 * npm runs this after the installation. It is optional: without the executable, the launcher runs the build itself.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("..", import.meta.url));
/** As in `buildExecutable` of tools/build/main.ts. */
const flags = [
  "--compile",
  "--format=esm",
  "--bytecode",
  "--splitting",
  "--minify-syntax",
  "--minify-whitespace",
  "--no-compile-autoload-dotenv",
  "--no-compile-autoload-bunfig",
];

/** Until Bun's own install script has run, `bun.exe` is a stub. The launcher then takes a platform package too. */
function findBun() {
  const folder = dirname(createRequire(import.meta.url).resolve("bun/package.json"));
  const scope = join(folder, "../@oven");
  const platforms = existsSync(scope) ? readdirSync(scope) : [];
  const programs = [join(folder, "bin/bun.exe"), ...platforms.map((name) => join(scope, name, "bin/bun"))];
  const bun = programs.find((program) => spawnSync(program, ["--version"]).status === 0);
  if (bun === undefined) throw new Error("the bun package has no program for this machine");
  return bun;
}

function compile() {
  const bun = findBun();
  const app = join(root, "dist/app");
  const build = join(app, readFileSync(join(app, "current"), "utf8").trim());
  const cwd = mkdtempSync(join(app, ".build-"));
  try {
    const aside = join(cwd, "proconsul");
    execFileSync(bun, ["build", ...flags, `--outfile=${aside}`, join(build, "main.js")], {
      cwd,
      stdio: "pipe",
    });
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
