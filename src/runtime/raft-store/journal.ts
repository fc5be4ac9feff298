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
 * A newer record beyond that point means that an acknowledged record is corrupt, and opening fails. Corruption of the
 * very last record is indistinguishable from a torn write.
 */
import { assert } from "../../lib/assert.ts";
import { StorageError } from "../../lib/storage-error.ts";
import type { EntryCodec } from "../../raft/node/log-store.ts";
import { InlineWrites } from "./inline-writes.ts";
import type { JournalFile, PaddingUser } from "./journal-file.ts";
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
  readonly files: readonly [JournalFile, JournalFile];
  /** Used in error messages. */
  readonly path: string;
  readonly nonce: Uint8Array;
  /** Commits through this sequence are in LMDB. */
  readonly movedThrough: number;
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
  end: number;
  /** Sequence of the file's newest record, or 0. */
  last: number;
}

/** Allows one write at a time. */
export class Journal {
  readonly #writer: RecordWriter;
  readonly #inline = new InlineWrites();
  readonly #fullBytes: number;
  #active: FileCursor;
  #other: FileCursor;
  #sequence: number;
  #movedThrough: number;

  constructor(options: JournalOptions, cursors: { active: FileCursor; other: FileCursor }) {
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
  append(commit: LoggedCommit, mayBlock = true, paddingUser?: PaddingUser): Promise<void> | undefined {
    const record = this.#writer.encode(this.#sequence + 1, commit, paddingUser);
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
  // A killed process may have left unsynced records. Recovery will rely on them, so they must be durable first.
  for (const file of options.files) file.sync();
  const [a, b] = options.files.map((file) => walk(file, options)) as [Walk, Walk];
  const live = [a, b].filter((one) => one.place.last > options.movedThrough);
  live.sort((x, y) => x.first - y.first);
  let expected = options.movedThrough + 1;
  for (const { first, place: cursor } of live) {
    if (first > expected) throw damaged(options.path, `commits ${expected} to ${first - 1} are missing`);
    expected = cursor.last + 1;
  }
  const active = live.at(-1) ?? a;
  const other = active === a ? b : a;
  // LMDB has all its commits, so the file is reused from the start.
  if (live.length === 0) active.place.end = 0;
  const journal = new Journal(options, { active: active.place, other: other.place });
  return { journal, commits: live.flatMap(({ commits }) => commits) };
}

interface Walk {
  readonly place: FileCursor;
  /** Sequence of the first record, or 0. */
  readonly first: number;
  /** Commits that are not yet in LMDB. */
  readonly commits: readonly JournaledCommit[];
}

function walk(file: JournalFile, options: JournalOptions): Walk {
  const { nonce, movedThrough, codec, path } = options;
  const commits: JournaledCommit[] = [];
  const cursor: FileCursor = { file, end: 0, last: 0 };
  let first = 0;
  for (;;) {
    const found = readRecord(file, cursor.end, nonce);
    if (found === undefined) break;
    const { head, record } = found;
    if (first !== 0 && head.sequence !== cursor.last + 1) {
      if (head.sequence < cursor.last) break;
      throw damaged(path, `commit ${cursor.last + 1} is missing`);
    }
    if (first === 0) first = head.sequence;
    if (head.sequence > movedThrough) {
      commits.push({ sequence: head.sequence, commit: decodeRecord(record, head, codec) });
    }
    cursor.last = head.sequence;
    cursor.end += Math.ceil(head.length / blockBytes) * blockBytes;
  }
  const newest = newestSequenceAfter(file, cursor.end + blockBytes, nonce);
  if (newest > Math.max(cursor.last, movedThrough)) {
    throw damaged(
      path,
      `commit ${cursor.last + 1} cannot be read, but the later commit ${newest} is present`,
    );
  }
  return { place: cursor, first, commits };
}

/** Returns the intact record at offset `at`, if any. */
function readRecord(
  file: JournalFile,
  at: number,
  nonce: Uint8Array,
): { readonly head: RecordHead; readonly record: Uint8Array } | undefined {
  const block = file.read(at, blockBytes);
  const head = decodeRecordHead(block, nonce);
  if (head === undefined || head.length > file.size - at) return undefined;
  const record = head.length <= block.length ? block.subarray(0, head.length) : file.read(at, head.length);
  return isIntact(record, head) ? { head, record } : undefined;
}

/** Returns the highest sequence in any record header at or after offset `from`. */
function newestSequenceAfter(file: JournalFile, from: number, nonce: Uint8Array): number {
  let newest = 0;
  for (let at = from; at < file.size; at += scanBytes) {
    const bytes = file.read(at, scanBytes);
    for (let block = 0; block < bytes.length; block += blockBytes) {
      const head = decodeRecordHead(bytes.subarray(block, block + blockBytes), nonce);
      if (head !== undefined) newest = Math.max(newest, head.sequence);
    }
  }
  return newest;
}

function damaged(path: string, what: string): StorageError {
  return new StorageError("corrupt", `the journal of the raft log in ${path} is damaged: ${what}`);
}
