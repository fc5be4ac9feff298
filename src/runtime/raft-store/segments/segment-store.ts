/**
 * The Raft log on disk, as `LogStore` sees it: runs commits, reads, checkpoints, scrubs and repairs on a segmented log,
 * and decides what each failure means.
 *
 * Once damage is known, no checkpoint runs, and the active segment grows until `repair` has replaced all files.
 */
import { join } from "node:path";
import { assert, must } from "../../../lib/assert.ts";
import { errnoOf, messageOf } from "../../../lib/errors.ts";
import type { Log } from "../../../lib/log.ts";
import { logIndex, term, type LogIndex, type Term } from "../../../domain/log-index.ts";
import { isDamage, StorageError } from "../../../lib/errors/storage-error.ts";
import type { Entry, HardState, LogEnd } from "../../../raft/core/entry.ts";
import type { LogCommit, LogIntegrity, LogStore } from "../../../raft/node/log-store.ts";
import { isMissing } from "../../data/missing-file.ts";
import { markerLagMs, type EndMarker, type EndMarkerWriter } from "../end-marker.ts";
import { toDamage, toLogStoreError } from "../error.ts";
import { ensureStub } from "../lmdb/stub.ts";
import { reread } from "../reread.ts";
import { setLogFilesAside } from "../set-aside.ts";
import { stateAfter, type Extent } from "./layout.ts";
import { manifestCopyName, manifestName } from "./manifest.ts";
import type { ExtentContents } from "./read-extent.ts";
import { segmentName } from "./segment-files.ts";
import type { SegmentedLog } from "./segmented-log.ts";

/** Two followers that catch up read at different places. */
const cachedExtentsMax = 2;

export interface SegmentStoreDeps {
  readonly log: Log;
  /** The marker that the last process left, if it is readable. */
  readonly marker?: EndMarker | undefined;
  readonly markWriter: EndMarkerWriter;
  /** Least time between checkpoints that lack space or descriptors. */
  readonly retryMs: number;
  /** Called after everything else is closed. */
  release(): void;
}

export class SegmentStore implements LogStore {
  readonly integrity: LogIntegrity = {
    onDamage: (listener) => {
      this.#onDamage = listener;
      if (this.#damage !== undefined) listener(this.#damage);
    },
    scrub: () => this.#scrub(),
    repair: (compactThrough) => this.#repair(compactThrough),
  };
  readonly #deps: SegmentStoreDeps;
  readonly #stored: SegmentedLog;
  readonly #path: string;
  #cached: readonly (ExtentContents & { readonly extent: Extent })[] = [];
  /** The checkpoint in progress. Never rejects: a fatal error is stored for the next commit. */
  #checkpointing: Promise<void> | undefined;
  /** Set by a commit that may have freed a segment. */
  #hasDiscarded = false;
  /** Earliest time of the next checkpoint; 0 unless the last one has failed. */
  #retryAtMs = 0;
  #committing: Promise<void> | undefined;
  /** The repair in progress. Never rejects. */
  #repairing: Promise<void> | undefined;
  #isClosing = false;
  #failure: StorageError | undefined;
  #damage: StorageError | undefined;
  #isSetAside = false;
  #onDamage: ((damage: StorageError) => void) | undefined;
  /** The newest entry that was appended, or read at the start. */
  #end: LogEnd;

  /** Takes over a replayed log. Throws `StorageError` "corrupt" if its last entry is damaged. */
  constructor(stored: SegmentedLog, deps: SegmentStoreDeps) {
    this.#deps = deps;
    this.#stored = stored;
    this.#path = stored.files.options.folder.path;
    const [last] = this.entries(this.lastIndex, this.lastIndex, 0);
    const { index, term: lastTerm } = last ?? deps.marker?.end ?? { index: logIndex(0), term: term(0) };
    this.#end = { index, term: lastTerm };
    this.#mark(markerLagMs.inline);
  }

  get hardState(): HardState {
    return this.#stored.layout.state.hardState;
  }
  get firstIndex(): LogIndex {
    return this.#stored.layout.state.firstIndex;
  }
  get lastIndex(): LogIndex {
    return this.#stored.layout.state.lastIndex;
  }

  bytesAfter(index: LogIndex): number {
    return this.#stored.layout.extents.reduce(
      (sum, { last, bytes }) => (last > index ? sum + bytes : sum),
      0,
    );
  }

