/** Checks the workflows, and runs the publishing steps against stand-ins. */
import { afterAll, expect, test } from "bun:test";
import { execFile, spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { parse } from "yaml";
import { haveProgram } from "../harness/needs.ts";
import { writeChecksums } from "./artifacts.ts";
import { digest } from "./formats/entry.ts";
import { makePackage } from "./linux-packages.ts";
import { packFiles } from "./tarballs.ts";
import { createFolder, tar } from "./testing/files.ts";

interface Job {
  readonly needs?: readonly string[];
  readonly permissions: object;
  readonly steps: readonly { readonly name?: string; readonly uses?: string; readonly run?: string }[];
}

const root = join(import.meta.dirname, "../..");
const scratch = mkdtempSync(join(tmpdir(), "proconsul-workflows-"));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));
const folderWith = createFolder.bind(undefined, scratch);

const folder = join(root, ".github/workflows");
const workflows = readdirSync(folder).map((name) => join(folder, name));
const { jobs } = parse(readFileSync(join(folder, "release.yml"), "utf8")) as {
  readonly jobs: Readonly<Record<"assets" | "registry" | "npm", Job>>;
};

const TESTED = digest("sha256", Buffer.from("tested"));

/** Runs a step with a `gh` and a `docker` that only print their arguments to stderr. */
function runStep(job: Job, name: string, { cwd = folderWith({ program: "tested" }), env = {} }) {
  const stub = `#!/bin/sh\necho "$*" >&2\n[ "$1" = cp ] && exec tar -cf - program\necho "tag: digest: sha256:${"a".repeat(64)} size: 1"\n`;
  const PATH = `${folderWith({ "bin/gh": stub, "bin/docker": stub })}/bin:${process.env["PATH"]}`;
  const script = job.steps.find((step) => step.name?.startsWith(name))?.run ?? "exit 9";
  return spawnSync("bash", ["-e", "-c", script], { cwd, env: { PATH, ...env }, encoding: "utf8" });
}

test.skipIf(!haveProgram("actionlint", ["-version"]))("actionlint accepts the workflows", () => {
  expect(spawnSync("actionlint", workflows, { encoding: "utf8" })).toMatchObject({ status: 0, stdout: "" });
});

