/** Defines the content and metadata of the .deb and .rpm packages. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { debFileName, encodeDeb } from "./formats/deb.ts";
import { gzip, type Entry, type LinuxPackage } from "./formats/entry.ts";
import { encodeRpm, rpmFileName } from "./formats/rpm.ts";
import { licensesName } from "./licenses.ts";

export type Packager = "deb" | "rpm";

export interface PackageRequest extends Pick<
  LinuxPackage,
  "version" | "variant" | "arch" | "timeS" | "isQuick"
> {
  /** Repository root. */
  readonly root: string;
  /** Directory with the executable, its licenses and `man`. */
  readonly content: string;
  /** Output directory. */
  readonly target: string;
}

/** The oldest glibc on which the runtime starts. */
const glibcMin = "2.17";

const debFields = {
  Section: "admin",
  Priority: "optional",
  Depends: `libc6 (>= ${glibcMin}), passwd`,
  Recommends: "ca-certificates",
};

/** A library and files, since Red Hat and SUSE name their packages differently. */
const rpmRequires = [
  { name: "glibc", minVersion: glibcMin },
  // Stands for coreutils, which the installation script needs.
  { name: "/usr/bin/install" },
  { name: "/usr/sbin/groupadd" },
  { name: "/usr/sbin/useradd" },
];

/** Writes one package, and returns its path. */
export function makePackage(packager: Packager, request: PackageRequest): string {
  const script = (name: string): string => readFileSync(join(request.root, "deploy/packages", name), "utf8");
  const common: LinuxPackage = {
    ...request,
    // Both builds share it: replacing another package would stop the agent, and its purge would delete the data.
    name: "proconsul",
    maintainer: "The Proconsul authors",
    license: "Apache-2.0",
    summary: "Service discovery, health checks, a replicated key/value store, locks and DNS",
    description: [
      "Proconsul is an open, drop-in replacement for HashiCorp Consul 1.16.",
      "On x86-64, it needs a processor with x86-64-v2 (SSE4.2).",
    ],
    scripts: {
      afterInstall: script("after-install.sh"),
      beforeRemove: script("before-remove.sh"),
      afterRemove: script("after-remove.sh"),
    },
    entries: entriesOf(packager, request),
  };
  const path = join(request.target, packager === "deb" ? debFileName(common) : rpmFileName(common));
  writeFileSync(
    path,
    packager === "deb"
      ? encodeDeb({ ...common, fields: debFields })
      : encodeRpm({ ...common, requires: rpmRequires }),
  );
  return path;
}

function entriesOf(packager: Packager, { root, content }: PackageRequest): readonly Entry[] {
  const file = (path: string, source: string, mode = 0o644): Entry => ({
    path,
    mode,
    data: readFileSync(source),
  });
  const filesIn = (path: string, source: string): readonly Entry[] =>
    readdirSync(source).map((name) => file(`${path}/${name}`, join(source, name)));
  const completion = (name: string): string => join(root, "deploy/packages/completion", name);
  const license = (name: string, source: string): Entry => ({
    ...file(`usr/share/doc/proconsul/${name}`, source),
    kind: "license",
  });
  const needrestart = file(
    "etc/needrestart/conf.d/proconsul.conf",
    join(root, "deploy/packages/needrestart.conf"),
  );
  const zshFolder = packager === "deb" ? "vendor-completions" : "site-functions";
  return [
    file("usr/bin/proconsul", join(content, "proconsul"), 0o755),
    ...filesIn("usr/lib/systemd/system", join(root, "deploy/systemd")),
    ...(packager === "deb" ? [{ ...needrestart, isConfig: true }] : []),
    { path: "etc/proconsul.d", mode: 0o750, isGroupAssigned: true },
    {
      ...file("etc/proconsul.d/agent.hcl", join(root, "deploy/packages/agent.hcl"), 0o640),
      isConfig: true,
      isGroupAssigned: true,
    },
    ...filesIn("usr/share/man/man1", join(content, "man")).map((page): Entry => ({
      ...page,
      kind: "documentation",
    })),
    file("usr/share/bash-completion/completions/proconsul", completion("proconsul.bash")),
    file(`usr/share/zsh/${zshFolder}/_proconsul`, completion("_proconsul")),
    file("usr/share/fish/vendor_completions.d/proconsul.fish", completion("proconsul.fish")),
    { path: "usr/share/proconsul", mode: 0o755 },
    { path: "usr/share/proconsul/monitoring", mode: 0o755 },
    ...filesIn("usr/share/proconsul/monitoring", join(root, "deploy/monitoring")),
    { path: "usr/share/proconsul/systemd", mode: 0o755 },
    ...filesIn("usr/share/proconsul/systemd", join(root, "deploy/packages/drop-ins")),
    { path: "usr/share/doc/proconsul", mode: 0o755 },
    // Debian's policy wants a reference to the system's copy of the license.
    license("copyright", join(root, packager === "deb" ? "deploy/packages/copyright" : "LICENSE")),
    {
      path: "usr/share/doc/proconsul/changelog.gz",
      mode: 0o644,
      data: gzip(readFileSync(join(root, "CHANGELOG.md"), "utf8")),
      kind: "documentation",
    },
    license("NOTICE", join(root, "NOTICE")),
    license(licensesName, join(content, licensesName)),
  ];
}
