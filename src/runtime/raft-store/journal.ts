/**
 * Write-ahead journal in front of LMDB. Commits go to two alternating files, with one write and one sync each.
 *
 *     active   │rec 41│rec 42│rec 43   │…zeros or older records…│   receives new commits
 *     sealed   │rec 1 │ …    │rec 40│                               being moved to LMDB, then free
 *
 * When the active file is full, the other becomes active as soon as it is free. Recovery scans each file while
 * sequences are consecutive and checksums match. A scan ends at:
 * - a torn record, which was never acknowledged and is dropped;
 * - a stale record from an earlier use of the file, which has a lower sequence.
 *
 * A newer record beyond that point means that an acknowledged record is corrupt, and opening fails. So does an end
 * before the commit that `log-end` names, which tells damage of the last records from a torn write.
 */
import { join } from "node:path";
import { assert } from "../../lib/assert.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import type { EntryCodec } from "../../raft/node/log-store.ts";
import { isDiskFull } from "../data/disk-full.ts";
import { toDamage } from "./error.ts";
import { InlineWrites } from "./inline-writes.ts";
import { journalNames, type JournalFile, type JournalFiles } from "./journal-file.ts";
import {
  blockBytes,
  decodeRecord,
  decodeRecordHead,
  isIntact,
  RecordWriter,
  type LoggedCommit,
  type RecordHead,
} from "./journal-record.ts";

/** Files grow by this many zero bytes, so that later writes change no metadata. */
const growBytes = 1_048_576;
/** The first step is smaller, because a new server's start waits for it. */
const firstGrowBytes = 65_536;
/** Size at which a file is full. */
const fullBytesDefault = 2 * growBytes;
/** Read size when scanning for newer records. */
const scanBytes = growBytes;

export interface JournalOptions {
  readonly files: JournalFiles;
  /** Directory of the files, for error messages. */
  readonly path: string;
  readonly nonce: Uint8Array;
  /** Commits through this sequence are in LMDB. */
  readonly movedThrough: number;
  /** A sequence that the store is known to have reached. */
  readonly acknowledged: number;
  readonly codec: EntryCodec;
  /** Size at which a file is full. For tests. */
  readonly fullBytes?: number;
}

/** A journaled commit that is not yet in LMDB. */
export interface JournaledCommit {
  readonly sequence: number;
  readonly commit: LoggedCommit;
}

/** Result of recovery. */
export interface OpenedJournal {
  readonly journal: Journal;
  /** In order, without gaps. */
  readonly commits: readonly JournaledCommit[];
}

/** A journal file and its write offset. */
interface FileCursor {
  readonly file: JournalFile;
  readonly path: string;
  end: number;
  /** Sequence of the file's newest record, or 0. */
  last: number;
}

/** Allows one write at a time. */
export class Journal {
  readonly #nonce: Uint8Array;
  readonly #writer: RecordWriter;
  readonly #inline = new InlineWrites();
  readonly #fullBytes: number;
  #active: FileCursor;
  #other: FileCursor;
  #sequence: number;
  #movedThrough: number;

  constructor(options: JournalOptions, cursors: { active: FileCursor; other: FileCursor }) {
    this.#nonce = options.nonce;
    this.#writer = new RecordWriter(options.nonce);
    this.#fullBytes = options.fullBytes ?? fullBytesDefault;
    this.#movedThrough = options.movedThrough;
    this.#active = cursors.active;
    this.#other = cursors.other;
    this.#sequence = Math.max(options.movedThrough, cursors.active.last);
  }

  /** Sequence of the newest commit, in the journal or in LMDB. */
  get sequence(): number {
    return this.#sequence;
  }

  /** True if the journal should rotate. */
  get isFull(): boolean {
    return this.#active.end >= this.#fullBytes;
  }

  /** Newest sequence of the sealed file, or `undefined` if that file is free. */
  get sealedThrough(): number | undefined {
    return this.#other.last > this.#movedThrough ? this.#other.last : undefined;
  }

  /** Records that commits up to `through` are durable in LMDB. */
  moved(through: number): void {
    assert(
      through >= this.#movedThrough && through <= this.#sequence,
      "commits must be checkpointed in order",
    );
    this.#movedThrough = through;
  }

