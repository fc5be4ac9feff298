/** Writes Debian packages, as deb(5) and deb-control(5) describe them. */
import { posix } from "node:path";
import {
  digest,
  gzip,
  packageVersion,
  sortByPath,
  totalBytes,
  type Entry,
  type LinuxPackage,
} from "./entry.ts";
import { encodeTar } from "./tar.ts";

export interface DebPackage extends LinuxPackage {
  /** Further control fields, such as `Depends`. */
  readonly fields: Readonly<Record<string, string>>;
}

/** Keeps a prerelease's hyphen, because download sites rename files with a tilde. */
export function debFileName({ name, variant, version, arch }: LinuxPackage): string {
  return `${variant === undefined ? name : `${name}-${variant}`}_${version}_${arch}.deb`;
}

/** An absent revision equals 0, and a tilde sorts before it. */
function fullVersion({ version, variant }: LinuxPackage): string {
  return `${packageVersion(version)}${variant === undefined ? "" : `-0~${variant}`}`;
}

export function encodeDeb(deb: DebPackage): Buffer {
  const entries = sortByPath(withParents(deb.entries));
  const archive = (members: readonly Entry[]): Uint8Array => {
    const relative = members.map((member) => ({ ...member, path: `./${member.path}` }));
    return gzip(encodeTar(relative, deb.timeS), deb);
  };
  // dpkg requires this order.
  const members = {
    "debian-binary": Buffer.from("2.0\n"),
    "control.tar.gz": archive(controlFiles({ ...deb, entries })),
    "data.tar.gz": archive(entries),
  };
  return encodeAr(members, deb.timeS);
}

/** Adds the missing parent directories, which dpkg does not create. */
function withParents(entries: readonly Entry[]): readonly Entry[] {
  const byPath = new Map(entries.map((entry) => [entry.path, entry]));
  // Iteration also visits the entries added here.
  for (const child of byPath.keys()) {
    const path = posix.dirname(child);
    if (path !== "." && !byPath.has(path)) byPath.set(path, { path, mode: 0o755 });
  }
  return [...byPath.values()];
}

function controlFiles(deb: DebPackage): readonly Entry[] {
  const { entries, scripts } = deb;
  const fields = {
    Package: deb.name,
    Version: fullVersion(deb),
    Architecture: deb.arch,
    Maintainer: deb.maintainer,
    "Installed-Size": Math.ceil(totalBytes(entries) / 1024),
    ...deb.fields,
    Description: [deb.summary, ...deb.description].join("\n "),
  };
  const lists = {
    control: Object.entries(fields).map(([name, value]) => `${name}: ${value}\n`),
    md5sums: entries.map(({ path, data }) => (data === undefined ? "" : `${digest("md5", data)}  ${path}\n`)),
    conffiles: entries.filter(({ isConfig }) => isConfig === true).map(({ path }) => `/${path}\n`),
  };
  const programs = {
    postinst: scripts.afterInstall,
    postrm: scripts.afterRemove,
    prerm: scripts.beforeRemove,
  };
  return [
    ...Object.entries(lists).map(([path, lines]) => ({
      path,
      mode: 0o644,
      data: Buffer.from(lines.join("")),
    })),
    ...Object.entries(programs).map(([path, text]) => ({ path, mode: 0o755, data: Buffer.from(text) })),
  ];
}

function encodeAr(members: Readonly<Record<string, Uint8Array>>, timeS: number): Buffer {
  const parts = Object.entries(members).flatMap(([name, data]) => {
    // Name, time, user, group, mode and size.
    const header = [
      name.padEnd(16),
      String(timeS).padEnd(12),
      "0".padEnd(6),
      "0".padEnd(6),
      "100644".padEnd(8),
      String(data.length).padEnd(10),
    ];
    return [Buffer.from(`${header.join("")}\`\n`), data, Buffer.from("\n".repeat(data.length % 2))];
  });
  return Buffer.concat([Buffer.from("!<arch>\n"), ...parts]);
}
