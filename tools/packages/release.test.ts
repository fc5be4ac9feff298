/** Checks the steps of a release that need no executable. */
import { afterAll, expect, test } from "bun:test";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import description from "../../package.json" with { type: "json" };
import { haveProgram } from "../harness/needs.ts";
import { commitOf } from "../build/main.ts";
import { clearOutput, writeChecksums } from "./artifacts.ts";
import { commitTimeS, writeExecutable } from "./content.ts";
import { encodeTar } from "./formats/tar.ts";
import { checkVersion, differenceFromCommit, releaseNotes } from "./release-notes.ts";
import { packChart, packFiles, packNpmPackage, parsePackedPaths } from "./tarballs.ts";
import { createFolder, tar } from "./testing/files.ts";
import { checkNativeProgram } from "./native-program.ts";

const root = join(import.meta.dirname, "../..");
const { version } = description;
const scratch = mkdtempSync(join(tmpdir(), "proconsul-release-"));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

const folderWith = createFolder.bind(undefined, scratch);

test("a tarball depends on neither the umask nor the times and order of its files", () => {
  const files = { "bin/run": "run", "a.txt": "a" };
  const paths = Object.keys(files);
  const packed = packFiles({ folder: folderWith(files), paths, timeS: 1e9 });
  const folder = folderWith(files, { umask: 0o077, timeS: 2 });
  expect(packFiles({ folder, paths: paths.toReversed(), timeS: 1e9 })).toEqual(packed);
  expect(tar(packed, "-tvzf")).toMatch(/^-rw-r--r-- .*root.*2001.* a\.txt\n-rwxr-xr-x .* bin\/run\n$/u);
});

test("tar reads long paths, and one that does not fit is refused", () => {
  const archive = (path: string): Buffer => encodeTar([{ path, mode: 0o644, data: Buffer.from("text") }], 0);
  for (const path of ["n".repeat(100), `a/${"n".repeat(99)}`, `${"p".repeat(155)}/${"n".repeat(100)}`])
    expect(tar(archive(path), "-xOf", path)).toBe("text");
  for (const path of ["n".repeat(101), `a/${"n".repeat(101)}`, `${"p".repeat(156)}/n`])
    expect(() => archive(path)).toThrow("too long for a tar archive");
});

test("an npm tarball holds the files that npm selects after `prepack`", () => {
  const manifest = {
    name: "sample",
    version: "1.0.0",
    files: ["built"],
    scripts: { prepack: "echo yes >built" },
  };
  const packed = packNpmPackage(folderWith({ "package.json": JSON.stringify(manifest), source: "" }), 0);
  expect(tar(packed, "-tzf")).toBe("package/built\npackage/package.json\n");
});

test("the list of packed files is read from npm 11 and from npm 12", () => {
  const sample = { name: "sample", files: [{ path: "a" }, { path: "b/c" }] };
  for (const report of [[sample], { sample }])
    expect(parsePackedPaths(JSON.stringify(report))).toEqual(["a", "b/c"]);
});

test("a build notices uncommitted files, and ignores an enclosing repository", () => {
  const clone = folderWith({ ".gitignore": "dist/\n", "dist/built": "", "unpacked/source": "" });
  const git = (...argv: readonly string[]): unknown =>
    execFileSync("git", ["-C", clone, "-c", "user.name=a", "-c", "user.email=a@example.com", ...argv], {
      stdio: "pipe",
    });
  git("init");
  git("add", ".");
  git("commit", "--no-gpg-sign", "-m", "first");
  expect(differenceFromCommit(clone)).toBeUndefined();
  writeFileSync(join(clone, "values.local.yaml"), "");
  expect(differenceFromCommit(clone)).toBe("values.local.yaml is not committed");

  const unpacked = join(clone, "unpacked");
  expect(commitOf(unpacked)).toEqual({ revision: "", buildDate: "" });
  expect(differenceFromCommit(unpacked)).toBe("git finds no commit");
  const input = packFiles({ folder: unpacked, paths: ["source"], timeS: commitTimeS(unpacked) });
  expect(spawnSync("tar", ["-xzf", "-"], { cwd: unpacked, input, encoding: "utf8" })).toMatchObject({
    status: 0,
    stderr: "",
  });
});

test.skipIf(!haveProgram("helm", ["version"]))("helm renders the chart's tarball like its directory", () => {
  const file = join(scratch, "chart.tgz");
  writeFileSync(file, packChart(root, 1e9));
  const helm = (...argv: readonly string[]): string => execFileSync("helm", argv, { encoding: "utf8" });
  expect(helm("lint", "--strict", file)).toContain("0 chart(s) failed");
  expect(helm("template", "a", file)).toBe(helm("template", "a", join(root, "deploy/helm/proconsul")));
});

test("the notes are one section of the changelog, with its links", () => {
  const changelog = `# Changelog\n\n## 1.0.10 - 2026-03-01\n\n- Newer.\n\n## 1.0.1 - 2026-02-01\n\n### Added\n
- [Keys](docs/kv.md#keys) and [more](https://example.com).\n\n## 1.0.0 - 2026-01-01\n`;
  expect(releaseNotes(changelog, "1.0.1")).toBe(
    "# Proconsul 1.0.1\n\n### Added\n\n- [Keys](docs/kv.md#keys) and [more](https://example.com).\n",
  );
  for (const other of ["1.0.0", "1.0"])
    expect(() => releaseNotes(changelog, other)).toThrow("has no entries");
});

