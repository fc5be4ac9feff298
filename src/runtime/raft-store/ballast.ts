/**
 * The file `raft/reserve`, which only occupies space. Source: CockroachDB's emergency ballast.
 *
 * It is filled with zeros on the thread pool. `fallocate` is reachable only on the main thread, where a frozen file
 * system would stop the heartbeats. File systems account for the blocks at the write, so nothing is synced.
 */
import { statfsSync, statSync } from "node:fs";
import { open, truncate } from "node:fs/promises";
import { dirname, join } from "node:path";

export const ballastName = "reserve";
const pieceBytes = 262_144;

/** All methods throw or reject with the system's error. */
export interface Ballast {
  /** Returns the volume's free bytes, and the file's size if it exists. */
  measure(): { readonly availableBytes: number; readonly heldBytes: number | undefined };
  /** Appends bytes, or leaves the size as it was. */
  grow(bytes: number): Promise<void>;
  shrinkTo(bytes: number): Promise<void>;
}

export function ballastIn(raft: string): Ballast {
  const path = join(raft, ballastName);
  return {
    measure: () => {
      const exists = statSync(raft, { throwIfNoEntry: false }) !== undefined;
      const { bavail, bsize, blocks } = statfsSync(exists ? raft : dirname(raft));
      return {
        // Some file systems, such as ramfs, report no size.
        availableBytes: blocks === 0 ? Number.MAX_SAFE_INTEGER : bavail * bsize,
        heldBytes: statSync(path, { throwIfNoEntry: false })?.size,
      };
    },
    grow: async (bytes) => {
      await using file = await open(path, "a", 0o600);
      const { size } = await file.stat();
      const zeros = new Uint8Array(pieceBytes);
      try {
        for (let left = bytes; left > 0;)
          left -= (await file.write(zeros, 0, Math.min(left, pieceBytes))).bytesWritten;
      } catch (error) {
        await truncate(path, size);
        throw error;
      }
    },
    shrinkTo: (bytes) => truncate(path, bytes),
  };
}
