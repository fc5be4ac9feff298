/** Keeps damaged files in `raft/damaged/TIME`, for inspection and for a salvage. The server never reads them again. */
import { existsSync } from "node:fs";
import { link, mkdir, readdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ignoreMissing } from "../data/missing-file.ts";
import { syncDirectory } from "../data/sync.ts";

const retainedMax = 3;
/** The operator may keep other files there, such as a copy under another name. */
const archiveName = /^\d{8}T\d{9}Z$/u;

/** Creates a new directory for damaged files, and removes the oldest beyond the limit. */
async function createArchiveFolder(raft: string): Promise<string> {
  const root = join(raft, "damaged");
  const earlier = ((await readdir(root).catch(ignoreMissing)) ?? [])
    .filter((name) => archiveName.test(name))
    .sort();
  for (const name of earlier.slice(0, 1 - retainedMax)) {
    await rm(join(root, name), { recursive: true, force: true });
  }
  const archiveFolder = join(root, new Date().toISOString().replaceAll(/[-:.]/gu, ""));
  await mkdir(archiveFolder, { recursive: true, mode: 0o700 });
  return archiveFolder;
}

/** Moves a snapshot out of `folder`, or removes it if that fails, as on a full disk. */
export async function setSnapshotAside(folder: string, id: string): Promise<void> {
  try {
    await rename(join(folder, id), join(await createArchiveFolder(dirname(folder)), id));
  } catch {
    await rm(join(folder, id), { recursive: true, force: true });
  }
}

/** Links files of the log in `folder`, before they are replaced. Skips what cannot be linked. */
export async function setLogFilesAside(folder: string, names: readonly string[]): Promise<void> {
  const archiveFolder = await createArchiveFolder(dirname(folder)).catch(() => undefined);
  if (archiveFolder !== undefined) {
    await Promise.allSettled(names.map((name) => link(join(folder, name), join(archiveFolder, name))));
  }
}

/** Moves subdirectories of `raft` durably and in order, and returns their new parent. */
export async function setFoldersAside(raft: string, names: readonly string[]): Promise<string> {
  const archiveFolder = await createArchiveFolder(raft);
  for (const name of names) await rename(join(raft, name), join(archiveFolder, name)).catch(ignoreMissing);
  for (const folder of [archiveFolder, dirname(archiveFolder), raft]) await syncDirectory(folder);
  return archiveFolder;
}

/** Returns the newest directory into which a start has moved the log and the snapshots. */
export async function lastSetAside(raft: string): Promise<string | undefined> {
  const root = join(raft, "damaged");
  const names = ((await readdir(root).catch(ignoreMissing)) ?? []).sort();
  return names
    .map((name) => join(root, name))
    .findLast((archiveFolder) => ["log", "snapshots"].some((name) => existsSync(join(archiveFolder, name))));
}
