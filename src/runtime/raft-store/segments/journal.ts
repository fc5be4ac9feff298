/**
 * Appends commits to the open segments, with one write and one sync each.
 *
 *     active   │rec 41│rec 42│rec 43   │…zeros or older records…│
 *     next     │…zeros or older records…│     listed in the manifest ahead of time, so a rotation does no I/O
 *
 * While there is no next segment, the active one grows beyond its size, so no commit waits for a checkpoint.
 */
import { damageOf } from "../error.ts";
import { InlineWrites } from "./inline-writes.ts";
import type { RecordRange } from "./layout.ts";
import { RecordWriter, type EncodedCommit } from "./record.ts";
import { consecutiveRecords } from "./scan.ts";
import type { SegmentFiles } from "./segment-files.ts";

/** Files grow by a quarter of a segment in zeros, so that later writes change no metadata. */
const growthSteps = 4;
/** The first step is smaller, because a new server's start waits for it. */
const firstGrowBytes = 65_536;

interface JournalPosition {
  readonly active: number;
  readonly offset: number;
  readonly next: number | undefined;
}

/** Allows one write at a time. */
export class Journal implements JournalPosition {
  active: number;
  offset: number;
  /** Set only to a segment that the durable manifest lists as the next. */
  next: number | undefined;
  readonly #files: SegmentFiles;
  readonly writer: RecordWriter;
  readonly #inline = new InlineWrites();

  constructor(files: SegmentFiles, { active, offset, next }: JournalPosition) {
    this.#files = files;
    this.writer = new RecordWriter(files.options.nonce, files.options.codec);
    this.active = active;
    this.offset = offset;
    this.next = next;
  }

  /**
   * Writes a commit, and returns its position, as a promise unless it is durable already. Throws or rejects with the
   * system's error. The caller passes the position to `advance`. For `mayBlock`, see `LogCommit`.
   */
  append(commit: EncodedCommit, mayBlock = true): RecordRange | Promise<RecordRange> {
    if (this.offset >= this.#files.options.segmentBytes && this.next !== undefined) {
      [this.active, this.offset, this.next] = [this.next, 0, undefined];
    }
    const { active: segment, offset: start } = this;
    const file = this.#files.get(segment);
    const { record } = commit;
    const bytes = start + record.length <= file.size ? record : this.#withGrowth(record);
    const write = { startMs: performance.now(), entryCount: commit.entryCount, bytes: bytes.length };
    const done = (): RecordRange => {
      this.#inline.record(write, performance.now());
      return { segment, start, end: start + record.length };
    };
    if (!mayBlock || !this.#inline.allows(write)) return file.write(start, bytes).then(done);
    file.writeNow(start, bytes);
    return done();
  }

  /** Moves past a record. The layout must change in the same step, since a checkpoint stores both. */
  advance({ segment, end }: RecordRange): void {
    if (segment === this.next) [this.active, this.next] = [segment, undefined];
    this.offset = end;
  }

  /** Verifies the records of the active segment from an offset on. Throws `StorageError` "corrupt". */
  verifyFrom(start: number): void {
    const file = this.#files.get(this.active);
    let reached = start;
    for (const { end } of consecutiveRecords({ file, start }, this.#files.options.nonce, this.offset)) {
      reached = end;
    }
    if (reached !== this.offset) throw damageOf(`the record at byte ${reached} cannot be read`, file.path);
  }

  #withGrowth(record: Uint8Array): Uint8Array {
    const end = this.offset + record.length;
    const step = Math.min(
      end <= firstGrowBytes ? firstGrowBytes : Infinity,
      this.#files.options.segmentBytes / growthSteps,
    );
    const grown = new Uint8Array(Math.ceil(end / step) * step - this.offset);
    grown.set(record);
    return grown;
  }
}
