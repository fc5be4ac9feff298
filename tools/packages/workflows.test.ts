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

interface Step {
  readonly name?: string;
  readonly if?: string;
  readonly uses?: string;
  readonly with?: { readonly "artifact-ids"?: string };
  readonly run?: string;
}

interface Job {
  readonly needs?: string | readonly string[];
  readonly if?: string;
  readonly permissions: object;
  readonly steps: readonly Step[];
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

const allJobs: Readonly<Record<string, Job>> = jobs;

/** Content of the tested executables. */
const programs = { amd64: "tested on x86-64", arm64: "tested on Arm" };
const indexDigest = `sha256:${"a".repeat(64)}`;

function testedHashes(hasArm: boolean) {
  const hashOf = (text: string): string => digest("sha256", Buffer.from(text));
  return { TESTED: hashOf(programs.amd64), TESTED_ARM64: hasArm ? hashOf(programs.arm64) : "" };
}

/**
 * Runs a script with a `gh` and a `docker` that print their arguments to stderr. `docker cp` returns the file of `cwd`
 * that has the container's name.
 */
function runScript(script: string, { cwd = folderWith({}), env = {} }) {
  const stub = `#!/bin/sh\necho "$*" >&2\n[ "$1" = cp ] && exec tar -cf - "\${2%:*}"\necho '"${indexDigest}"'\n`;
  const PATH = `${folderWith({ "bin/gh": stub, "bin/docker": stub })}/bin:${process.env["PATH"]}`;
  return spawnSync("bash", ["-e", "-c", script], { cwd, env: { PATH, ...env }, encoding: "utf8" });
}

function runStep(job: Job, name: string, options: Parameters<typeof runScript>[1]) {
  return runScript(job.steps.find((step) => step.name?.startsWith(name))?.run ?? "exit 9", options);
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
    assets: ["test", "native", "build", "images", "arm64"],
    registry: ["native", "images", "arm64", "assets"],
    npm: ["build", "assets", "registry"],
  });

  for (const { uses, run } of publishers.flatMap(([, job]) => job.steps)) {
    if (uses === undefined)
      expect(run).not.toMatch(
        /npx|npm (?:run|ci|install)|docker (?:run|build|buildx (?!imagetools))\b|apt-get/u,
      );
    else expect(uses).toMatch(/^actions\/(?:download-artifact|attest|setup-node)@/u);
  }
});

test("only a failure of the Arm job lets the release continue", () => {
  const ancestorsOf = (name: string): readonly string[] =>
    [allJobs[name]?.needs ?? []].flat().flatMap((parent) => [parent, ...ancestorsOf(parent)]);
  const afterArm = Object.keys(allJobs).filter((name) => ancestorsOf(name).includes("arm64"));
  expect(afterArm).toEqual(["assets", "registry", "npm"]);

  // Without a status function, GitHub skips a job if any of its ancestors failed.
  const requiredBy = (name: string): readonly string[] => {
    if (!afterArm.includes(name)) return ancestorsOf(name);
    const [status, ...terms] = (allJobs[name]?.if ?? "").replaceAll(/\$\{\{ | \}\}/gu, "").split(" && ");
    expect(status).toBe("!cancelled()");
    const parents = terms.map((term) => /^needs\.(\w+)\.result == 'success'$/u.exec(term)?.[1] ?? term);
    return parents.flatMap((parent) => [parent, ...requiredBy(parent)]);
  };
  for (const name of afterArm)
    expect(new Set(requiredBy(name))).toEqual(new Set(ancestorsOf(name).filter((one) => one !== "arm64")));

  const armSteps = afterArm
    .flatMap((name) => allJobs[name]?.steps ?? [])
    .filter((step) => step.with?.["artifact-ids"]?.includes("needs.arm64"));
  expect(armSteps.map((step) => step.if)).toEqual(Array(2).fill("needs.arm64.result == 'success'"));
});

const hasPackagers = haveProgram("dpkg", ["--version"]) && haveProgram("rpm", ["--version"]);

/** Writes the native files of one architecture. The file of the kind `altered` has an untested executable. */
function writeNativeFiles(target: string, arch: "amd64" | "arm64", altered?: string): void {
  const contentOf = (kind: string): string =>
    folderWith({
      proconsul: `${arch} ${kind}` === altered ? "other" : programs[arch],
      "man/page": "",
      "THIRD-PARTY-LICENSES": "",
    });
  const request = { root, version: "1.0.0-rc.1", variant: "native", arch, timeS: 1e9, target } as const;

  for (const kind of ["deb", "rpm"] as const) makePackage(kind, { ...request, content: contentOf(kind) });
  // The archive of version 0 always has the tested executable, and must not stand in for the other.
  for (const [version, kind] of Object.entries({ "1.0.0-rc.1": "tar", "0": "decoy" })) {
    const archive = packFiles({ folder: contentOf(kind), paths: ["proconsul"], timeS: 1e9 });
    const platform = arch === "amd64" ? "linux-x64" : "linux-arm64";
    writeFileSync(join(target, `proconsul-${version}-${platform}-native.tar.gz`), archive);
  }
}

