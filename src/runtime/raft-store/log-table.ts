/**
 * `data.mdb`: the part of the Raft log that has left the journal.
 *
 * LMDB only writes the file. All reads go through `MdbReader`, and verify a checksum. Before each transaction, the
 * pages that it will visit are checked too. A file whose bookkeeping cannot be trusted is never handed to LMDB: its
 * entries are copied to a new one first.
 */
import { closeSync, fstatSync, openSync, readSync, statSync, writeSync } from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { DecodeError } from "../../lib/errors.ts";
import { logIndex, type LogIndex } from "../../domain/log-index.ts";
import type { HardState } from "../../raft/core/entry.ts";
import { crc32 } from "../../lib/bytes/native-crc32.ts";
import { isDiskFull } from "../data/disk-full.ts";
import { syncDirectory, syncPathNow } from "../data/sync.ts";
import { withoutChecksum } from "./checksum.ts";
import { toDamage } from "./error.ts";
import { MdbReader, metaPageCount, pageBytes, type MdbLeaf, type Tree } from "./mdb-reader.ts";
import type { MdbWriter } from "./mdb-writer.ts";
import type { LogBounds, LogPlan } from "./plan.ts";
import { decodeEarlierState, decodeTableState, type EarlierState, type TableState } from "./table-state.ts";

export const tableName = "data.mdb";

/** Batch limits of a rewrite, so that it blocks the event loop only briefly. */
const rewriteEntriesMax = 2_048;
const rewriteBytesMax = 4_194_304;
/** Entries beside a changed range whose pages LMDB may merge with it: more than fit in one page. */
const neighborCount = 128;

const emptyTree: Tree = { root: 0, depth: 0 };

/** Methods throw `StorageError` "corrupt" for damage, and otherwise the error of the system or of LMDB. */
export interface LogTable extends LogBounds {
  readonly hardState: HardState;
  /** Sequence of the newest commit moved from the journal, or 0. */
  readonly movedThrough: number;
  /** Checksum of LMDB's bookkeeping; `undefined` if that cannot be trusted. */
  readonly fingerprint: number | undefined;
  /** Yields the encoded entries of a range within the bounds. Must not be resumed after a write. */
  read(from: number, through: number): Iterable<Uint8Array>;
  /** Applies the commits up to `sequence` atomically and durably. `plan` must be based on the current bounds. */
  apply(plan: LogPlan, sequence: number): Promise<void>;
  /** Replaces the file atomically and durably. `entries` are those within the bounds of `state`. */
  rewrite(state: TableState, entries: Iterable<Uint8Array>): Promise<void>;
  /** Verifies everything but the entries. */
  verifyFile(): void;
  /** Renews LMDB's memory map, because Linux keeps mapped pages in its cache. Does nothing during a write. */
  unmapPages(): Promise<void>;
  close(): Promise<void>;
}

/** An open `data.mdb` of any format, for reading. */
export class TableFile {
  readonly path: string;
  readonly fd: number;
  readonly reader: MdbReader;
  readonly state: EarlierState;
  /** The same state, unless the file has a format without checksums. */
  readonly current: TableState | undefined;
  readonly #logs: Tree;

  /** Throws `StorageError` "corrupt", `DataDirError` or the system's error. */
  constructor(path: string, sharedFd?: number) {
    this.path = path;
    this.fd = sharedFd ?? openSync(path, "r");
    try {
      this.reader = new MdbReader(this.fd);
      const trees = this.reader.trees();
      const conf = this.reader.named(trees.get("conf") ?? emptyTree);
      this.#logs = trees.get("logs") ?? emptyTree;
      this.current = decodeTableState(conf, path);
      this.state = this.current ?? decodeEarlierState(conf, this.#keys());
    } catch (error) {
      if (sharedFd === undefined) closeSync(this.fd);
      throw toDamage(error, path);
    }
  }

  /** Returns the file as of its newest transaction. Shares the descriptor, since clients may hold all others. */
  latest(): TableFile {
    return new TableFile(this.path, this.fd);
  }

  /** Yields the encoded entries of a range, verified if they have a checksum. */
  *read(from: number, through: number): Generator<Uint8Array> {
    const seed = this.current === undefined ? undefined : crc32(this.current.nonce);
    try {
      for (const { leaf, start, end } of this.#spans(from, through)) {
        for (let slot = start; slot < end; slot += 1) {
          const encoded = seed === undefined ? leaf.value(slot) : withoutChecksum(leaf.value(slot), seed);
          if (encoded === undefined)
            throw new DecodeError(`the checksum of entry ${leaf.keys[slot]} does not match`);
          yield encoded;
        }
      }
    } catch (error) {
      throw toDamage(error, this.path);
    }
  }

  /** Checks the pages that hold a range and its neighbors, without reading the values. */
  checkPages(from: number, through: number): void {
    const { firstIndex, lastIndex } = this.state;
    const spans = this.#spans(
      Math.max(firstIndex, from - neighborCount),
      Math.min(lastIndex, through + neighborCount),
    );
    try {
      for (const { leaf, start, end } of spans)
        for (let slot = start; slot < end; slot += 1) leaf.check(slot);
    } catch (error) {
      throw toDamage(error, this.path);
    }
  }

