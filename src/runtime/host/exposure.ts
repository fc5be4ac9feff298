import { stat } from "node:fs/promises";
import type { HostExposure } from "../../config/exposure.ts";

const forGroupAndOthers = 0o077;
const forOthers = 0o007;

/** Reports whether the agent runs as root, and which of its files other users can access. */
export async function hostExposure(
  dataDir: string | undefined,
  secretFiles: readonly string[],
): Promise<HostExposure> {
  const openFiles: string[] = [];
  for (const file of secretFiles) if (await isOpen(file, forOthers)) openFiles.push(file);
  return {
    // Windows has no POSIX users or modes.
    isRoot: process.getuid?.() === 0,
    isDataOpen: dataDir !== undefined && (await isOpen(dataDir, forGroupAndOthers)),
    openFiles,
  };
}

async function isOpen(path: string, bits: number): Promise<boolean> {
  if (process.platform === "win32") return false;
  try {
    return ((await stat(path)).mode & bits) !== 0;
  } catch {
    // A path that the agent cannot stat is not reported.
    return false;
  }
}
