/**
 * Storage for the log and hard state, with synchronous reads and asynchronous commits.
 *
 * A commit is atomic, and durable once its promise resolves. The driver batches the writes that arrive during a commit
 * into the next one, so that they share one fsync.
 */
import type { LogIndex } from "../../domain/log-index.ts";
import type { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import type { Entry, HardState, LogView } from "../core/entry.ts";
import type { LogWrite } from "../core/effects.ts";
import type { Integrity } from "./integrity.ts";

/** A `LogWrite` without its token. */
export type LogChange = Omit<LogWrite, "token">;

/** One commit: applies the changes, then the compaction. */
export interface LogCommit {
  readonly changes: readonly LogChange[];
  /** Discards the entries through this index. Absent entries are ignored. */
  readonly compactThrough?: LogIndex | undefined;
  /**
   * Allows a short write to block the thread, which lowers latency. A stalled disk would then block heartbeats too, so
   * disable it if other servers depend on them. Defaults to true.
   */
  readonly mayBlock?: boolean;
}

export interface LogIntegrity extends Integrity {
  /**
   * Compacts the log and writes the rest to new files. Commits wait meanwhile. Rejects with `StorageError`: "corrupt"
   * if an entry after `compactThrough` is damaged.
   */
  repair(compactThrough: LogIndex): Promise<void>;
}

/** Has one owner and runs one commit at a time. */
export interface LogStore extends LogView {
  /** `{ term: 0, votedFor: undefined }` on a fresh store. */
  readonly hardState: HardState;
  /** Absent for a store in memory. */
  readonly integrity?: LogIntegrity;
  /** Returns the size of the entries after an index, without I/O. May count some neighbouring entries too. */
  bytesAfter(index: LogIndex): number;
  /**
   * Resolves once the commit is durable and visible in the view. Rejects with `StorageError`, leaving the view
   * unchanged. After reason "full", only the same commit may be retried. Any other reason is fatal.
   */
  commit(commit: LogCommit): Promise<void>;
  /** Waits for the commit in progress. The store must not be used afterwards. */
  close(): Promise<void>;
}

/** On-disk entry format, injected into a store. */
export interface EntryCodec {
  encode(writer: MsgpackWriter, entry: Entry): void;
  /** `data` aliases `encoded`. Throws `DecodeError`. */
  decode(encoded: Uint8Array): Entry;
}
