/** Packs the tarballs of a release. The umask, the files' times and npm's version do not affect them. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join, posix, relative } from "node:path";
import { gzip, sortByPath } from "./formats/entry.ts";
import { encodeTar } from "./formats/tar.ts";

export interface TarballRequest {
  readonly folder: string;
  /** Files, relative to `folder`. */
  readonly paths: readonly string[];
  /** Top-level directory in the tarball. */
  readonly prefix?: string;
  /** Unix time for all files. */
  readonly timeS: number;
}

/** Returns a .tar.gz. Of a file's mode it keeps only the owner's executable bit, as git does. */
export function packFiles({ folder, paths, prefix = "", timeS }: TarballRequest): Uint8Array {
  const entries = paths.map((path) => ({
    path: posix.join(prefix, path),
    mode: (statSync(join(folder, path)).mode & 0o100) === 0 ? 0o644 : 0o755,
    data: readFileSync(join(folder, path)),
  }));
  return gzip(encodeTar(sortByPath(entries), timeS));
}

/** Returns the tarball of an npm package. npm runs the package's `prepack` script, and selects the files. */
export function packNpmPackage(folder: string, timeS: number): Uint8Array {
  const argv = ["pack", "--dry-run", "--json", "--ignore-scripts=false", "--loglevel=error"];
  const paths = parsePackedPaths(execFileSync("npm", argv, { cwd: folder, encoding: "utf8" }));
  return packFiles({ folder, paths, prefix: "package", timeS });
}

/** Parses the output of `npm pack --json`: an array up to npm 11, and an object keyed by package name since npm 12. */
export function parsePackedPaths(json: string): readonly string[] {
  const report = JSON.parse(json) as Record<string, { readonly files: readonly { readonly path: string }[] }>;
  return Object.values(report).flatMap(({ files }) => files.map(({ path }) => path));
}

/** Returns the Helm chart, laid out as by `helm package`. */
export function packChart(root: string, timeS: number): Uint8Array {
  const folder = join(root, "deploy/helm/proconsul");
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(folder, join(parentPath, name)));
  return packFiles({ folder, paths, prefix: "proconsul", timeS });
}
