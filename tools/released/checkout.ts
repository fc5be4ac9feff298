/** Unpacks a release, and replaces its product with the working tree's. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Part } from "./suites.ts";

export const root = join(import.meta.dirname, "../..");
/** Names the file to which each replaced part appends its name when it is used. */
export const usageVariable = "PROCONSUL_TEST_USAGE";

/** Modules through which tests reach a part. Error classes are among them, because `instanceof` compares identity. */
const cliModules = [
  "src/cli/run.ts",
  "src/cli/testing/fake-host.ts",
  "src/main/config-tools.ts",
  "src/main/snapshot-tools.ts",
  "src/runtime/cli/host.ts",
  "src/lib/errors/network-error.ts",
];
const libraryModules = ["src/sdk/client.ts", "src/sdk/consul.ts", "src/sdk/errors.ts", "src/sdk/testing.ts"];

/** Writes a script that records its start and becomes `program`. */
export function writeLauncher(path: string, program: string, usageFile: string): void {
  const quote = (word: string): string => `'${word.replaceAll("'", String.raw`'\''`)}'`;
  writeFileSync(path, `#!/bin/sh\necho program >>${quote(usageFile)}\nexec ${quote(program)} "$@"\n`, {
    mode: 0o755,
  });
}

function redirect(file: string, target: string, part: Part): void {
  if (!existsSync(file)) throw new Error(`the release lacks ${file}; update tools/released/checkout.ts`);
  writeFileSync(
    file,
    `import { appendFileSync } from "node:fs";
export * from ${JSON.stringify(join(root, target))};
// Tests give Deno no write access.
if (!("Deno" in globalThis)) appendFileSync(process.env.${usageVariable} ?? "/dev/null", "${part}\\n");
`,
  );
}

/** Unpacks `commit` into the new directory `tree`. Installs the npm packages that it locks. */
export function unpack(commit: string, tree: string): void {
  mkdirSync(tree);
  execFileSync("git", ["-C", root, "archive", `--output=${tree}.tar`, commit]);
  execFileSync("tar", ["-xf", `${tree}.tar`, "-C", tree]);
  execFileSync("node", ["tools/install.mjs"], { cwd: tree });
}

/** Unpacks `commit`, and replaces its program, its CLI and optionally its library. */
export function checkOut(commit: string, tree: string, library: "old" | "new"): void {
  unpack(commit, tree);
  // Without its entry module, the release's own program cannot run by mistake.
  for (const path of ["src/main.ts", "bin/proconsul"]) rmSync(join(tree, path));
  symlinkSync(join(root, "bin/proconsul"), join(tree, "bin/proconsul"));
  for (const path of cliModules) redirect(join(tree, path), path, "cli");
  if (library === "old") return;
  for (const path of libraryModules) redirect(join(tree, path), path, "library");
  // Tests bundle the library to run it in Node.
  const bundler = "tools/build/sdk.ts";
  redirect(join(tree, bundler), bundler, "library");
}
