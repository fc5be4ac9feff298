/**
 * On-disk Raft log: a journal that commits with one sync, backed by LMDB.
 *
 *     commit ─▶ journal (durable: acknowledged) ─▶ tail in memory ──(in batches, when a file is full)──▶ LMDB
 *
 * LMDB alone needs two syncs per commit. An acknowledged commit is always in the journal or in LMDB: a journal file is
 * reused only when LMDB holds all of it. LMDB records its progress in the same transaction, so recovery neither skips
 * nor repeats commits. A clean shutdown moves everything to LMDB.
 *
 * Once damage is known, nothing is moved, and the journal grows until `repair` has replaced all files.
 */
import { join } from "node:path";
import { assert, must } from "../../lib/assert.ts";
import { DecodeError, messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { logIndex, term, type LogIndex, type Term } from "../../domain/log-index.ts";
import { isDamage, type StorageError } from "../../lib/errors/storage-error.ts";
import type { Entry, HardState, LogEnd } from "../../raft/core/entry.ts";
import type { EntryCodec, LogCommit, LogIntegrity, LogStore } from "../../raft/node/log-store.ts";
import { DiskFullBackoff } from "./disk-full-backoff.ts";
import { markerLagMs, type EndMarker, type EndMarkerWriter } from "./end-marker.ts";
import { diskFullError, toDamage, toLogStoreError } from "./error.ts";
import { journalNames, type JournalFiles } from "./journal-file.ts";
import { toLoggedCommit } from "./journal-record.ts";
import { openJournal, type Journal } from "./journal.ts";
import { tableName, type LogTable } from "./log-table.ts";
import { boundsAfter, LogPlan } from "./plan.ts";
import { reread } from "./reread.ts";
import { setLogFilesAside } from "./set-aside.ts";
import { LogTail } from "./tail.ts";

/** Size of the entries that one step of a scrub or repair reads. */
const sliceBytes = 65_536;

/** Components of a journaled store, which owns them once open. */
export interface JournaledLogStoreDeps {
  /** Directory of the files. */
  readonly path: string;
  readonly codec: EntryCodec;
  readonly log: Log;
  readonly table: LogTable;
  readonly files: JournalFiles;
  readonly nonce: Uint8Array;
  /** The marker that the last process left, if it is readable. */
  readonly marker?: EndMarker | undefined;
  readonly markWriter: EndMarkerWriter;
  /** For tests: see `JournalOptions`. */
  readonly fullBytes?: number;
  /** Replaces the journal's files by empty ones. */
  newFiles(): JournalFiles;
  /** Called after everything else is closed. */
  release(): void;
}

/** Replays the journal on top of the table. Throws `StorageError` "corrupt" if they are inconsistent. */
export function openJournaledLogStore(deps: JournaledLogStoreDeps): LogStore {
  const { table, path, log, marker } = deps;
  const { movedThrough } = table;
  const { journal, commits } = openJournal({ ...deps, movedThrough, acknowledged: marker?.sequence ?? 0 });
  const tail = new LogTail(table);
  for (const one of commits) {
    if (boundsAfter(tail.bounds, one.commit) === undefined)
      throw toDamage(
        new DecodeError(`the journal's commit ${one.sequence} does not continue it`),
        join(path, tableName),
      );
    tail.add(one);
  }
  if (commits.length > 0) log.info("found commits in the journal", { commits: commits.length, path });
  return new JournaledLogStore(deps, journal, tail);
}

class JournaledLogStore implements LogStore {
  readonly integrity: LogIntegrity = {
    onDamage: (listener) => {
      this.#onDamage = listener;
      if (this.#damage !== undefined) listener(this.#damage);
    },
    scrub: () => this.#scrub(),
    repair: (compactThrough) => this.#repair(compactThrough),
  };
  readonly #deps: JournaledLogStoreDeps;
  readonly #table: LogTable;
  #journal: Journal;
  #tail: LogTail;
  /** The move in progress. Never rejects: a failure is stored for the next commit. */
  #moving: Promise<void> = Promise.resolve();
  #committing: Promise<void> | undefined;
  /** The repair in progress. Never rejects. */
  #repairing: Promise<void> | undefined;
  #failure: StorageError | undefined;
  #damage: StorageError | undefined;
  #isSetAside = false;
  #onDamage: ((damage: StorageError) => void) | undefined;
  /** Throttles LMDB retries on a full disk. The journal just retries its write. */
  readonly #diskFull: DiskFullBackoff;
  /** The newest entry that was appended, or read at the start. Spares `termAt` the most frequent read. */
  #end: LogEnd;

  constructor(deps: JournaledLogStoreDeps, journal: Journal, tail: LogTail) {
    this.#deps = deps;
    this.#table = deps.table;
    this.#journal = journal;
    this.#tail = tail;
    this.#diskFull = new DiskFullBackoff(deps.path);
    const [last] = this.entries(this.lastIndex, this.lastIndex, 0);
    const { index, term: lastTerm } = last ?? deps.marker?.end ?? { index: logIndex(0), term: term(0) };
    this.#end = { index, term: lastTerm };
    this.#marker(markerLagMs.inline);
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
    return index === this.#end.index ? this.#end.term : this.entries(index, index, 0)[0]?.term;
  }

  entries(from: LogIndex, through: LogIndex, bytesMax: number): readonly Entry[] {
    const found: Entry[] = [];
    if (from < this.firstIndex) return found;
    let bytes = 0;
    try {
      for (const entry of this.#read(from, Math.min(through, this.lastIndex))) {
        found.push(entry);
        bytes += entry.data.length;
        if (bytes > bytesMax) break;
      }
    } catch (error) {
      if (isDamage(error)) this.#damaged(error);
      throw error;
    }
    return found;
  }

  commit(commit: LogCommit): Promise<void> {
    if (this.#repairing !== undefined) return this.#repairing.then(() => this.commit(commit));
    return (this.#committing = this.#commit(commit));
  }

  async close(): Promise<void> {
    await this.#repairing;
    await this.#moving;
    // Leaves the whole log in LMDB. On a full disk, the journal keeps the rest.
    if (this.#failure === undefined) await this.#move(this.#journal.sequence);
    if (this.#failure === undefined) await this.#replaceLostFiles();
    await this.#table.close();
    await this.#deps.markWriter.close();
    this.#journal.close();
    this.#deps.release();
  }

  /** Writes files that were removed since the last scrub again, while their descriptors still hold the data. */
  async #replaceLostFiles(): Promise<void> {
    try {
      this.#journal.verify();
      this.#table.verifyFile();
    } catch (damage) {
      const { log } = this.#deps;
      log.error("found damaged data at the stop: repairing it", { error: messageOf(damage) });
      await this.#replaceFiles(logIndex(0)).catch((error: unknown) => {
        log.error("failed to repair the damaged data", { error: messageOf(error) });
      });
    }
  }

  async #commit(commit: LogCommit): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const logged = toLoggedCommit(commit, this.#deps.codec);
    // Validates before writing: the journal must never hold a commit that cannot be applied.
    const fits = boundsAfter(this.#tail.bounds, logged) !== undefined;
    assert(fits, "appends must be contiguous, and only existing entries can be truncated");
    if (this.#journal.isFull) await this.#rotate();
    let written: Promise<void> | undefined;
    try {
      written = this.#journal.append(logged, commit.mayBlock);
      if (written !== undefined) await written;
    } catch (error) {
      throw this.#fail(error);
    }
    this.#tail.add({ sequence: this.#journal.sequence, commit: logged });
    for (const { entries } of commit.changes) this.#end = entries.at(-1) ?? this.#end;
    if (written === undefined) this.#marker(markerLagMs.inline);
    else this.#marker(commit.mayBlock === false ? markerLagMs.replicated : markerLagMs.onlyCopy);
  }

  #marker(lagMs: number): void {
    const marker = { sequence: this.#journal.sequence, end: this.#end, fingerprint: this.#table.fingerprint };
    this.#deps.markWriter.update(marker, lagMs);
  }

  /** Yields the entries of a range within the bounds. The tail's shadow LMDB's. */
  *#read(from: number, through: number): Generator<Entry> {
    const tailFirst = this.#tail.firstHeld;
    let index = from;
    for (const encoded of this.#table.read(from, Math.min(through, tailFirst - 1))) {
      yield this.#decode(encoded, index);
      index += 1;
    }
    for (; index <= through; index += 1) yield must(this.#tail.entry(index), "the tail ends with the log");
  }

  #decode(encoded: Uint8Array, index: number): Entry {
    try {
      const entry = this.#deps.codec.decode(encoded);
      if (entry.index !== index)
        throw new DecodeError(`entry ${entry.index} is in the place of entry ${index}`);
      return entry;
    } catch (error) {
      throw toDamage(error, join(this.#deps.path, tableName));
    }
  }

  async #rotate(): Promise<void> {
    await this.#moving;
    // The previous move failed on a full disk, so retry it.
    if (this.#failure === undefined && this.#journal.sealedThrough !== undefined) {
      this.#startMoving();
      await this.#moving;
    }
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#damage !== undefined) return;
    if (this.#journal.sealedThrough !== undefined) throw diskFullError(this.#deps.path);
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
    if (!this.#diskFull.shouldRetry()) return;
    try {
      while (this.#damage === undefined) {
        const commits = this.#tail.next(sequence);
        const newest = commits.at(-1);
        if (newest === undefined) return;
        const plan = new LogPlan(this.#table);
        for (const { commit } of commits) plan.add(commit);
        await this.#table.apply(plan, newest.sequence);
        if (this.#diskFull.isFull) this.#diskFull.tried({ foundSpace: true });
        this.#tail.moved(commits);
        this.#journal.moved(newest.sequence);
        this.#marker(markerLagMs.onlyCopy);
      }
    } catch (error) {
      const failure = this.#fail(error);
      if (failure.reason === "corrupt") return;
      const shouldLog = failure.reason !== "full" || !this.#diskFull.isFull;
      if (shouldLog) this.#deps.log.error("failed to checkpoint the journal", { error: failure.message });
      // Retried at the next rotation.
      if (failure.reason === "full") this.#diskFull.tried({ foundSpace: false });
    }
  }

  /** Each check directly follows a `yield`, where the caller stops before it closes the store. */
  async *#scrub(): AsyncGenerator<number> {
    const { path } = this.#deps;
    let file = path;
    try {
      for (const name of journalNames) yield* reread((file = join(path, name)));
      file = join(path, tableName);
      yield 0;
      if (this.#repairing === undefined) await this.#table.unmapPages();
      yield* reread(file);
      yield 0;
      if (this.#repairing !== undefined) return;
      this.#table.verifyFile();
      this.#journal.verify();
      for (let next = 0; next < this.#tail.firstHeld;) {
        const slice = this.entries(logIndex(Math.max(next, this.firstIndex)), this.lastIndex, sliceBytes);
        next = (slice.at(-1)?.index ?? Infinity) + 1;
        yield sliceBytes;
      }
    } catch (error) {
      const damage = toDamage(error, file);
      if (!isDamage(damage)) throw damage;
      this.#damaged(damage);
    }
  }

  #repair(compactThrough: LogIndex): Promise<void> {
    assert(this.#repairing === undefined, "repairs run one at a time");
    const repaired = this.#replaceFiles(compactThrough).catch((error: unknown) => {
      throw toLogStoreError(error, this.#deps.path);
    });
    const end = (): void => void (this.#repairing = undefined);
    this.#repairing = repaired.then(end, end);
    return repaired;
  }

  async #replaceFiles(compactThrough: LogIndex): Promise<void> {
    const { path, nonce } = this.#deps;
    // The commit's caller gets its failure.
    await this.#committing?.catch(() => undefined);
    await this.#moving;
    if (this.#failure !== undefined) throw this.#failure;
    // Retries must not push older damaged files out.
    if (!this.#isSetAside) await setLogFilesAside(path, [tableName, ...journalNames]);
    this.#isSetAside = true;
    const { lastIndex, hardState } = this;
    const firstIndex = logIndex(Math.max(this.firstIndex, Math.min(compactThrough, lastIndex) + 1));
    const movedThrough = this.#journal.sequence;
    await this.#table.rewrite(
      { firstIndex, lastIndex, hardState, movedThrough, nonce },
      this.#encoded(firstIndex),
    );
    this.#tail = new LogTail(this.#table);
    this.#journal.moved(movedThrough);
    const files = this.#deps.newFiles();
    this.#journal.close();
    this.#journal = openJournal({ ...this.#deps, files, movedThrough, acknowledged: 0 }).journal;
    this.#damage = undefined;
    this.#isSetAside = false;
    this.#marker(markerLagMs.onlyCopy);
  }

  *#encoded(from: number): Generator<Uint8Array> {
    for (const entry of this.#read(from, this.lastIndex)) yield* this.#deps.codec.encodeAll([entry]);
  }

  #damaged(damage: StorageError): void {
    if (this.#damage !== undefined) return;
    this.#damage = damage;
    this.#onDamage?.(damage);
  }

  /** A disk error is permanent and fails every later commit. A full disk is retryable, and damage is repairable. */
  #fail(error: unknown): StorageError {
    if (this.#failure !== undefined) return this.#failure;
    const failure = toLogStoreError(error, this.#deps.path);
    if (failure.reason === "corrupt") this.#damaged(failure);
    else if (failure.reason !== "full") this.#failure = failure;
    return failure;
  }
}
