/** Tests tools/compile.mjs with shell scripts in place of Bun. */
import { afterEach, beforeEach, expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

/** The content of `bun.exe` until Bun's install script has run. */
const stub = 'echo "not installed" >&2\nexit 1\n';
const compiler = `#!/bin/sh
[ "$1" = --eval ] || exit 0
echo '#!/bin/sh' >proconsul && chmod +x proconsul
`;

let modules = "";

function put(path: string, text: string): void {
  mkdirSync(dirname(join(modules, path)), { recursive: true });
  writeFileSync(join(modules, path), text, { mode: 0o755 });
}

function compile(): object {
  const cwd = join(modules, "proconsul");
  const env = { PATH: process.env["PATH"] };
  const { status, stderr } = spawnSync("node", ["tools/compile.mjs"], { cwd, env, encoding: "utf8" });
  return { status, stderr, files: readdirSync(join(cwd, "dist/app/build-1")).sort() };
}

beforeEach(() => {
  modules = join(mkdtempSync(join(tmpdir(), "my project ")), "node_modules");
  for (const path of ["bin/proconsul", "tools/compile.mjs", "tools/build/compiler-options.mjs"])
    put(`proconsul/${path}`, readFileSync(join(import.meta.dirname, "../..", path), "utf8"));
  put("proconsul/dist/app/current", "build-1\n");
  put("proconsul/dist/app/build-1/main.js", "");
  put("bun/package.json", "{}");
  put("bun/bin/bun.exe", stub);
});

afterEach(() => rmSync(dirname(modules), { recursive: true }));

const compiled = { status: 0, stderr: "", files: ["main.js", "proconsul"] };

test("compiles with the program that Bun's install script has chosen", () => {
  put("bun/bin/bun.exe", compiler);
  expect(compile()).toEqual(compiled);
});

test("compiles with a platform package that runs here if Bun's install script was skipped", () => {
  put("@oven/bun-linux-x64/bin/bun", "#!/missing/loader\n");
  put("@oven/bun-linux-x64-musl/bin/bun", compiler);
  expect(compile()).toEqual(compiled);
});

test("warns without failing if no Bun runs", () => {
  const stderr: unknown = expect.stringContaining("agents will start more slowly");
  expect(compile()).toEqual({ status: 0, stderr, files: ["main.js"] });
});