  /** Returns `undefined` if the bookkeeping is unreadable. */
  fingerprint(): number | undefined {
    try {
      return this.reader.fingerprint();
    } catch (error) {
      if (error instanceof DecodeError) return undefined;
      throw toDamage(error, this.path);
    }
  }

  close(): void {
    closeSync(this.fd);
  }

  /** Yields the slots that hold a range, leaf by leaf. Throws when it reaches a missing entry. */
  *#spans(from: number, through: number): Generator<{ leaf: MdbLeaf; start: number; end: number }> {
    if (from > through) return;
    let next = from;
    for (const leaf of this.reader.leaves(this.#logs, from)) {
      const start = leaf.keys.indexOf(next);
      if (start < 0) break;
      let end = start;
      for (; end < leaf.keys.length && next <= through && leaf.keys[end] === next; end += 1) next += 1;
      yield { leaf, start, end };
      if (next > through) return;
    }
    throw new DecodeError(`entry ${next} is missing`);
  }

  *#keys(): Generator<number> {
    for (const { keys } of this.reader.leaves(this.#logs, 0)) yield* keys;
  }
}

/** Writes a new `data.mdb` in the current format, and renames it over the old one. Returns its writer, still open. */
async function replaceFile(
  path: string,
  state: TableState,
  entries: Iterable<Uint8Array>,
): Promise<MdbWriter> {
  const fresh = `${path}.new`;
  const remove = async (): Promise<void> => {
    for (const file of [fresh, `${fresh}-lock`]) await rm(file, { force: true });
  };
  await remove();
  // The damage under repair may be the loss of the whole directory.
  if ((await mkdir(join(path, ".."), { recursive: true, mode: 0o700 })) !== undefined)
    await syncDirectory(join(path, "../.."));
  let writer: MdbWriter | undefined;
  try {
    writer = new (await loadWriter()).MdbWriter(fresh);
    for (const additions of inBatches(entries, state.firstIndex))
      await writer.write({ removals: [], additions, state });
    // The older meta page must not describe a part of the entries as the whole log.
    await writer.write({ removals: [], additions: new Map(), state });
    // The next start then needs no space for a lock file.
    await rename(`${fresh}-lock`, `${path}-lock`);
    await rename(fresh, path);
    await syncDirectory(join(path, ".."));
    return writer;
  } catch (error) {
    await writer?.close();
    throw error;
  } finally {
    await remove();
  }
}

function* inBatches(entries: Iterable<Uint8Array>, firstIndex: number): Generator<Map<number, Uint8Array>> {
  let batch = new Map<number, Uint8Array>();
  let bytes = 0;
  let index = firstIndex;
  for (const encoded of entries) {
    batch.set(index, encoded);
    index += 1;
    bytes += encoded.length;
    if (batch.size < rewriteEntriesMax && bytes < rewriteBytesMax) continue;
    yield batch;
    batch = new Map();
    bytes = 0;
  }
  if (batch.size > 0) yield batch;
}

/** Loads the native addon on first use: a development agent keeps its log in memory. */
function loadWriter(): Promise<typeof import("./mdb-writer.ts")> {
  return import("./mdb-writer.ts");
}

export class LmdbLogTable implements LogTable {
  #file: TableFile;
  #state: TableState;
  #fingerprint: number | undefined;
  #writer: MdbWriter | undefined;
  #isWriting = false;
  /** Never rejects. */
  #reopening: Promise<void> | undefined;

  private constructor(file: TableFile, state: TableState, fingerprint: number | undefined) {
    this.#file = file;
    this.#state = state;
    this.#fingerprint = fingerprint;
  }

  /** Creates or replaces the table in an existing directory. */
  static async create(
    folder: string,
    state: TableState,
    entries: Iterable<Uint8Array>,
  ): Promise<LmdbLogTable> {
    const path = join(folder, tableName);
    const writer = await replaceFile(path, state, entries);
    const file = new TableFile(path);
    const table = new LmdbLogTable(file, state, file.fingerprint());
    table.#writer = writer;
    return table;
  }

  /** Takes over a file of the current format. `fingerprint` is the one recorded after its last transaction. */
  static adopt(file: TableFile, state: TableState, fingerprint: number | undefined): LmdbLogTable {
    const isTrusted = fingerprint !== undefined && file.fingerprint() === fingerprint;
    if (!isTrusted) rewriteMetaPages(file);
    const table = new LmdbLogTable(file, state, isTrusted ? fingerprint : undefined);
    if (isTrusted) void table.#reopenWriter();
    return table;
  }