  termAt(index: LogIndex): Term | undefined {
    return this.entries(index, index, 0)[0]?.term;
  }

  entries(from: LogIndex, through: LogIndex, bytesMax: number): readonly Entry[] {
    const found: Entry[] = [];
    if (from < this.firstIndex) return found;
    const last = Math.min(through, this.lastIndex);
    let bytes = 0;
    for (let index: number = from; index <= last; index += 1) {
      const entry = this.#entryAt(index);
      found.push(entry);
      bytes += entry.data.length;
      if (bytes > bytesMax) break;
    }
    return found;
  }

  commit(commit: LogCommit): Promise<void> {
    if (this.#repairing !== undefined) return this.#repairing.then(() => this.commit(commit));
    return (this.#committing = this.#commit(commit));
  }

  async close(): Promise<void> {
    this.#isClosing = true;
    await this.#repairing;
    await this.#committing?.catch(() => undefined);
    await this.#checkpointing;
    if (this.#failure === undefined) await this.#replaceLostFiles();
    // Spares the next start the replay. On a full disk, the open segments keep the commits.
    if (this.#isIntact && (this.#hasDiscarded || !this.#stored.isCheckpointed)) await this.#checkpoint();
    await this.#deps.markWriter.close();
    this.#stored.files.close();
    this.#deps.release();
  }

  get #isIntact(): boolean {
    return this.#failure === undefined && this.#damage === undefined;
  }

  async #commit(commit: LogCommit): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    const stored = this.#stored;
    // Validates before writing: a segment must never hold a commit that cannot be applied.
    const after = stateAfter(stored.layout.state, commit);
    assert(after !== undefined, "appends must be contiguous, and only existing entries can be truncated");
    const logged = stored.journal.writer.encode(after.sequence, commit);
    const { firstIndex } = this;
    let lagMs: number = markerLagMs.inline;
    try {
      const written = stored.journal.append(logged, commit.mayBlock);
      if (written instanceof Promise) {
        lagMs = commit.mayBlock === false ? markerLagMs.replicated : markerLagMs.onlyCopy;
      }
      stored.add(logged, written instanceof Promise ? await written : written, after);
      this.#hasDiscarded ||= after.firstIndex !== firstIndex;
    } catch (error) {
      throw this.#fail(error);
    } finally {
      this.#startCheckpoint();
    }
    for (const { entries } of commit.changes) this.#end = entries.at(-1) ?? this.#end;
    this.#mark(lagMs);
  }

  #mark(lagMs: number): void {
    this.#deps.markWriter.update({ sequence: this.#stored.layout.state.sequence, end: this.#end }, lagMs);
  }

  #entryAt(index: number): Entry {
    const { recent, layout, files } = this.#stored;
    if (index >= recent.firstIndex) return must(recent.at(index), "the recent entries end with the log");
    const extent = must(layout.extentOf(index), "every entry has an extent");
    let cached = this.#cached.find((one) => one.extent === extent);
    if (cached === undefined) {
      cached = { extent, ...files.read(extent) };
      this.#cached = [cached, ...this.#cached].slice(0, cachedExtentsMax);
    }
    const { entries, damage } = cached;
    if (damage !== undefined) this.#damaged(damage);
    const entry = entries[index - (entries[0]?.index ?? 0)];
    if (entry === undefined) throw must(damage, "an intact extent has all its entries");
    return entry;
  }

