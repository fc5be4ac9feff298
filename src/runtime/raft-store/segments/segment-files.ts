/**
 * The files of a log's segments: creates, reads and removes them.
 *
 * Each stays open, so that the log can be read while clients hold all other descriptors, and after someone has removed
 * its files.
 */
import { join } from "node:path";
import { must } from "../../../lib/assert.ts";
import { DecodeError } from "../../../lib/errors.ts";
import type { Entry } from "../../../raft/core/entry.ts";
import { toDamage } from "../error.ts";
import type { LogFile, LogFolder } from "../log-folder.ts";
import { extentBytes, type Extent } from "./layout.ts";
import { readExtent, type ExtentContents } from "./read-extent.ts";
import { blockBytes, RecordWriter } from "./record.ts";
import type { RecordFormat } from "./scan.ts";

const namePattern = /^segment-(\d+)$/u;
/** Approximate size of an encoded entry beside its data. */
const entryOverheadBytes = 48;

export function segmentName(segment: number): string {
  return `segment-${String(segment).padStart(8, "0")}`;
}

export function segmentsIn(folder: LogFolder): readonly number[] {
  return folder
    .list()
    .flatMap((name) => (namePattern.test(name) ? [Number(name.replace(namePattern, "$1"))] : []));
}

export interface SegmentOptions extends RecordFormat {
  readonly folder: LogFolder;
  /** Size at which a segment is full. */
  readonly segmentBytes: number;
}

export class SegmentFiles {
  readonly options: SegmentOptions;
  readonly #files = new Map<number, LogFile>();
  #highest = 0;

  constructor(options: SegmentOptions) {
    this.options = options;
  }

  /** The open files by number. */
  get all(): ReadonlyMap<number, LogFile> {
    return this.#files;
  }

  get(segment: number): LogFile {
    return must(this.#files.get(segment), "a listed segment is open");
  }

  /** Throws `StorageError` "corrupt" if the file is missing or has fewer than `bytesMin`. */
  open(segment: number, bytesMin = blockBytes): void {
    const { folder } = this.options;
    const name = segmentName(segment);
    try {
      const file = this.#files.get(segment) ?? this.#add(segment, folder.open(name));
      if (file.size < bytesMin) throw new DecodeError("it is cut short");
    } catch (error) {
      throw toDamage(error, join(folder.path, name));
    }
  }

  /** Runs work that creates segments, and removes these if it rejects. No other creation may run meanwhile. */
  async atomically<T>(work: () => Promise<T>): Promise<T> {
    const highest = this.#highest;
    try {
      return await work();
    } catch (error) {
      // The next start removes what remains.
      await Promise.allSettled(
        [...this.#files.keys()].filter((one) => one > highest).map((one) => this.remove(one)),
      );
      throw error;
    }
  }

  /** Creates a segment of one empty block, so that a shorter one proves damage. */
  async createEmpty(): Promise<number> {
    const segment = await this.#create();
    await this.get(segment).write(0, new Uint8Array(blockBytes));
    return segment;
  }

  /** Writes contiguous entries to new segments, one record for each extent. */
  async writePacked(entries: Iterable<Entry>, sequence: number): Promise<readonly Extent[]> {
    const { nonce, codec, segmentBytes } = this.options;
    const writer = new RecordWriter(nonce, codec);
    const extents: Extent[] = [];
    for (const batch of inBatches(entries)) {
      const change = {
        hardState: undefined,
        restartAfter: undefined,
        truncateFrom: undefined,
        entries: batch,
      };
      const { record, bytes } = writer.encode(sequence, { changes: [change] });

      const previous = extents.at(-1);
      const { segment, end: start } =
        previous !== undefined && previous.end < segmentBytes
          ? previous
          : { segment: await this.#create(), end: 0 };
      await this.get(segment).write(start, record);

      const first = must(batch[0], "a batch has entries").index;
      const last = first + batch.length - 1;
      extents.push({
        segment,
        start,
        end: start + record.length,
        sequence,
        first,
        last,
        bytes,
      });
    }
    return extents;
  }

  read(extent: Extent): ExtentContents {
    return readExtent(this.get(extent.segment), extent, this.options);
  }

  /** Yields the entries of contiguous extents from an index on. Throws `StorageError` "corrupt" at the first damage. */
  *entriesOf(extents: readonly Extent[], from: number): Generator<Entry> {
    for (const extent of extents.filter(({ last }) => last >= from)) {
      const { entries, leading, damage } = this.read(extent);
      const hasAll = (entries[0]?.index ?? Infinity) <= Math.max(from, extent.first);
      yield* (hasAll ? entries : leading).filter(({ index }) => index >= from);
      if (damage !== undefined && !hasAll) throw damage;
    }
  }

  async remove(segment: number): Promise<void> {
    // Closed first, so that the thread pool frees the blocks.
    this.#files.get(segment)?.close();
    this.#files.delete(segment);
    await this.options.folder.remove(segmentName(segment));
  }

  close(): void {
    for (const file of this.#files.values()) file.close();
    this.#files.clear();
  }

  async #create(): Promise<number> {
    const segment = this.#highest + 1;
    this.#add(segment, await this.options.folder.create(segmentName(segment)));
    return segment;
  }

  #add(segment: number, file: LogFile): LogFile {
    this.#files.set(segment, file);
    this.#highest = Math.max(this.#highest, segment);
    return file;
  }
}

function* inBatches(entries: Iterable<Entry>): Generator<readonly Entry[]> {
  let batch: Entry[] = [];
  let bytes = 0;
  for (const entry of entries) {
    batch.push(entry);
    bytes += entry.data.length + entryOverheadBytes;
    if (bytes < extentBytes) continue;
    yield batch;
    [batch, bytes] = [[], 0];
  }
  if (batch.length > 0) yield batch;
}
