/** Tests tools/install.mjs with the real npm, in a project whose packages are local archives. */
import { afterEach, beforeEach, expect, test } from "bun:test";
import { execFile, execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import description from "../../package.json" with { type: "json" };
import { reportingNode } from "../support/node-version.ts";
import { ownEnv } from "../support/npm-environment.ts";

const installing = 'proconsul: installing the dependencies with "npm ci"';
let tree = "";

function put(path: string, content: string | object): void {
  mkdirSync(dirname(join(tree, path)), { recursive: true });
  const text = typeof content === "string" ? content : JSON.stringify(content);
  writeFileSync(join(tree, path), text, { mode: 0o755 });
}

/** Writes a project with the repository's `start` script. Its Bun is a stub until the install script has run. */
function writeProject(toolVersion: string): void {
  const bun = { version: "1.0.0", bin: { bun: "bin/bun.exe" } };
  put("bun/package.json", { name: "bun", ...bun, scripts: { postinstall: "node install.js" } });
  put("bun/bin/bun.exe", "#!/bin/sh\nexit 1\n");
  put("bun/install.js", 'require("fs").writeFileSync("bin/bun.exe", "#!/bin/sh\\necho bun $*\\n");');
  put("tool/package.json", { name: "tool", version: toolVersion });
  for (const name of ["bun", "tool"]) execFileSync("tar", ["-czf", `${name}.tgz`, name], { cwd: tree });
  const local = {
    name: "app",
    version: "1.0.0",
    dependencies: { bun: "file:bun.tgz" },
    devDependencies: { tool: "file:tool.tgz" },
  };
  const { start, test: script } = description.scripts;
  const scripts = { start, test: script, prepack: "node tools/install.mjs" };
  put("package.json", { ...local, scripts, allowScripts: { "file:bun.tgz": true } });
  put("package-lock.json", {
    lockfileVersion: 3,
    packages: {
      "": local,
      "node_modules/bun": { ...bun, resolved: "file:bun.tgz", hasInstallScript: true },
      "node_modules/tool": { version: toolVersion, resolved: "file:tool.tgz", dev: true },
    },
  });
}

beforeEach(() => {
  tree = mkdtempSync(join(tmpdir(), "fresh clone #1 "));
  cpSync(join(import.meta.dirname, "../../tools/install.mjs"), join(tree, "tools/install.mjs"));
  put(".npmrc", "audit=false\nfund=false\nupdate-notifier=false\noffline=true\ncache=.cache\n");
  put("bin/proconsul", "#!/bin/sh\necho proconsul $*\n");
  writeProject("1.0.0");
});

afterEach(() => rmSync(tree, { recursive: true }));

function npm(
  words: string,
  variables: NodeJS.ProcessEnv = {},
): Promise<{ readonly isOk: boolean; readonly stdout: string; readonly stderr: string }> {
  const options = { cwd: tree, env: { ...ownEnv, ...variables } };
  return new Promise((resolve) => {
    execFile("npm", ["--silent", ...words.split(" ")], options, (error, stdout, stderr) =>
      resolve({ isOk: error === null, stdout, stderr }),
    );
  });
}

test("every script installs first, except those that the installation runs", () => {
  const others = Object.entries(description.scripts).filter(
    ([, command]) => !command.startsWith("node tools/install.mjs "),
  );
  expect(others.map(([name]) => name)).toEqual(["prepare"]);
});

test.each(["start", "test"])("npm %s stops on an older Node than `engines` names", async (script) => {
  const oldest = Number(description.engines.node.slice(">=".length));
  const { isOk, stdout, stderr } = await npm(script, reportingNode(`${oldest - 1}.9.0`));
  expect({ isOk, stdout, stderr }).toEqual({
    isOk: false,
    stdout: "",
    stderr: `proconsul: Node ${oldest} or newer is required, but this is Node ${oldest - 1}.9.0\n`,
  });
  expect(existsSync(join(tree, "node_modules"))).toBe(false);
});

test("two commands in a fresh clone install once, and again only after the lockfile changes", async () => {
  const both = await Promise.all([npm("start"), npm("test -- dns")]);
  expect(both.map(({ stdout }) => stdout)).toEqual([
    "proconsul agent -dev\n",
    "bun tools/runner/main.ts dns\n",
  ]);
  expect(both.filter(({ stderr }) => stderr.includes(installing))).toHaveLength(1);
  expect((await npm("test")).stderr).toBe("");
  writeProject("2.0.0");
  expect((await npm("start")).stderr).toBe("");
  expect((await npm("test")).stderr).toContain(`${installing} (missing or outdated: tool)`);
}, 120_000);

test("npm's settings and the lock of a killed installation do not get in the way", async () => {
  put("dist/install.lock", execFileSync("sh", ["-c", "echo $$"], { encoding: "utf8" }));
  put("user.npmrc", "allow-scripts=esbuild\n");
  const { stdout } = await npm("test", {
    NODE_ENV: "production",
    npm_config_ignore_scripts: "true",
    npm_config_userconfig: join(tree, "user.npmrc"),
  });
  expect(stdout).toBe("bun tools/runner/main.ts\n");
  expect(existsSync(join(tree, "node_modules/tool"))).toBe(true);
}, 120_000);

test("a dry run of npm pack installs, and its output stays JSON", async () => {
  const report = JSON.parse((await npm("pack --dry-run --json")).stdout) as object;
  expect(Object.values(report)).toMatchObject([{ name: "app" }]);
  expect(existsSync(join(tree, "node_modules/tool"))).toBe(true);
}, 120_000);

test("a failed installation stops the script and names the command to retry", async () => {
  rmSync(join(tree, "bun.tgz"));
  expect(await npm("start")).toEqual({
    isOk: false,
    stdout: "",
    stderr: expect.stringMatching(/&& npm ci\n$/u),
  });
}, 120_000);
