/**
 * On-disk Raft log: a journal that commits with one sync, backed by LMDB.
 *
 *     commit ─▶ journal (durable: acknowledged) ─▶ tail in memory ──(in batches, when a file is full)──▶ LMDB
 *
 * LMDB alone needs two syncs per commit. An acknowledged commit is always in the journal or in LMDB: a journal file is
 * reused only when LMDB holds all of it. LMDB records its progress in the same transaction, so recovery neither skips
 * nor repeats commits. A clean shutdown moves everything to LMDB.
 */
import { existsSync, mkdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { assert, must } from "../../lib/assert.ts";
import type { Log } from "../../lib/log.ts";
import type { LogIndex, Term } from "../../lib/log-index.ts";
import { StorageError } from "../../lib/storage-error.ts";
import type { Entry, HardState } from "../../raft/core/entry.ts";
import type { EntryCodec, LogCommit, LogStore } from "../../raft/node/log-store.ts";
import { lockFile } from "./dir-lock.ts";
import type { LogTable } from "./log-table.ts";
import {
  journalNames,
  openJournalFile,
  syncDirectory,
  syncFile,
  type JournalFile,
  type PaddingUser,
} from "./journal-file.ts";
import { openJournal, type Journal } from "./journal.ts";
import { toLoggedCommit } from "./journal-record.ts";
import { boundsAfter, LogPlan } from "./plan.ts";
import { diskFullError, toLogStoreError } from "./error.ts";
import { LogTail } from "./tail.ts";
import { DiskFullBackoff } from "./disk-full-backoff.ts";

export interface LmdbLogStoreOptions {
  /** Directory for this process's exclusive use. Created if absent. */
  readonly path: string;
  readonly codec: EntryCodec;
  readonly log: Log;
  readonly paddingUser?: PaddingUser | undefined;
}

/** Opens or creates a store. Rejects with `StorageError`: locked, read-only, full, corrupt or failed. */
export async function openLmdbLogStore(options: LmdbLogStoreOptions): Promise<LogStore> {
  const { path, log } = options;
  try {
    mkdirSync(path, { recursive: true, mode: 0o700 });
    const lock = await lockFile(join(path, "process.lock"));
    if (lock.kind === "held") {
      throw new StorageError(
        "locked",
        `another process uses the raft log in ${path}: is an agent running on this data directory?`,
      );
    }
    if (lock.kind === "unsupported")
      log.warn("this runtime has no file locks: only the pid in proconsul.lock keeps a second agent out", {
        path,
      });
    const release = lock.kind === "locked" ? lock.release : (): void => undefined;
    try {
      return await openOnDisk(options, release);
    } catch (error) {
      release();
      throw error;
    }
  } catch (error) {
    throw toLogStoreError(error, path);
  }
}

async function openOnDisk(options: LmdbLogStoreOptions, release: () => void): Promise<LogStore> {
  const { path } = options;
  // Imported lazily: a development agent keeps its log in memory, and need not load the native addon.
  const { LmdbLogTable } = await import("./log-table.ts");
  // After a kill, LMDB's newest page may be unsynced. It must be durable before it frees journal space.
  syncFile(join(path, "data.mdb"));
  const table = new LmdbLogTable(path);
  const opened: JournalFile[] = [];
  try {
    const paths = journalNames.map((name) => join(path, name));
    let nonce = table.journalNonce();
    if (nonce === undefined) {
      // The nonce is stored before the journal is created. So data.mdb was removed or replaced, losing acknowledged
      // commits.
      if (paths.some((one) => existsSync(one) && statSync(one).size > 0)) {
        throw new StorageError(
          "corrupt",
          `the raft log in ${path} has a journal that belongs to another data.mdb`,
        );
      }
      nonce = table.makeJournalNonce();
    }
    for (const one of paths) opened.push(openJournalFile(one));
    for (const directory of [path, dirname(path), dirname(dirname(path))]) syncDirectory(directory);
    const [first, second] = opened;
    const files = [must(first, "two files"), must(second, "two files")] as const;
    return openJournaledLogStore({ ...options, table, files, nonce, release });
  } catch (error) {
    for (const file of opened) file.close();
    await table.close();
    throw error;
  }
}

/** Components of a journaled store, which owns them once open. */
export interface JournaledLogStoreParts extends LmdbLogStoreOptions {
  readonly table: LogTable;
  readonly files: readonly [JournalFile, JournalFile];
  readonly nonce: Uint8Array;
  /** For tests: see `JournalOptions`. */
  readonly fullBytes?: number;
  /** Called after everything else is closed. */
  release(): void;
}

/** Replays the journal on top of the table. Throws `StorageError` "corrupt" if they are inconsistent. */
export function openJournaledLogStore(parts: JournaledLogStoreParts): LogStore {
  const { table, path, log } = parts;
  const { journal, commits } = openJournal({ ...parts, movedThrough: table.movedThrough });
  const tail = new LogTail(table);
  for (const one of commits) {
    if (boundsAfter(tail.bounds, one.commit) === undefined) {
      const text = `the journal of the raft log in ${path} does not continue data.mdb at commit ${one.sequence}`;
      throw new StorageError("corrupt", text);
    }
    tail.add(one);
  }
  if (commits.length > 0) log.info("found commits in the journal", { commits: commits.length, path });
  return new LmdbLogStore(parts, journal, tail);
}

class LmdbLogStore implements LogStore {
  readonly #parts: JournaledLogStoreParts;
  readonly #table: LogTable;
  readonly #journal: Journal;
  readonly #tail: LogTail;
  /** The move in progress. Never rejects: a failure is stored for the next commit. */
  #moving: Promise<void> = Promise.resolve();
  #failure: StorageError | undefined;
  /** Throttles LMDB retries on a full disk. The journal just retries its write. */
  readonly #diskFull: DiskFullBackoff;

  constructor(parts: JournaledLogStoreParts, journal: Journal, tail: LogTail) {
    this.#parts = parts;
    this.#table = parts.table;
    this.#journal = journal;
    this.#tail = tail;
    this.#diskFull = new DiskFullBackoff(parts.path);
    this.#startMoving();
  }

  get hardState(): HardState {
    return this.#tail.hardState;
  }
  get firstIndex(): LogIndex {
    return this.#tail.bounds.firstIndex;
  }
  get lastIndex(): LogIndex {
    return this.#tail.bounds.lastIndex;
  }

  termAt(index: LogIndex): Term | undefined {
    if (index < this.firstIndex || index > this.lastIndex) return undefined;
    return this.#entry(index).term;
  }

  entries(from: LogIndex, through: LogIndex, bytesMax: number): readonly Entry[] {
    const found: Entry[] = [];
    if (from < this.firstIndex) return found;
    const end = Math.min(through, this.lastIndex);
    let bytes = 0;
    for (let index: number = from; index <= end && (bytes <= bytesMax || found.length === 0); index += 1) {
      const entry = this.#entry(index);
      found.push(entry);
      bytes += entry.data.length;
    }
    return found;
  }

  async commit(commit: LogCommit): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const logged = toLoggedCommit(commit, this.#parts.codec);
    // Validates before writing: the journal must never hold a commit that cannot be applied.
    const fits = boundsAfter(this.#tail.bounds, logged) !== undefined;
    assert(fits, "appends must be contiguous, and only existing entries can be truncated");
    if (this.#journal.isFull) await this.#rotate();
    const { paddingUser } = this.#parts;
    try {
      const written = this.#journal.append(logged, commit.mayBlock, paddingUser);
      if (written !== undefined) await written;
    } catch (error) {
      paddingUser?.failed(error);
      throw this.#fail(error);
    }
    paddingUser?.written();
    this.#tail.add({ sequence: this.#journal.sequence, commit: logged });
  }

  async close(): Promise<void> {
    await this.#moving;
    // Leaves the whole log in LMDB. On a full disk, the journal keeps the rest.
    if (this.#failure === undefined) await this.#move(this.#journal.sequence);
    await this.#table.close();
    this.#journal.close();
    this.#parts.release();
  }

  #entry(index: number): Entry {
    const recent = this.#tail.entry(index);
    if (recent !== undefined) return recent;
    const encoded = this.#table.encodedEntry(index);
    const { codec, path } = this.#parts;
    try {
      const entry = codec.decode(must(encoded, "the store holds every entry of its range"));
      assert(entry.index === index, "an entry must be stored at its own index");
      return entry;
    } catch (error) {
      throw new StorageError("corrupt", `entry ${index} of the raft log in ${path} cannot be read`, {
        cause: error,
      });
    }
  }

  async #rotate(): Promise<void> {
    await this.#moving;
    // The previous move failed on a full disk, so retry it.
    if (this.#failure === undefined && this.#journal.sealedThrough !== undefined) {
      this.#startMoving();
      await this.#moving;
      if (this.#journal.sealedThrough !== undefined) throw this.#failure ?? diskFullError(this.#parts.path);
    }
    if (this.#failure !== undefined) throw this.#failure;
    try {
      this.#journal.rotate();
    } catch (error) {
      throw this.#fail(error);
    }
    this.#startMoving();
  }

  #startMoving(): void {
    const through = this.#journal.sealedThrough;
    if (through !== undefined) this.#moving = this.#move(through);
  }

  /** Moves commits up to `sequence` to LMDB in batches, yielding to the event loop between them. */
  async #move(sequence: number): Promise<void> {
    if (!this.#diskFull.isWorthTrying()) return;
    try {
      // Moved commits may be overwritten, also after a restart.
      if (this.#parts.paddingUser !== undefined) await this.#parts.paddingUser.release();
      for (;;) {
        const commits = this.#tail.next(sequence);
        const newest = commits.at(-1);
        if (newest === undefined) return;
        const plan = new LogPlan(this.#table);
        for (const { commit } of commits) plan.add(commit);
        await this.#table.apply(plan, newest.sequence);
        if (this.#diskFull.isFull) this.#diskFull.tried({ foundRoom: true });
        this.#tail.moved(commits);
        this.#journal.moved(newest.sequence);
      }
    } catch (error) {
      const failure = this.#fail(error);
      const shouldLog = failure.reason !== "full" || !this.#diskFull.isFull;
      if (shouldLog) this.#parts.log.error("failed to checkpoint the journal", { error: failure.message });
      // Retried at the next rotation.
      if (failure.reason === "full") this.#diskFull.tried({ foundRoom: false });
    }
  }

  /** A disk error is permanent and fails every later commit. Only a full disk is retryable. */
  #fail(error: unknown): StorageError {
    if (this.#failure !== undefined) return this.#failure;
    const failure = toLogStoreError(error, this.#parts.path);
    if (failure.reason !== "full") this.#failure = failure;
    return failure;
  }
}