/** Runs the step that checks the files and adds those for Arm. */
function checkAssets({ hasArm, altered }: { readonly hasArm: boolean; readonly altered?: string }) {
  const cwd = folderWith({ "RELEASE-NOTES.md": "Notes.\n" });
  writeNativeFiles(cwd, "amd64", altered);
  writeChecksums(cwd);
  const RUNNER_TEMP = folderWith(hasArm ? { "arm64/images-arm64.tar": "" } : {});
  if (hasArm) writeNativeFiles(join(RUNNER_TEMP, "arm64"), "arm64", altered);

  const env = { GITHUB_REF_NAME: "v1.0.0-rc.1", RUNNER_TEMP, ...testedHashes(hasArm) };
  return { cwd, ...runStep(jobs.assets, "Check", { cwd, env }) };
}

test
  .skipIf(!hasPackagers)
  .each(["amd64 tar", "amd64 deb", "amd64 rpm", "arm64 tar", "arm64 deb", "arm64 rpm"])(
  "an untested executable in the %s file fails the check",
  (altered) => {
    expect(checkAssets({ hasArm: true, altered })).toMatchObject({ status: 1, stderr: "" });
  },
);

test.skipIf(!hasPackagers).each([
  {
    hasArm: true,
    added: [
      "proconsul-1.0.0-rc.1-linux-arm64-native.tar.gz",
      "proconsul-native-1.0.0-rc.1.aarch64.rpm",
      "proconsul-native_1.0.0-rc.1_arm64.deb",
    ],
    notes: /^Notes\.\n$/u,
  },
  { hasArm: false, added: [], notes: /^Notes\.\n\nThis release has no native files or images for arm64/u },
])("a release lists all its files in its checksums (Arm: $hasArm)", ({ hasArm, added, notes }) => {
  const { cwd, status, stderr } = checkAssets({ hasArm });
  expect({ status, stderr }).toEqual({ status: 0, stderr: "" });

  const armFiles = readdirSync(cwd).filter((name) => /arm64|aarch64/u.test(name));
  expect(armFiles.toSorted()).toEqual([...added]);
  expect(readFileSync(join(cwd, "RELEASE-NOTES.md"), "utf8")).toMatch(notes);

  const sums = readFileSync(join(cwd, "SHA256SUMS"), "utf8");
  rmSync(join(cwd, "SHA256SUMS"));
  expect(sums).toBe(writeChecksums(cwd));
});

test.skipIf(process.platform !== "linux").each([
  ["1.0.0", "--verify-tag --title"],
  ["1.0.0-rc.1", "--verify-tag --prerelease --latest=false --title"],
])("the release of %s is marked", (version, flags) => {
  expect(runStep(jobs.assets, "Create", { env: { GITHUB_REF_NAME: `v${version}` } }).stderr).toContain(flags);
});

/** Runs the step that pushes an image, whose executables are `contents`. */
function pushImage(hasArm: boolean, contents = programs) {
  const GITHUB_OUTPUT = join(folderWith({}), "output");
  const env = {
    GITHUB_REF_NAME: "v1.0.0",
    GITHUB_REPOSITORY: "Owner/Name",
    GITHUB_OUTPUT,
    IMAGE: "native",
    ...testedHashes(hasArm),
  };
  const { status, stderr } = runStep(jobs.registry, "Push", { env, cwd: folderWith(contents) });
  const pushes = stderr.split("\n").filter((line) => /^(?:push|buildx imagetools create) /u.test(line));
  return { status, stderr, GITHUB_OUTPUT, pushes };
}

test.skipIf(process.platform !== "linux")("the Arm job's images cannot replace those for x86-64", () => {
  expect(pushImage(true).stderr.match(/images-\w+\.tar/gu)).toEqual(["images-arm64.tar", "images-amd64.tar"]);
});

test.skipIf(process.platform !== "linux").each([
  { hasArm: true, arches: ["amd64", "arm64"] },
  { hasArm: false, arches: ["amd64"] },
])("an image's tag has the version, and covers $arches", ({ hasArm, arches }) => {
  const tag = "ghcr.io/owner/name:1.0.0-native";
  const parts = arches.map((arch) => `${tag}-${arch}`);
  const { status, pushes, GITHUB_OUTPUT } = pushImage(hasArm);

  expect(status).toBe(0);
  expect(pushes).toEqual([
    ...arches.map((arch) => `push --platform linux/${arch} ${tag}-${arch}`),
    `buildx imagetools create --tag ${tag} ${parts.join(" ")}`,
  ]);
  expect(readFileSync(GITHUB_OUTPUT, "utf8")).toBe(`name=ghcr.io/owner/name\ndigest=${indexDigest}\n`);
});

test.skipIf(process.platform !== "linux").each(["amd64", "arm64"])(
  "an untested executable in the image for %s stops every push",
  (arch) => {
    expect(pushImage(true, { ...programs, [arch]: "other" })).toMatchObject({ status: 1, pushes: [] });
  },
);

test.skipIf(process.platform !== "linux").each([
  [programs.arm64, ["save --output out/images-arm64.tar proconsul:native-arm64 proconsul:native-full-arm64"]],
  ["other", []],
])("both images are saved only with the tested executable (%s)", (content, saved) => {
  const cwd = folderWith({ native: programs.arm64, "native-full": content });
  writeFileSync(join(cwd, "archive"), packFiles({ folder: cwd, paths: ["native"], timeS: 1e9 }));
  const script = `'${root}/tools/packages/release-images.sh' archive "$TESTED_ARM64" arm64 out`;
  const env = { GITHUB_SERVER_URL: "", GITHUB_REPOSITORY: "", ...testedHashes(true) };

  const { status, stderr } = runScript(script, { cwd, env });
  expect(stderr.split("\n").filter((line) => line.startsWith("save "))).toEqual([...saved]);
  expect(status).toBe(saved.length === 0 ? 1 : 0);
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
