/** Checks the steps of a release that need no executable, and its workflow. */
import { afterAll, expect, test } from "bun:test";
import { execFileSync, spawnSync } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import description from "../../package.json" with { type: "json" };
import { haveProgram } from "../../test/support/needs.ts";
import { clearOutput, writeChecksums } from "./artifacts.ts";
import { encodeTar } from "./formats/tar.ts";
import { checkVersion, releaseNotes } from "./release-notes.ts";
import { packChart, packFiles, packNpmPackage } from "./tarballs.ts";

const root = join(import.meta.dirname, "../..");
const { version } = description;
const scratch = mkdtempSync(join(tmpdir(), "proconsul-release-"));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

/** Returns a new directory with these files. Those in `bin` are executable. */
function folderWith(files: Readonly<Record<string, string>>, { umask = 0o022, timeS = 1 } = {}): string {
  const folder = mkdtempSync(join(scratch, "files-"));
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text, { mode: (name.startsWith("bin/") ? 0o777 : 0o666) & ~umask });
    utimesSync(path, timeS, timeS);
  }
  return folder;
}

const tar = (input: Uint8Array, flags: string, ...paths: readonly string[]): string =>
  execFileSync("tar", [flags, "-", ...paths], { input, encoding: "utf8" });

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

test.skipIf(!haveProgram("helm", ["version"]))("helm renders the chart's tarball like its directory", () => {
  const file = join(scratch, "chart.tgz");
  writeFileSync(file, packChart(root, 1e9));
  const helm = (...argv: readonly string[]): string => execFileSync("helm", argv, { encoding: "utf8" });
  expect(helm("lint", "--strict", file)).toContain("0 chart(s) failed");
  expect(helm("template", "a", file)).toBe(helm("template", "a", join(root, "deploy/helm/proconsul")));
});

test("the notes are one section of the changelog, without relative links", () => {
  const changelog = `# Changelog\n\n## 1.0.10\n\n- Newer.\n\n## 1.0.1\n\n### Added\n
- [Keys](docs/kv.md#keys) and [more](https://example.com).\n\n## 1.0.0\n`;
  expect(releaseNotes(changelog, "1.0.1")).toBe(
    "# Proconsul 1.0.1\n\n### Added\n\n- Keys (`docs/kv.md#keys`) and [more](https://example.com).\n",
  );
  for (const other of ["1.0.0", "1.0"])
    expect(() => releaseNotes(changelog, other)).toThrow("has no entries");
});

test("the lockfile, the chart and the changelog have the package's version", () => {
  checkVersion(root, version, `v${version}`);
  expect(releaseNotes(readFileSync(join(root, "CHANGELOG.md"), "utf8"), version)).toContain("\n- ");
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

test.skipIf(!haveProgram("actionlint", ["-version"]))("actionlint accepts the workflow", () => {
  const workflow = join(root, ".github/workflows/release.yml");
  expect(spawnSync("actionlint", [workflow], { encoding: "utf8" })).toMatchObject({ status: 0, stdout: "" });
});