  /** Switches to the other file, which must be free. */
  rotate(): void {
    assert(this.sealedThrough === undefined, "only commits that LMDB has are overwritten");
    const next = this.#other;
    this.#other = this.#active;
    this.#active = next;
    next.end = 0;
    next.last = 0;
    // Shrinks a file that a large commit extended.
    if (next.file.size > this.#fullBytes + growBytes) next.file.truncate(this.#fullBytes);
  }

  /**
   * Writes a commit. Returns `undefined` if it is already durable, else a promise that resolves when it is. Throws or
   * rejects with the system's error, which leaves the commit unacknowledged. For `mayBlock`, see `LogCommit`.
   */
  append(commit: LoggedCommit, mayBlock = true): Promise<void> | undefined {
    const record = this.#writer.encode(this.#sequence + 1, commit);
    const bytes = this.#withGrowth(record);
    const cursor = this.#active;
    const write = { startMs: performance.now(), entryCount: commit.entryCount, bytes: bytes.length };
    const done = (): void => {
      this.#inline.record(write, performance.now());
      this.#sequence += 1;
      cursor.last = this.#sequence;
      cursor.end += record.length;
    };
    if (!mayBlock || !this.#inline.allows(write)) return cursor.file.write(cursor.end, bytes).then(done);
    cursor.file.writeNow(cursor.end, bytes);
    done();
    return undefined;
  }

  /** Verifies the records that LMDB lacks. Throws `StorageError` "corrupt" or the system's error. */
  verify(): void {
    for (const { file, path, last } of [this.#active, this.#other]) {
      if (!file.isPresent) throw damaged(path, "it was removed, replaced or cut short");
      if (last <= this.#movedThrough) continue;
      let reached = 0;
      for (const { head } of consecutiveRecords(file, this.#nonce)) reached = head.sequence;
      if (reached < last) throw damaged(path, `it ends before commit ${last}`);
    }
  }

  close(): void {
    this.#active.file.close();
    this.#other.file.close();
  }

  /** Pads the record with zeros if the file must grow. */
  #withGrowth(record: Uint8Array): Uint8Array {
    const { file, end } = this.#active;
    if (end + record.length <= file.size) return record;
    const step = end + record.length <= firstGrowBytes ? firstGrowBytes : growBytes;
    const grown = new Uint8Array(Math.ceil((end + record.length) / step) * step - end);
    grown.set(record);
    return grown;
  }
}

/** Recovers from both files. Throws `StorageError` "corrupt" if an acknowledged commit is corrupt or missing. */
export function openJournal(options: JournalOptions): OpenedJournal {
  const { walks, live, sequence, damage } = readJournal(options);
  if (damage !== undefined) throw damage;
  for (const { position } of live) rewriteRecords(position);
  const [a, b] = walks;
  const active = live.at(-1) ?? a;
  const other = active === a ? b : a;
  // LMDB has all its commits, so the file is reused from the start.
  if (sequence === options.movedThrough) active.position.end = 0;
  const journal = new Journal(options, { active: active.position, other: other.position });
  return { journal, commits: live.flatMap(({ commits }) => commits) };
}

/** Returns the commits that continue LMDB, up to the first damage. Changes nothing. */
export function intactCommits(options: JournalOptions): readonly JournaledCommit[] {
  return readJournal(options).live.flatMap(({ commits }) => commits);
}

interface Walk {
  readonly position: FileCursor;
  /** Commits that are not yet in LMDB. */
  readonly commits: readonly JournaledCommit[];
  /** Set if a newer record lies beyond the end of the walk. */
  readonly damage: StorageError | undefined;
}

interface JournalContents {
  readonly walks: readonly [Walk, Walk];
  /** The files that continue LMDB without a gap, oldest first. */
  readonly live: readonly Walk[];
  /** Sequence of their newest commit, or else of LMDB's. */
  readonly sequence: number;
  readonly damage: StorageError | undefined;
}

function readJournal(options: JournalOptions): JournalContents {
  const { files, path, movedThrough, acknowledged } = options;
  const a = walk({ file: files[0], path: join(path, journalNames[0]), end: 0, last: 0 }, options);
  const b = walk({ file: files[1], path: join(path, journalNames[1]), end: 0, last: 0 }, options);
  const live: Walk[] = [];
  let sequence = movedThrough;
  for (const one of a.position.last < b.position.last ? [a, b] : [b, a]) {
    if (one.commits[0]?.sequence !== sequence + 1) continue;
    live.push(one);
    sequence = one.position.last;
  }
  const newest = Math.max(acknowledged, a.position.last, b.position.last);
  const lost = `the acknowledged commit ${sequence + 1} is neither in data.mdb, nor in ${journalNames.join(" or ")}`;
  const damage = a.damage ?? b.damage ?? (newest > sequence ? damaged(path, lost) : undefined);
  return { walks: [a, b], live, sequence, damage };
}

/** Advances `cursor` over the file's records. */
function walk(cursor: FileCursor, { nonce, movedThrough, codec }: JournalOptions): Walk {
  const { file, path } = cursor;
  const commits: JournaledCommit[] = [];
  try {
    for (const { head, record } of consecutiveRecords(file, nonce)) {
      if (head.sequence > movedThrough)
        commits.push({ sequence: head.sequence, commit: decodeRecord(record, head, codec) });
      cursor.last = head.sequence;
      cursor.end += roundUpToBlocks(head.length);
    }
    const newest = newestSequenceFrom(file, cursor.end, nonce);
    const problem = `the record at byte ${cursor.end} cannot be read, but the later commit ${newest} is present`;
    const isDamaged = newest > Math.max(cursor.last, movedThrough);
    return { position: cursor, commits, damage: isDamaged ? damaged(path, problem) : undefined };
  } catch (error) {
    const damage = toDamage(error, path);
    if (!(damage instanceof StorageError)) throw damage;
    return { position: cursor, commits, damage };
  }
}

/**
 * Makes the records durable before recovery relies on them. A sync would not do: after a failed write, Linux keeps the
 * pages in its cache as clean.
 */
function rewriteRecords({ file, end }: FileCursor): void {
  try {
    file.writeNow(0, file.read(0, end));
  } catch (error) {
    // Only copy-on-write file systems need space for this, and the server must start with a full disk.
    if (!isDiskFull(error)) throw error;
  }
}

interface IntactRecord {
  readonly head: RecordHead;
  readonly record: Uint8Array;
}

/** Yields the intact records from the start of the file, while their sequences are consecutive. */
function* consecutiveRecords(file: JournalFile, nonce: Uint8Array): Generator<IntactRecord> {
  let previous: number | undefined;
  for (let at = 0; ;) {
    const found = readRecord(file, at, nonce);
    if (found === undefined || (previous !== undefined && found.head.sequence !== previous + 1)) return;
    yield found;
    previous = found.head.sequence;
    at += roundUpToBlocks(found.head.length);
  }
}

function roundUpToBlocks(bytes: number): number {
  return Math.ceil(bytes / blockBytes) * blockBytes;
}

/** Returns the intact record at offset `at`, if any. */
function readRecord(file: JournalFile, at: number, nonce: Uint8Array): IntactRecord | undefined {
  const block = file.read(at, blockBytes);
  const head = decodeRecordHead(block, nonce);
  if (head === undefined || head.length > file.size - at) return undefined;
  const record = head.length <= block.length ? block.subarray(0, head.length) : file.read(at, head.length);
  return isIntact(record, head) ? { head, record } : undefined;
}

/** Returns the highest sequence of an intact record at or after offset `from`. */
function newestSequenceFrom(file: JournalFile, from: number, nonce: Uint8Array): number {
  let newest = 0;
  for (let at = from; at < file.size; at += scanBytes) {
    const bytes = file.read(at, scanBytes);
    for (let block = 0; block < bytes.length; block += blockBytes) {
      const sequence = decodeRecordHead(bytes.subarray(block, block + blockBytes), nonce)?.sequence ?? 0;
      if (sequence > newest && readRecord(file, at + block, nonce) !== undefined) newest = sequence;
    }
  }
  return newest;
}

function damaged(path: string, problem: string): StorageError {
  return new StorageError("corrupt", `${path} is damaged: ${problem}`);
}
