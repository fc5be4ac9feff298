// @ts-check
/**
 * Installs the dependencies if they are missing or differ from package-lock.json. Every npm script runs this first.
 *
 *     node tools/install.mjs                 needs all packages
 *     node tools/install.mjs --production    accepts an installation without the development dependencies
 *
 * Plain JavaScript, because only Node is there before the installation. Writes only to stderr, since programs parse the
 * output of `npm pack`.
 */
import { spawnSync } from "node:child_process";
import { existsSync, linkSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

/** @typedef {Record<string, { version?: string, dev?: true, devOptional?: true, optional?: true }>} Packages */

const root = fileURLToPath(new URL("..", import.meta.url));
const bunFolder = join(root, "node_modules/bun");
/** Holds the process ID of a running installation. It is outside of node_modules, which `npm ci` empties. */
const lockPath = join(root, "dist/install.lock");
const lockPollMs = 200;
/** Overrides what the calling npm command passes down, such as the flags of `npm pack --dry-run --json`. */
const npmFlags = ["--include=dev", "--include=optional", "--dry-run=false", "--json=false", "--global=false"];
/** npm passes this setting down from the user's `.npmrc`, and then refuses it as a flag of `npm ci` (EALLOWSCRIPTS). */
const env = { ...process.env, npm_config_allow_scripts: "" };

/** @param {string} message */
function say(message) {
  process.stderr.write(`proconsul: ${message}\n`);
}

/**
 * Returns the text of a file, or `undefined` if it is missing.
 * @param {string} path
 */
function readText(path) {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    if (codeOf(error) === "ENOENT") return undefined;
    throw error;
  }
}

/** @param {unknown} error */
function codeOf(error) {
  return error instanceof Error && "code" in error ? error.code : undefined;
}

/** @param {string} lockfile */
function readPackages(lockfile) {
  /** @type {(text: string) => { packages?: Packages }} */
  const parse = JSON.parse;
  return parse(readText(join(root, lockfile)) ?? "{}").packages ?? {};
}

/** Returns the locked packages that are absent or have another version. */
function missingPackages() {
  // npm writes this list last, so an interrupted installation has none.
  const installed = readPackages("node_modules/.package-lock.json");
  const isProduction = process.argv.includes("--production");
  return Object.entries(readPackages("package-lock.json"))
    .filter(([path, { optional }]) => path !== "" && !optional)
    .filter(([, { dev, devOptional }]) => !(isProduction && (dev ?? devOptional)))
    .filter(([path, { version }]) => installed[path]?.version !== version || !existsSync(join(root, path)))
    .map(([path]) => path.replace(/^.*node_modules\//u, ""));
}

/** Until Bun's install script has run, its program is a stub that fails. */
function isBunReady() {
  return spawnSync(join(bunFolder, "bin/bun.exe"), ["--version"]).status === 0;
}

function isLockHeld() {
  const pid = Number(readText(lockPath));
  try {
    return pid > 0 && pid !== process.pid && process.kill(pid, 0);
  } catch (error) {
    return codeOf(error) === "EPERM";
  }
}

/** Waits for an installation in another terminal, and takes the lock until this process exits. */
async function lock() {
  const aside = `${lockPath}.${process.pid}`;
  mkdirSync(join(root, "dist"), { recursive: true });
  for (;;) {
    if (isLockHeld()) say(`waiting for the installation that holds ${lockPath}`);
    while (isLockHeld()) await sleep(lockPollMs);
    // A link appears with its content, so no other process reads an empty lock.
    writeFileSync(aside, String(process.pid));
    try {
      linkSync(aside, lockPath);
      process.on("exit", () => rmSync(lockPath, { force: true }));
      return;
    } catch (error) {
      if (codeOf(error) !== "EEXIST") throw error;
      if (!isLockHeld()) rmSync(lockPath, { force: true });
    } finally {
      rmSync(aside);
    }
  }
}

/**
 * Runs a command with its output on stderr, and exits if it fails.
 * @param {string} cwd
 * @param {string} program
 * @param {readonly string[]} args
 */
function run(cwd, program, args) {
  if (spawnSync(program, args, { cwd, env, stdio: ["ignore", 2, 2] }).status === 0) return;
  say(`the installation failed; to retry it, run: cd '${cwd}' && ${program} ${args[0]}`);
  process.exit(1);
}

async function main() {
  // npm only warns about `engines`.
  if (Number.parseInt(process.versions.node) < 26) {
    say(`Node 26 or newer is required, but this is Node ${process.versions.node}`);
    process.exit(1);
  }
  // An installed package has no lockfile, and its user's project provides the dependencies.
  if (!existsSync(join(root, "package-lock.json"))) return;
  if (!isLockHeld() && missingPackages().length === 0 && isBunReady()) return;
  await lock();
  const missing = missingPackages();
  if (missing.length > 0) {
    const what = missing.length > 3 ? `${missing.length} packages` : missing.join(", ");
    say(`installing the dependencies with "npm ci" (missing or outdated: ${what})`);
    run(root, "npm", ["ci", ...npmFlags]);
  }
  if (!isBunReady()) {
    say("running Bun's install script, which npm has skipped");
    run(bunFolder, "node", ["install.js"]);
  }
}

await main();
