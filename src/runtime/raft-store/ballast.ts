/**
 * The file `raft/reserve`, which only occupies space. Source: CockroachDB's emergency ballast.
 *
 * It is measured and written on the thread pool. `fallocate` is reachable only on the main thread, where a frozen file
 * system would stop the heartbeats. Its bytes are random, because zeros take no space under compression.
 *
 * Only Btrfs needs syncs. It counts blocks as used once they are on disk, and frees an extent only as a whole.
 */
import { randomFill } from "node:crypto";
import type { StatsFs } from "node:fs";
import { open, stat, statfs as systemStatfs, truncate } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { ignoreMissing } from "../data/missing-file.ts";
import { syncAll } from "../data/sync.ts";

export const ballastName = "reserve";
const pieceBytes = 262_144;
/** Source: statfs(2). */
const btrfsType = 0x9123_683e;
/** Each sync ends an extent. */
const piecesPerExtent = 8;

/** All methods reject with the system's error. */
export interface Ballast {
  /** Returns the volume's free bytes, and the file's size if it exists. */
  measure(): Promise<{ readonly availableBytes: number; readonly heldBytes: number | undefined }>;
  /** Appends bytes, or leaves the size as it was. */
  grow(bytes: number): Promise<void>;
  shrinkTo(bytes: number): Promise<void>;
}

type Statfs = (path: string) => Promise<Pick<StatsFs, "bavail" | "blocks" | "bsize" | "frsize" | "type">>;

export function ballastIn(raft: string, statfs: Statfs = systemStatfs): Ballast {
  const path = join(raft, ballastName);
  return {
    measure: async () => {
      const { bavail, bsize, frsize, blocks } =
        (await statfs(raft).catch(ignoreMissing)) ?? (await statfs(dirname(raft)));
      // Blocks are counted in `frsize`, if the system has one. On virtiofs, `bsize` is 256 times as large.
      const blockBytes = frsize || bsize;
      return {
        // Some file systems, such as ramfs, report no size.
        availableBytes: blocks === 0 ? Number.MAX_SAFE_INTEGER : bavail * blockBytes,
        heldBytes: (await stat(path).catch(ignoreMissing))?.size,
      };
    },

    grow: async (bytes) => {
      await using file = await open(path, "a", 0o600);
      const { size } = await file.stat();
      const piece = new Uint8Array(pieceBytes);
      const syncs = (await statfs(raft)).type === btrfsType;

      try {
        for (let left = bytes, count = 1; left > 0; count += 1) {
          await promisify(randomFill)(piece);
          left -= (await file.write(piece, 0, Math.min(left, pieceBytes))).bytesWritten;
          if (syncs && (left === 0 || count % piecesPerExtent === 0)) await syncAll(file.fd);
        }
        // XFS allocates beyond the end of a growing file, up to its size again. A truncation frees that.
        await truncate(path, size + bytes);
      } catch (error) {
        await truncate(path, size);
        throw error;
      }
    },

    shrinkTo: (bytes) => truncate(path, bytes),
  };
}
