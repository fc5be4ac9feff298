/** Types and helpers that the archive and package writers share. */
import { createHash } from "node:crypto";

/** A file or directory. It belongs to root. */
export interface Entry {
  /** Relative path without a trailing slash. */
  readonly path: string;
  /** Permission bits. */
  readonly mode: number;
  /** Absent for a directory. */
  readonly data?: Uint8Array;
  /** Makes an upgrade keep the operator's changes. */
  readonly isConfig?: boolean;
  /** Makes `rpm --verify` accept the group that the installation script assigns. */
  readonly isGroupAssigned?: boolean;
  /** `rpm --excludedocs` omits documentation, but never a license. */
  readonly kind?: "documentation" | "license";
}

/** The content and metadata that .deb and .rpm have in common. */
export interface LinuxPackage {
  readonly name: string;
  /** Semantic version. */
  readonly version: string;
  /**
   * Marks another build of the same package, in its file name and its revision. It sorts below the plain package of
   * its version, so a package manager that has both never picks it unasked.
   */
  readonly variant?: string | undefined;
  /** Debian architecture name. */
  readonly arch: "amd64" | "arm64";
  readonly maintainer: string;
  readonly license: string;
  readonly summary: string;
  /** Lines that follow the summary. */
  readonly description: readonly string[];
  /** Shell scripts. */
  readonly scripts: Readonly<Record<"afterInstall" | "beforeRemove" | "afterRemove", string>>;
  readonly entries: readonly Entry[];
  /** Unix time of the build and of all files. */
  readonly timeS: number;
  /** Skips compression, which takes most of the time. */
  readonly isQuick?: boolean;
}

/** Returns the version for dpkg and rpm, which sort a prerelease first only after a tilde. */
export function packageVersion(version: string): string {
  return version.replace("-", "~").replaceAll("-", ".");
}

/** Sorts by code unit, so that the locale has no effect and a directory precedes its content. */
export function sortByPath(entries: readonly Entry[]): readonly Entry[] {
  return entries.toSorted((one, other) => (one.path < other.path ? -1 : 1));
}

/** Compresses with libdeflate, whose header names neither the time nor the operating system. */
export function gzip(
  bytes: Uint8Array<ArrayBuffer> | string,
  { isQuick = false } = {},
): Uint8Array<ArrayBuffer> {
  return Bun.gzipSync(bytes, { library: "libdeflate", level: isQuick ? 0 : 6 });
}

/** Returns the hexadecimal digest of the concatenated parts. */
export function digest(algorithm: "md5" | "sha1" | "sha256", ...parts: readonly Uint8Array[]): string {
  const hash = createHash(algorithm);
  for (const part of parts) hash.update(part);
  return hash.digest("hex");
}

/** Returns the zeros that extend `length` to a multiple of `alignment`. */
export function padding(length: number, alignment: number): Uint8Array {
  return new Uint8Array((alignment - (length % alignment)) % alignment);
}

export function totalBytes(entries: readonly Entry[]): number {
  return entries.reduce((sum, { data }) => sum + (data?.length ?? 0), 0);
}