  /** Starts one if it is due. After a failure, a later commit starts the next. */
  #startCheckpoint(isForced = false): void {
    const isDue = isForced || this.#stored.journal.next === undefined || this.#hasDiscarded;
    const isBusy = this.#checkpointing !== undefined || this.#repairing !== undefined || this.#isClosing;
    if (!isDue || isBusy || !this.#isIntact || performance.now() < this.#retryAtMs) return;
    this.#checkpointing = this.#checkpoint().then(() => {
      this.#checkpointing = undefined;
      if (this.#retryAtMs === 0) this.#startCheckpoint();
    });
  }

  async #checkpoint(): Promise<void> {
    this.#hasDiscarded = false;
    try {
      await this.#stored.checkpoint();
      this.#retryAtMs = 0;
    } catch (error) {
      // Someone may have removed the directory, or clients may hold all descriptors.
      if (isDamage(error) || isMissing(error)) return void this.#fail(toDamage(error, this.#path));
      if (!["EMFILE", "ENFILE"].includes(errnoOf(error))) this.#fail(error);
      if (this.#retryAtMs === 0) {
        this.#deps.log.error("failed to checkpoint the raft log", { error: messageOf(error) });
      }
      this.#hasDiscarded = true;
      this.#retryAtMs = performance.now() + this.#deps.retryMs;
    }
  }

  /** Each check directly follows a `yield`, where the caller stops before it closes the store. */
  async *#scrub(): AsyncGenerator<number> {
    const stored = this.#stored;
    try {
      for (const path of this.#fileNames().map((name) => join(this.#path, name))) {
        try {
          yield* reread(path);
        } catch (error) {
          // A checkpoint may have removed the file. Otherwise `verify` finds it missing.
          if (!isMissing(error)) throw toDamage(error, path);
        }
      }

      yield 0;
      if (this.#repairing !== undefined) return;
      stored.verify();
      if (!stored.hasManifestCopy) this.#startCheckpoint(true);

      const { lastIndex } = this;
      for (let extent = stored.layout.extents[0]; extent !== undefined;) {
        const { damage } = stored.files.read(extent);
        if (damage !== undefined) throw damage;
        yield extent.end - extent.start;
        extent = extent.last < lastIndex ? stored.layout.extentOf(extent.last + 1) : undefined;
      }
    } catch (error) {
      const damage = toDamage(error, this.#path);
      if (!isDamage(damage)) throw damage;
      this.#damaged(damage);
    }
  }

  #fileNames(): readonly string[] {
    return [manifestName, manifestCopyName, ...[...this.#stored.files.all.keys()].map(segmentName)];
  }

  #repair(compactThrough: LogIndex): Promise<void> {
    assert(this.#repairing === undefined, "repairs run one at a time");
    const repaired = this.#replaceFiles(compactThrough).catch((error: unknown) => {
      throw error instanceof StorageError && error.reason === "failed"
        ? this.#fail(error)
        : toLogStoreError(error, this.#path);
    });
    const end = (): void => void (this.#repairing = undefined);
    this.#repairing = repaired.then(end, end);
    return repaired;
  }

  /** Writes files that were removed since the last scrub again, while their descriptors still hold the data. */
  async #replaceLostFiles(): Promise<void> {
    const { log } = this.#deps;
    try {
      this.#stored.verify();
    } catch (error) {
      if (!isDamage(error)) {
        return log.warn("failed to verify the raft log at the stop", { error: messageOf(error) });
      }
      log.error("found damaged data at the stop: repairing it", { error: error.message });
      this.#damage = error;
      await this.#replaceFiles(logIndex(0)).catch((cause: unknown) => {
        log.error("failed to repair the damaged data", { error: messageOf(cause) });
      });
    }
  }

  async #replaceFiles(compactThrough: LogIndex): Promise<void> {
    const stored = this.#stored;
    const { folder } = stored.files.options;
    // The commit's caller gets its failure.
    await this.#committing?.catch(() => undefined);
    await this.#checkpointing;
    if (this.#failure !== undefined) throw this.#failure;
    // Retries must not push older damaged files out.
    if (!this.#isSetAside) await setLogFilesAside(this.#path, this.#fileNames());
    this.#isSetAside = true;
    const { state } = stored.layout;
    const firstIndex = logIndex(Math.max(state.firstIndex, Math.min(compactThrough, state.lastIndex) + 1));
    await folder.ensureExists();
    await stored.rewrite({ ...state, firstIndex }, this.#entriesFrom(firstIndex));
    await ensureStub(folder);
    this.#damage = undefined;
    this.#isSetAside = false;
  }

  *#entriesFrom(first: number): Generator<Entry> {
    for (let index = first; index <= this.lastIndex; index += 1) yield this.#entryAt(index);
  }

  #damaged(damage: StorageError): void {
    if (this.#damage !== undefined) return;
    this.#damage = damage;
    this.#onDamage?.(damage);
  }

  /** A disk error is permanent and fails every later commit. A full disk is retryable, and damage is repairable. */
  #fail(error: unknown): StorageError {
    if (this.#failure !== undefined) return this.#failure;
    const failure = toLogStoreError(error, this.#path);
    if (failure.reason === "corrupt") this.#damaged(failure);
    else if (failure.reason !== "full") this.#failure = failure;
    return failure;
  }
}
