/** Saves and restores of snapshot archives, as servers implement them and agents forward them. */
import type { IndexRaise, RestoreOptions } from "../domain/index-raise.ts";
import type { RestoreListener } from "../domain/joining/restore-report.ts";
import type { ByteSource, ByteStream } from "../lib/bytes/byte-stream.ts";

/** Limit on an uploaded archive. Saves have none. */
export const archiveBytesMax = 4 * 1024 * 1024 * 1024;
/** A transfer fails when its sender has sent nothing for this long. */
export const transferStallMs = 60_000;

/** Holds one of a server's save slots until it is read or disposed. */
export type OpenArchive = ByteStream;

/** Options of a snapshot request. `allowStale` lets a follower serve it. */
export interface SnapshotTarget extends RestoreOptions {
  /** This server awaits the restore. Its tokens come from its files, and may have been revoked. Never forwarded. */
  readonly isAwaited?: boolean;
  /** Receives the RPC addresses in the snapshot's Raft configuration, and rejects to refuse it. Never forwarded. */
  readonly checkServers?: (addresses: readonly string[]) => Promise<void>;
  readonly datacenter: string;
  readonly allowStale: boolean;
  readonly token?: string;
  /** Ends the waits and retries of a save. Never forwarded. */
  readonly signal?: AbortSignal | undefined;
}

export interface SavedSnapshot {
  readonly archive: OpenArchive;
  readonly index: number;
  readonly knownLeader: boolean;
  readonly lastContactMs: number;
}

/** Saves and restores the whole state as an archive. Rejects with a `ProconsulError`. */
export interface SnapshotService {
  save(target: SnapshotTarget): Promise<SavedSnapshot>;
  /** Rejects unless the token may restore. Call it before accepting an archive. */
  authorize(target: SnapshotTarget): Promise<void>;
  /** May reject without having read the whole archive. */
  restore(
    archive: ByteSource,
    target: SnapshotTarget,
    onReport?: RestoreListener,
  ): Promise<IndexRaise | undefined>;
}