test.each([
  ["a paragraph", "One\ntwo\n`three`.\n\nFour.", "One two `three`.\n\nFour."],
  ["list items", "- One\n  **two**\n  - three\n1. four\n   1.7", "- One **two**\n  - three\n1. four 1.7"],
  ["no table", "| a |\n|---|\n| b |", "| a |\n|---|\n| b |"],
  ["no code", "Run:\n```sh\none\ntwo\n```\n\nThree\nfour.", "Run:\n```sh\none\ntwo\n```\n\nThree four."],
])("the notes join the lines of %s", (_, text, joined) => {
  expect(releaseNotes(`## 1.0.0 - 2026-01-01\n\n${text}\n`, "1.0.0")).toBe(
    `# Proconsul 1.0.0\n\n${joined}\n`,
  );
});

test.each(["1.0.0", "1.0.0 - soon"])("the notes need a date, which the heading %s lacks", (heading) => {
  expect(() => releaseNotes(`## ${heading}\n\n- Keys.\n`, "1.0.0")).toThrow('"## 1.0.0 - YYYY-MM-DD"');
});

test("the lockfile, the chart and the changelog have the package's version", () => {
  checkVersion(root, version, `v${version}`);
  // Between releases, the notes are under "Unreleased", which `npm run release` refuses.
  const changelog = readFileSync(join(root, "CHANGELOG.md"), "utf8");
  expect(releaseNotes(changelog.replace("## Unreleased", `## ${version} - 2027-01-01`), version)).toContain(
    "\n- ",
  );
  const stale = folderWith({
    "package-lock.json": '{ "version": "1.0.0" }',
    "deploy/helm/proconsul/Chart.yaml": "version: 0.9.0\n",
  });
  expect(() => checkVersion(stale, "1.0.0")).toThrow("Chart.yaml has the version 0.9.0");
});

test("a tag that is not the version fails before anything is built", () => {
  const out = folderWith({});
  const argv = [join(import.meta.dirname, "release.ts"), "--tag", "v0.0.0", "--out", out];
  expect(spawnSync(process.execPath, argv, { encoding: "utf8" })).toMatchObject({
    status: 1,
    stderr: `release: the tag is v0.0.0, but the version in package.json needs the tag v${version}\n`,
  });
  expect(readdirSync(out)).toEqual([]);
});

test("a build replaces an earlier one, but deletes nothing in a directory with other files", () => {
  const out = folderWith({ "proconsul_1.0.0_amd64.deb": "" });
  expect(writeChecksums(out)).toMatch(/^e3b0c442[\da-f]{56} {2}proconsul_1\.0\.0_amd64\.deb\n$/u);
  writeFileSync(join(out, "thesis.txt"), "");
  expect(() => clearOutput(out)).toThrow("holds thesis.txt");
  expect(readdirSync(out)).toHaveLength(3);
  rmSync(join(out, "thesis.txt"));
  clearOutput(out);
  expect(readdirSync(out)).toEqual([]);
});

/** Returns a program that reports this build. */
function programOf(Product: object | undefined, Revision = commitOf(root).revision): string {
  const script = `#!/bin/sh\necho '${JSON.stringify({ Product, Revision })}'\n`;
  return join(folderWith({ "bin/proconsul": script }), "bin/proconsul");
}

const nativeProduct = { Version: version, Build: "native" };

test.each([
  ["the JIT build", programOf({ Version: version }), "is not a native build"],
  ["Consul", programOf(undefined), "is not a native build"],
  ["another program", "/bin/echo", "is not a native build"],
  ["another version", programOf({ ...nativeProduct, Version: "0.0.1" }), "is version 0.0.1"],
  ["another commit", programOf(nativeProduct, "0123abcd"), 'of commit "0123abcd"'],
  ["a missing file", join(scratch, "missing"), "cannot run"],
])("refuses %s as the native executable", (_, program, message) => {
  expect(() => checkNativeProgram(program, { version, ...commitOf(root) })).toThrow(message);
});

test("a native executable of this commit is copied unchanged", async () => {
  const program = programOf(nativeProduct);
  checkNativeProgram(program, { version, ...commitOf(root) });

  const ui = { name: "unused", setup: () => expect.unreachable() };
  const sources = { root, version, cacheFolder: scratch, ui, native: { program } };
  expect(readFileSync(await writeExecutable(sources, folderWith({}), "linux-x64"))).toEqual(
    readFileSync(program),
  );
});

test.skipIf(process.platform !== "linux").each([
  ["--no-native", "excludes --no-native"],
  ["--platforms=macos-x64", "needs this Linux host's platform"],
  ["--native", "is not a native build"],
])("an unusable --native-program with %s keeps the earlier build", (flag, message) => {
  const out = folderWith({ SHA256SUMS: "" });
  const argv = [join(import.meta.dirname, "release.ts"), flag, "--native-program=/bin/echo", "--out", out];

  expect(spawnSync(process.execPath, argv, { encoding: "utf8" })).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(message),
  });
  expect(readdirSync(out)).toEqual(["SHA256SUMS"]);
});
