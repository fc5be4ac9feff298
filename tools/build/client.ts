/**
 * Builds the npm package `proconsul-client` from the sources of `proconsul/client`.
 *
 *     npm run build:client                       writes the package to dist/client
 *     npm run build:client -- --branch client    also commits it to that branch
 *
 * npm cannot install a subdirectory of a git repository, but it can install a branch: `npm install git+URL#client`.
 */
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { buildSdk } from "./sdk.ts";

const root = join(import.meta.dirname, "../..");
const name = "proconsul-client";
const { version, license, engines } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
  readonly version: string;
  readonly license: string;
  readonly engines: unknown;
};

/** Has no scripts, so that npm installs it from git without a build. */
const manifest = {
  name,
  version,
  description:
    "A typed client for Proconsul and HashiCorp Consul: KV, service discovery, locks and leader election",
  keywords: ["consul", "proconsul", "service-discovery", "kv", "lock", "leader-election"],
  license,
  engines,
  type: "module",
  main: "./all.cjs",
  module: "./client.js",
  types: "./client.d.ts",
  exports: {
    ".": {
      require: { types: "./client.d.cts", default: "./all.cjs" },
      types: "./client.d.ts",
      default: "./client.js",
    },
    "./package.json": "./package.json",
  },
};

/** Builds the package into `folder`, replacing it. */
export async function buildClient(folder: string): Promise<void> {
  await buildSdk(folder, ["client"]);
  writeFileSync(join(folder, "package.json"), `${JSON.stringify(manifest, undefined, 2)}\n`);
  copyFileSync(join(root, "src/sdk/README.md"), join(folder, "README.md"));
  for (const file of ["LICENSE", "NOTICE"]) copyFileSync(join(root, file), join(folder, file));
}

/**
 * Commits the package in `folder` to a branch, unless the branch already has this content. Leaves the work tree and the
 * index alone. Earlier commits stay, since lock files refer to them. Throws if the branch holds anything else.
 */
export function commitClient(
  folder: string,
  target: { readonly repository: string; readonly branch: string },
): void {
  const scratch = mkdtempSync(join(tmpdir(), "client-index-"));
  const env = { ...process.env, GIT_INDEX_FILE: join(scratch, "index") };
  const git = (...args: readonly string[]): string =>
    execFileSync("git", args, { cwd: target.repository, env, encoding: "utf8", stdio: "pipe" }).trim();
  try {
    const ref = `refs/heads/${target.branch}`;
    const tip = (one: string): string =>
      git("for-each-ref", "--format=%(objectname)", one).split("\n")[0] ?? "";
    const local = tip(ref);
    // A fresh clone has only the remote's branch.
    const parent = local === "" ? tip(`refs/remotes/origin/${target.branch}`) : local;
    if (parent !== "" && !git("log", "-1", "--format=%s", parent).startsWith(`${name} `))
      throw new Error(`the branch ${target.branch} does not hold ${name}`);
    git(`--work-tree=${folder}`, "add", "--all", "--force");
    const tree = git("write-tree");
    const isSame = parent !== "" && git("rev-parse", `${parent}^{tree}`) === tree;
    const parents = parent === "" ? [] : ["-p", parent];
    git(
      "update-ref",
      ref,
      isSame ? parent : git("commit-tree", tree, ...parents, "-m", `${name} ${version}`),
      local,
    );
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

if (import.meta.main) {
  const { branch } = parseArgs({ options: { branch: { type: "string" } } }).values;
  const folder = join(root, "dist/client");
  await buildClient(folder);
  if (branch !== undefined) commitClient(folder, { repository: root, branch });
}
