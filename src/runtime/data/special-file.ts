/** Detects paths that must not be renamed over or deleted: as root, that would destroy `/dev/null` or `/dev/stdout`. */
import { lstatSync, readlinkSync, realpathSync } from "node:fs";
import { basename, dirname, isAbsolute } from "node:path";
import { pathBelow } from "../../lib/path-below.ts";
import { linksMax } from "./real-path.ts";

const descriptorFolder = /^\/(?:dev|proc\/.+)\/fd$/u;

/**
 * Returns true if `path` leads to a device, a pipe, a socket or an open file descriptor. A descriptor counts even if it
 * is redirected to a regular file. Returns false if the path cannot be inspected: the caller's next step reports why.
 */
export function isSpecialFile(path: string): boolean {
  return inspectSpecialFile(path) !== undefined;
}

/** Like `isSpecialFile`. `descriptor` is set if the path leads to one of this process, as `/dev/stdout` does. */
export function inspectSpecialFile(path: string): { readonly descriptor?: number } | undefined {
  try {
    let current = path;
    for (let hops = 0; hops < linksMax; hops += 1) {
      const folder = dirname(current);
      const real = realFolder(folder);
      if (descriptorFolder.test(real)) {
        return real === realFolder("/dev/fd") ? { descriptor: Number(basename(current)) } : {};
      }
      const found = lstatSync(current);
      if (!found.isSymbolicLink()) return found.isFile() || found.isDirectory() ? undefined : {};
      const target = readlinkSync(current);
      current = isAbsolute(target) ? target : pathBelow(folder, target);
    }
    return undefined;
  } catch {
    return undefined;
  }
}

function realFolder(folder: string): string {
  try {
    // The plain `realpathSync` removes `link/..` first.
    return realpathSync.native(folder);
  } catch {
    // A directory above it is closed to this user.
    return "";
  }
}