test("every action is pinned to a commit", () => {
  const actions = workflows.flatMap((path) => readFileSync(path, "utf8").match(/uses: \w.*/gu) ?? []);
  expect(actions).not.toBeEmpty();
  for (const action of actions) expect(action).toMatch(/@[\da-f]{40} # v\d+\.\d+\.\d+$/u);
});

test("a job that can publish waits for all tests, and neither fetches nor runs the repository's code", () => {
  const publishers = Object.entries(jobs).filter(([, job]) =>
    Object.values(job.permissions).includes("write"),
  );
  expect(Object.fromEntries(publishers.map(([name, { needs }]) => [name, needs]))).toEqual({
    assets: ["test", "native", "build", "images"],
    registry: ["native", "images", "assets"],
    npm: ["build", "assets", "registry"],
  });

  for (const { uses, run } of publishers.flatMap(([, job]) => job.steps)) {
    if (uses === undefined)
      expect(run).not.toMatch(/npx|npm (?:run|ci|install)|docker (?:run|build)|apt-get/u);
    else expect(uses).toMatch(/^actions\/(?:download-artifact|attest|setup-node)@/u);
  }
});

test.skipIf(!haveProgram("dpkg", ["--version"]) || !haveProgram("rpm", ["--version"])).each([
  ["no", 0],
  ["tar", 1],
  ["deb", 1],
  ["rpm", 1],
])("with an untested executable in %s file, the check exits with %d", (altered, status) => {
  const contentOf = (kind: string): string =>
    folderWith({
      proconsul: kind === altered ? "other" : "tested",
      "man/page": "",
      "THIRD-PARTY-LICENSES": "",
    });
  const cwd = folderWith({});
  const request = {
    root,
    version: "1.0.0-rc.1",
    variant: "native",
    arch: "amd64",
    timeS: 1e9,
    target: cwd,
  } as const;

  for (const kind of ["deb", "rpm"] as const) makePackage(kind, { ...request, content: contentOf(kind) });
  // The archive of version 0 always has the tested executable, and must not stand in for the other.
  for (const [version, kind] of Object.entries({ "1.0.0-rc.1": "tar", "0": "decoy" })) {
    const archive = packFiles({ folder: contentOf(kind), paths: ["proconsul"], timeS: 1e9 });
    writeFileSync(join(cwd, `proconsul-${version}-linux-x64-native.tar.gz`), archive);
  }
  writeChecksums(cwd);

  const env = { GITHUB_REF_NAME: "v1.0.0-rc.1", TESTED };
  expect(runStep(jobs.assets, "Check", { cwd, env })).toMatchObject({ status, stderr: "" });
});

test.skipIf(process.platform !== "linux").each([
  ["1.0.0", "--verify-tag --title"],
  ["1.0.0-rc.1", "--verify-tag --prerelease --latest=false --title"],
])("the release of %s is marked, and its image has only that tag", (version, flags) => {
  const GITHUB_OUTPUT = join(folderWith({}), "output");
  const env = {
    GITHUB_REF_NAME: `v${version}`,
    GITHUB_REPOSITORY: "Owner/Name",
    IMAGE: "native",
    TESTED,
    GITHUB_OUTPUT,
  };

  expect(runStep(jobs.assets, "Create", { env }).stderr).toContain(flags);

  const untested = runStep(jobs.registry, "Push", { env, cwd: folderWith({ program: "other" }) });
  expect([untested.status, untested.stderr.includes("push")]).toEqual([1, false]);

  const pushes = runStep(jobs.registry, "Push", { env }).stderr.match(/^push .*/gmu);
  expect(pushes).toEqual([`push ghcr.io/owner/name:${version}-native`]);
  expect(readFileSync(GITHUB_OUTPUT, "utf8")).toBe(
    `name=ghcr.io/owner/name\ndigest=sha256:${"a".repeat(64)}\n`,
  );
});

test.skipIf(process.platform !== "linux").each([
  ["1.0.0", "latest"],
  ["1.0.0-rc.1", "next"],
])("the workflow publishes %s as %s, and names its repository", async (released, distTag) => {
  const job = jobs.npm;
  expect(job.permissions).toEqual({ "id-token": "write" });

  const published: { readonly _attachments: Record<string, { readonly data: string }> }[] = [];
  using registry = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      if (request.method !== "PUT") return Response.json({}, { status: 404 });
      published.push((await request.json()) as (typeof published)[number]);
      return Response.json({});
    },
  });

  const manifest = { name: "sample", version: released, tag: "other", publishConfig: { tag: "other" } };
  const files = { "package.json": JSON.stringify(manifest), "bin/run": "", "text\n--version": "" };
  const home = folderWith({
    ".npmrc": `registry=${registry.url.href}\n//${registry.url.host}/:_authToken=test\nupdate-notifier=false\n`,
  });
  const cwd = folderWith({ "package.json": "{}", ".npmrc": "dry-run=true\n" });
  writeFileSync(
    join(cwd, `sample-${released}.tgz`),
    packFiles({ folder: folderWith(files), paths: Object.keys(files), prefix: "package", timeS: 1e9 }),
  );
  writeChecksums(cwd);

  // Inherits no npm setting, so that only the mock can receive the package.
  const env = {
    PATH: process.env["PATH"],
    HOME: home,
    TMPDIR: scratch,
    PACKAGE: "sample",
    GITHUB_REF_NAME: `v${released}`,
    GITHUB_SERVER_URL: "https://example.com",
    GITHUB_REPOSITORY: "owner/name",
  };
  await promisify(execFile)("bash", ["-e", "-c", job.steps.at(-1)?.run ?? ""], { cwd, env });

  const repository = { url: "git+https://example.com/owner/name.git" };
  expect(published).toMatchObject([
    { "dist-tags": { [distTag]: released }, versions: { [released]: { repository } } },
  ]);
  const tarball = Buffer.from(published[0]?._attachments[`sample-${released}.tgz`]?.data ?? "", "base64");
  expect(tar(tarball, "-tvzf")).toMatch(
    /^-rwx.* package\/bin\/run\n-rw-.* package\/package\.json\n-rw-.* package\/text\\n--version\n$/u,
  );
});
