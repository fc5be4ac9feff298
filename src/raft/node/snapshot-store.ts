/** Storage interface for state machine snapshots. */
import type { LogIndex, Term } from "../../domain/log-index.ts";
import type { StorageError } from "../../lib/errors/storage-error.ts";
import type { SnapshotMetadata } from "../core/entry.ts";
import type { Integrity } from "./integrity.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";

export interface SnapshotMeta extends SnapshotMetadata {
  /** `<term>-<index>-<milliseconds since 1970>`. */
  readonly id: string;
  readonly sizeBytes: number;
  /** Checksum of the state: CRC-64, 8 bytes big-endian. Absent for a store in memory. */
  readonly crc?: Uint8Array;
}

/** A byte stream. Each chunk is valid only until the next one is requested. */
export type Chunks = ByteSource;

/**
 * An open snapshot, readable even if the store deletes it meanwhile. Iterate `chunks` at most once. If the state is
 * damaged, they throw `StorageError` "corrupt" before the last chunk, and the store sets the snapshot aside.
 */
export interface OpenSnapshot extends AsyncDisposable {
  readonly meta: SnapshotMeta;
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** A stored state that has no log position yet. Unless it is committed, a restart or any disposal removes it. */
export interface StagedSnapshot extends AsyncDisposable {
  readonly sizeBytes: number;
  /** Makes it a snapshot, in a time that does not depend on its size. Settles like `write`. Call it at most once. */
  commit(metadata: SnapshotMetadata): Promise<SnapshotMeta>;
}

/** Retains the latest few snapshots. Allows one `write` or staged snapshot at a time. */
export interface SnapshotStore {
  /** Absent for a store in memory. */
  readonly integrity?: Integrity;
  /**
   * Returns the latest intact snapshot that passes `accepts`. Logs corrupt ones, passes them to `skipped`, and leaves
   * them in place.
   */
  newest(
    skipped?: (damage: StorageError) => void,
    accepts?: (meta: SnapshotMeta) => boolean,
  ): Promise<SnapshotMeta | undefined>;
  /**
   * Resolves once the snapshot is durable and checksummed, and deletes the oldest. Rejects with `StorageError` or the
   * error from `chunks`, leaving nothing behind. `crc` is the checksum that the chunks must have.
   */
  write(metadata: SnapshotMetadata, chunks: Chunks, crc?: Uint8Array): Promise<SnapshotMeta>;
  /** Like `write`, for a state whose position is decided later. */
  stage(chunks: Chunks): Promise<StagedSnapshot>;
  /** Durably removes the snapshots with this last index and term, if any. */
  remove(end: { readonly index: LogIndex; readonly term: Term }): Promise<void>;
  /** Removes the snapshots before this one, unless it is missing or damaged. May run beside a `write`. */
  removeBefore(end: { readonly index: LogIndex; readonly term: Term }): Promise<void>;
  /** Opens the snapshot with this last index and term; undefined if there is none. */
  open(end: { readonly index: LogIndex; readonly term: Term }): Promise<OpenSnapshot | undefined>;
}

export interface FileSnapshotMeta extends SnapshotMeta {
  readonly crc: Uint8Array;
}

/** On-disk metadata format, injected into a store. */
export interface SnapshotMetaCodec {
  render(meta: FileSnapshotMeta): string;
  /** Throws `DecodeError`. */
  parse(text: string): FileSnapshotMeta;
}