  get hardState(): HardState {
    return this.#state.hardState;
  }
  get firstIndex(): LogIndex {
    return this.#state.firstIndex;
  }
  get lastIndex(): LogIndex {
    return this.#state.lastIndex;
  }
  get movedThrough(): number {
    return this.#state.movedThrough;
  }
  get nonce(): Uint8Array {
    return this.#state.nonce;
  }
  get fingerprint(): number | undefined {
    return this.#fingerprint;
  }

  read(from: number, through: number): Iterable<Uint8Array> {
    return this.#file.read(from, through);
  }

  async apply(plan: LogPlan, sequence: number): Promise<void> {
    if (this.#fingerprint === undefined)
      await this.rewrite(this.#state, this.read(this.firstIndex, this.lastIndex));
    this.verifyFile();
    for (const [from, through] of plan.removals) this.#file.checkPages(from, through);
    this.#file.checkPages(this.lastIndex, this.lastIndex);
    const { firstIndex, lastIndex, hardState = this.hardState } = plan;
    const state = { firstIndex, lastIndex, hardState, movedThrough: sequence, nonce: this.nonce };
    await this.#write(state, async () => {
      this.#writer ??= await this.#openInPlace();
      await this.#writer.write({ removals: plan.removals, additions: plan.additions, state });
      return this.#file.latest();
    });
  }

  async rewrite(state: TableState, entries: Iterable<Uint8Array>): Promise<void> {
    await this.#write(state, async () => {
      // LMDB refuses to open two files under one name, and the old one may have been created as `data.mdb.new` too.
      await this.#closeWriter();
      this.#writer = await replaceFile(this.#file.path, state, entries);
      const file = new TableFile(this.#file.path);
      this.#file.close();
      return file;
    });
  }

  verifyFile(): void {
    if (!this.#isWriting) this.#checkBookkeeping();
  }

  #checkBookkeeping(): void {
    const { path, fd } = this.#file;
    if (statSync(path, { throwIfNoEntry: false })?.ino !== fstatSync(fd).ino)
      throw toDamage(new DecodeError("it was removed or replaced"), path);
    const now = this.#file.latest();
    const isSame = now.current?.movedThrough === this.movedThrough;
    if (!isSame || (this.#fingerprint !== undefined && now.fingerprint() !== this.#fingerprint))
      throw toDamage(new DecodeError("its header or free list has changed"), path);
  }

  async unmapPages(): Promise<void> {
    if (this.#isWriting || this.#writer === undefined) return;
    this.verifyFile();
    await this.#reopenWriter();
  }

  /** Opens the writer before clients can take its descriptors. After a failure, the next write opens it. */
  #reopenWriter(): Promise<void> {
    return (this.#reopening = this.#closeWriter()
      .then(async () => void (this.#writer = await this.#openInPlace()))
      .catch(() => undefined));
  }

  async close(): Promise<void> {
    await this.#reopening;
    await this.#closeWriter();
    this.#file.close();
  }

  async #openInPlace(): Promise<MdbWriter> {
    const loaded = await loadWriter();
    this.#checkBookkeeping();
    return new loaded.MdbWriter(this.#file.path);
  }

  async #closeWriter(): Promise<void> {
    const writer = this.#writer;
    this.#writer = undefined;
    await writer?.close();
  }

  /** Runs a write, and then switches the reads to its result. */
  async #write(state: TableState, write: () => Promise<TableFile>): Promise<void> {
    this.#isWriting = true;
    try {
      await this.#reopening;
      this.#file = await write();
      this.#state = state;
      this.#fingerprint = this.#file.fingerprint();
    } finally {
      this.#isWriting = false;
    }
  }
}

/** Returns the state of a store without entries. */
export function emptyTableState(hardState: HardState, nonce: Uint8Array): TableState {
  return { hardState, firstIndex: logIndex(1), lastIndex: logIndex(0), movedThrough: 0, nonce };
}

/**
 * Makes the last transaction durable. Its other pages were synced before the meta page was written. After a failed
 * write, Linux keeps that page in its cache as clean, so a sync alone would miss it.
 */
function rewriteMetaPages({ path }: TableFile): void {
  const pages = new Uint8Array(metaPageCount * pageBytes);
  const fd = openSync(path, "r+");
  try {
    writeSync(fd, pages, 0, readSync(fd, pages, 0, pages.length, 0), 0);
  } catch (error) {
    if (!isDiskFull(error)) throw error;
  } finally {
    closeSync(fd);
  }
  syncPathNow(path);
}
