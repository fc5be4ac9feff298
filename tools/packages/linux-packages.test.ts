/** Checks the package writers with dpkg and rpm, on small content. `test/packages/lifecycle.ts` runs the real one. */
import { afterAll, describe, expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { haveProgram } from "../harness/needs.ts";
import { encodeDeb } from "./formats/deb.ts";
import type { LinuxPackage } from "./formats/entry.ts";
import { encodeRpm } from "./formats/rpm.ts";
import { makePackage, type Packager, type PackageRequest } from "./linux-packages.ts";

const root = join(import.meta.dirname, "../..");
const scratch = mkdtempSync(join(tmpdir(), "proconsul-packages-"));
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

const haveTools = haveProgram("dpkg", ["--version"]) && haveProgram("rpm", ["--version"]);

function attempt(program: string, ...argv: readonly string[]): { status: number | null; output: string } {
  const env = { ...process.env, LC_ALL: "C", TZ: "UTC" };
  const { status, stdout, stderr } = spawnSync(program, argv, { encoding: "utf8", env });
  return { status, output: stdout + stderr };
}

function run(program: string, ...argv: readonly string[]): string {
  const { status, output } = attempt(program, ...argv);
  if (status !== 0) throw new Error(`${program} ${argv.join(" ")}: code ${status}\n${output}`);
  return output;
}

/** Returns the path of Proconsul's package with placeholders for the built files. */
function smallPackage(
  packager: Packager,
  arch: LinuxPackage["arch"],
  more: Partial<PackageRequest> = {},
): string {
  const content = mkdtempSync(join(scratch, "content-"));
  mkdirSync(join(content, "man"));
  for (const name of ["proconsul", "man/proconsul.1.gz", "THIRD-PARTY-LICENSES"])
    writeFileSync(join(content, name), name, { mode: 0o600 });
  return makePackage(packager, {
    root,
    content,
    version: "1.2.3",
    arch,
    timeS: 1e9,
    target: content,
    ...more,
  });
}

const script = (name: string): string => readFileSync(join(root, "deploy/packages", name), "utf8");

describe.skipIf(!haveTools)("Proconsul's packages", () => {
  test.each(["amd64", "arm64"] as const)("dpkg reads the .deb for %s", (arch) => {
    const file = smallPackage("deb", arch);
    expect(file).toEndWith(`/proconsul_1.2.3_${arch}.deb`);
    expect(run("dpkg-deb", "--field", file, "Package", "Version", "Architecture", "Depends")).toBe(
      `Package: proconsul\nVersion: 1.2.3\nArchitecture: ${arch}\nDepends: libc6 (>= 2.17), passwd\n`,
    );
    const files = run("dpkg-deb", "--contents", file);
    expect(files).toMatch(/^-rwxr-xr-x root\/root +9 2001-09-09 01:46 \.\/usr\/bin\/proconsul$/mu);
    expect(files).toMatch(/^drwxr-x--- .* \.\/etc\/proconsul\.d\/\n-rw-r----- .*\/agent\.hcl$/mu);
    expect(run("dpkg-deb", "--info", file, "conffiles")).toBe(
      "/etc/needrestart/conf.d/proconsul.conf\n/etc/proconsul.d/agent.hcl\n",
    );
    expect(run("dpkg-deb", "--info", file, "postinst", "prerm", "postrm")).toBe(
      ["after-install.sh", "before-remove.sh", "after-remove.sh"].map(script).join(""),
    );
  });

  test.each([
    ["amd64", "x86_64"],
    ["arm64", "aarch64"],
  ] as const)("rpm reads the .rpm for %s", (arch, name) => {
    const file = smallPackage("rpm", arch);
    expect(file).toEndWith(`/proconsul-1.2.3-1.${name}.rpm`);
    const query = (format: string): string => run("rpm", "-qp", "--queryformat", format, file);
    expect(query("%{NEVRA} %{BUILDTIME} %{BUILDHOST}")).toBe(
      `proconsul-1.2.3-1.${name} 1000000000 localhost`,
    );
    expect(run("rpm", "-qip", file)).toMatch(/^License +: Apache-2\.0$.*^Summary +: Service discovery/msu);
    const required = run("rpm", "-qp", "--requires", file);
    expect(required).toContain("glibc >= 2.17\n");
    for (const [, version = ""] of required.matchAll(/^rpmlib\S+ <= (.*)-1$/gmu))
      expect(version.localeCompare("4.11", "en", { numeric: true })).toBe(-1);
    expect(run("rpm", "-qp", "--changelog", file)).toContain("The Proconsul authors - 1.2.3-1\n- See ");
    const files = query("[%{FILEMODES:perms} %{FILEFLAGS:fflags} %{FILENAMES}\n]").split("\n");
    expect(files.slice(0, 3)).toEqual([
      "drwxr-x---  /etc/proconsul.d",
      "-rw-r----- cn /etc/proconsul.d/agent.hcl",
      "-rwxr-xr-x  /usr/bin/proconsul",
    ]);
    expect(query("%{POSTIN}%{PREUN}%{POSTUN}")).toBe(
      ["after-install.sh", "before-remove.sh", "after-remove.sh"].map(script).join(""),
    );
  });

  test.each(["deb", "rpm"] as const)(
    "a native .%s sorts between the last version and the JIT build",
    (packager) => {
      const files = ["0.9.0", "1.0.0-rc.1", "1.0.0-rc.2", "1.0.0"].flatMap((version) =>
        ["native", undefined].map((variant) => smallPackage(packager, "amd64", { version, variant })),
      );
      const versions = files.map((file) =>
        packager === "deb"
          ? run("dpkg-deb", "--field", file, "Version").trim()
          : run("rpm", "-qp", "--queryformat", "%{EVR}", file),
      );

      const isBefore = (one: string, other: string): boolean =>
        packager === "deb"
          ? attempt("dpkg", "--compare-versions", one, "lt", other).status === 0
          : run("rpm", "--eval", `%[v"${one}" < v"${other}"]`) === "1\n";
      expect(versions.slice(1).filter((version, at) => !isBefore(versions[at] ?? "", version))).toEqual([]);
    },
  );

  test("the .rpm requires its scripts' shell, and a prerelease an rpm that sorts it", () => {
    const required = (file: string): string =>
      run("rpm", "-qp", "--queryformat", "[%{REQUIRENAME} %{REQUIREFLAGS:deptype}\n]", file);
    const stable = required(smallPackage("rpm", "amd64"));
    for (const name of ["post", "preun", "postun"]) expect(stable).toContain(`/bin/sh ${name},interp\n`);
    expect(stable).not.toContain("Tilde");
    expect(required(samplePackage("rpm", "1.0.0-rc.1"))).toContain("rpmlib(TildeInVersions) rpmlib\n");
  });

  test.skipIf(process.getuid?.() !== 0)(
    "rpm keeps the licenses without documentation, accepts the configuration's group, and erases its directories",
    () => {
      const system = mkdtempSync(join(scratch, "system-"));
      const rpm = (...argv: readonly string[]): string =>
        run("rpm", "--root", system, "--dbpath", "/var/lib/rpm", "--nodeps", "--noscripts", ...argv);
      const exists = (path: string): boolean => existsSync(join(system, "usr/share", path));
      rpm("--install", "--ignorearch", "--excludedocs", smallPackage("rpm", "amd64"));
      expect(["man/man1/proconsul.1.gz", "doc/proconsul/NOTICE"].map(exists)).toEqual([false, true]);
      // As after-install.sh does.
      for (const path of ["etc/proconsul.d", "etc/proconsul.d/agent.hcl"])
        chownSync(join(system, path), 0, 1);
      expect(rpm("--verify", "proconsul")).toBe("");
      rpm("--erase", "proconsul");
      expect(["doc/proconsul", "proconsul"].map(exists)).toEqual([false, false]);
    },
  );

  test("rpm verifies the digests, and notices a damaged payload", () => {
    const file = smallPackage("rpm", "amd64");
    const report = run("rpm", "-Kv", file);
    for (const part of ["Header", "Payload"]) expect(report).toContain(`${part} SHA256 digest: OK`);
    writeFileSync(file, readFileSync(file).subarray(0, -1));
    expect(attempt("rpm", "-K", file)).toMatchObject({
      status: 1,
      output: expect.stringContaining("NOT OK"),
    });
  });
});

/** Sizes around the alignments of ar, cpio and tar. */
const sizes = [0, 1, 2, 3, 4, 511, 512, 513];

/** Writes a package whose files and configuration differ in each version, and returns its path. */
function samplePackage(packager: Packager, version: string): string {
  const sample: LinuxPackage = {
    name: "sample",
    version,
    arch: process.arch === "arm64" ? "arm64" : "amd64",
    maintainer: "Nobody",
    license: "MIT",
    summary: "A sample",
    description: ["Für Tests."],
    scripts: { afterInstall: "#!/bin/sh\n", beforeRemove: "#!/bin/sh\n", afterRemove: "#!/bin/sh\n" },
    entries: [
      ...sizes.map((size) => ({
        path: `opt/${"ä".repeat(size % 7)}${size}`,
        mode: 0o644,
        data: Buffer.alloc(size, version),
      })),
      { path: `opt/only-${version}`, mode: 0o755, data: Buffer.from(version) },
      // Satisfies the .rpm's own requirement.
      { path: "bin/sh", mode: 0o755, data: Buffer.from("") },
      { path: "etc/sample.conf", mode: 0o640, data: Buffer.from(version), isConfig: true },
    ],
    timeS: 1e9,
  };
  const path = join(scratch, `${version}.${packager}`);
  const bytes =
    packager === "deb" ? encodeDeb({ ...sample, fields: {} }) : encodeRpm({ ...sample, requires: [] });
  writeFileSync(path, bytes);
  return path;
}

/** Commands that work in the empty directory `system`, which has no shell for a script. */
const managers = [
  {
    packager: "deb",
    base: (system: string) => [
      "dpkg",
      `--root=${system}`,
      `--log=${system}/log`,
      "--force-script-chrootless",
    ],
    install: ["--force-unsafe-io", "--force-confold", "--refuse-downgrade", "--install"],
    newConfig: "sample.conf.dpkg-dist",
  },
  {
    packager: "rpm",
    base: (system: string) => ["rpm", "--root", system, "--dbpath", "/var/lib/rpm"],
    install: ["--noscripts", "--upgrade"],
    newConfig: "sample.conf.rpmnew",
  },
] as const;

test.skipIf(!haveTools || process.getuid?.() !== 0).each([...managers])(
  "a $packager package installs, verifies, and upgrades a prerelease without replacing an edited configuration",
  ({ packager, base, install, newConfig }) => {
    const system = mkdtempSync(join(scratch, "system-"));
    for (const name of ["info", "updates"])
      mkdirSync(join(system, "var/lib/dpkg", name), { recursive: true });
    const [program = "", ...flags] = base(system);
    const read = (path: string): string => readFileSync(join(system, path), "utf8");
    const verify = (): string => attempt(program, ...flags, "--verify", "sample").output;

    run(program, ...flags, ...install, samplePackage(packager, "1.0.0-rc.1"));
    expect(verify()).toBe("");
    expect(read("opt/äää3")).toBe("1.0");
    expect(statSync(join(system, "etc/sample.conf"))).toMatchObject({ mode: 0o100640, mtimeMs: 1e12 });

    writeFileSync(join(system, "etc/sample.conf"), "edited");
    run(program, ...flags, ...install, samplePackage(packager, "1.0.0"));
    expect(["etc/sample.conf", `etc/${newConfig}`, "opt/only-1.0.0"].map(read)).toEqual([
      "edited",
      "1.0.0",
      "1.0.0",
    ]);
    expect(existsSync(join(system, "opt/only-1.0.0-rc.1"))).toBe(false);
    expect(verify()).toMatch(/^..5\S+ +c \/etc\/sample\.conf\n$/u);
  },
);
