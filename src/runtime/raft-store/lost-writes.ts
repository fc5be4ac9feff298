/** The file `raft/log-committed`, and the snapshots in `raft/lost-writes` of overwritten committed entries. */
import { mkdir, open, readdir, rename } from "node:fs/promises";
import { join, resolve } from "node:path";
import type { CommitMarker } from "../../raft/node/commit-watch.ts";
import { ignoreMissing } from "../data/missing-file.ts";
import { syncAll, syncDirectory } from "../data/sync.ts";
import { EndMarkerFile, markerLagMs, readEndMarker } from "./end-marker.ts";
import { toLogStoreError } from "./error.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";

const markerName = "log-committed";
const extension = ".snap";
const folderOf = (raft: string): string => resolve(raft, "lost-writes");

/** The file has the format of `log-end`, without a sequence. Throws the system's error. */
export function openCommitMarker(raft: string): CommitMarker {
  const stored = readEndMarker(raft, markerName);
  const file = new EndMarkerFile(raft, markerName);
  return {
    atStart: stored?.end,
    // The caller limits the rate.
    update: (end) => file.update({ sequence: 0, end }, markerLagMs.onlyCopy),
    close: () => file.close(),
  };
}

/** Stores an archive durably, and returns its path. Rejects with `StorageError`. */
export async function storeLostWrites(raft: string, name: string, archive: ByteSource): Promise<string> {
  const folder = folderOf(raft);
  const path = join(folder, name + extension);
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    {
      await using file = await open(`${path}.tmp`, "w", 0o600);
      for await (const chunk of archive) await file.writeFile(chunk);
      await syncAll(file.fd);
    }
    await rename(`${path}.tmp`, path);
    for (const one of [folder, raft]) await syncDirectory(one);
  } catch (error) {
    throw toLogStoreError(error, raft);
  }
  return path;
}

/** Returns the paths of the archives that the operator has not removed yet. */
export async function listLostWrites(raft: string): Promise<readonly string[]> {
  const folder = folderOf(raft);
  const names = (await readdir(folder).catch(ignoreMissing)) ?? [];
  return names
    .filter((name) => name.endsWith(extension))
    .sort()
    .map((name) => join(folder, name));
}
