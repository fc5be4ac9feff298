/**
 * The file `log-end`: how far the log had come when it was last written.
 *
 * A journal that has lost its last records looks like one that never had them. This mark tells them apart. It is
 * written after a commit is durable, so it never runs ahead of the log. No commit waits for it: it survives a kill
 * after `markerLagMs`, and a power failure after a second. A missing or damaged marker is ignored.
 */
import { closeSync, constants, openSync, readFileSync, write, writeSync } from "node:fs";
import { join } from "node:path";
import { logIndex, term } from "../../domain/log-index.ts";
import { errnoOf } from "../../lib/errors.ts";
import type { LogEnd } from "../../raft/core/entry.ts";
import { isMissing } from "../data/missing-file.ts";
import { syncData } from "../data/sync.ts";
import { checksumBytes, withChecksum, withoutChecksum } from "./checksum.ts";

const endMarkerName = "log-end";

const syncDelayMs = 1_000;
/** The last field is unused since data format 13. */
const fieldCount = 4;

/**
 * Time by which the marker may trail a commit. A write on the thread pool for each one cost a tenth of the throughput
 * (measured with 32 clients), and one every 4 ms still 5 % in a cluster, whose servers have other copies.
 */
export const markerLagMs = { inline: 0, onlyCopy: 4, replicated: 50 } as const;

export interface EndMarker {
  /** Sequence of the newest commit. */
  readonly sequence: number;
  /** The newest entry that was appended. */
  readonly end: LogEnd;
}

export interface EndMarkerWriter {
  /** Records the marker within `lagMs`. With 0, it blocks the thread. Never fails: an old marker is safe. */
  update(marker: EndMarker, lagMs: number): void;
  /** Makes the last mark durable. */
  close(): Promise<void>;
}

/** Returns `undefined` if the marker is missing or damaged. Throws the system's error. */
export function readEndMarker(folder: string, name = endMarkerName): EndMarker | undefined {
  let payload: Uint8Array | undefined;
  try {
    payload = withoutChecksum(readFileSync(join(folder, name)));
  } catch (error) {
    if (!isMissing(error) && errnoOf(error) !== "EIO") throw error;
  }
  if (payload?.length !== 8 * fieldCount) return undefined;
  const view = new DataView(payload.buffer, payload.byteOffset);
  const field = (at: number): number => view.getFloat64(8 * at, true);
  return {
    sequence: field(0),
    end: { index: logIndex(field(1)), term: term(field(2)) },
  };
}

/** Opens the file, creating it if absent. Throws the system's error. */
export class EndMarkerFile implements EndMarkerWriter {
  readonly #fd: number;
  readonly #fields = new DataView(new ArrayBuffer(8 * fieldCount));
  readonly #payload = new Uint8Array(this.#fields.buffer);
  readonly #bytes = new Uint8Array(checksumBytes + 8 * fieldCount);
  /** The newest mark, until its write begins. */
  #waiting: EndMarker | undefined;
  #writing: Promise<void> | undefined;
  #restMs = 0;
  #restTimer: ReturnType<typeof setTimeout> | undefined;
  #syncTimer: ReturnType<typeof setTimeout> | undefined;
  #syncing: Promise<void> | undefined;

  constructor(folder: string, name = endMarkerName) {
    this.#fd = openSync(join(folder, name), constants.O_WRONLY | constants.O_CREAT, 0o600);
  }

  update(marker: EndMarker, lagMs: number): void {
    this.#waiting = marker;
    this.#restMs = lagMs;
    if (this.#writing !== undefined) return;
    if (lagMs === 0) this.#writeNow();
    else if (this.#restTimer === undefined) this.#writeOnPool();
  }

  async close(): Promise<void> {
    await this.#writing;
    this.#writeNow();
    clearTimeout(this.#restTimer);
    clearTimeout(this.#syncTimer);
    await this.#syncing;
    await this.#sync();
    closeSync(this.#fd);
  }

  #writeNow(): void {
    const bytes = this.#takeWaiting();
    try {
      if (bytes !== undefined) writeSync(this.#fd, bytes, 0, bytes.length, 0);
    } catch {
      // The journal's next write reports a failing disk.
    }
  }

  #writeOnPool(): void {
    this.#restTimer = undefined;
    const bytes = this.#takeWaiting();
    if (bytes === undefined) return;
    this.#writing = new Promise((resolve) => {
      write(this.#fd, bytes, 0, bytes.length, 0, () => {
        this.#writing = undefined;
        this.#restTimer = setTimeout(() => this.#writeOnPool(), this.#restMs).unref();
        resolve();
      });
    });
  }

  /** Returns the bytes to write, and schedules their sync. */
  #takeWaiting(): Uint8Array | undefined {
    const marker = this.#waiting;
    if (marker === undefined) return undefined;
    this.#waiting = undefined;
    this.#syncTimer ??= setTimeout(() => this.#syncLater(), syncDelayMs).unref();
    return this.#encode(marker);
  }

  #syncLater(): void {
    this.#syncTimer = undefined;
    this.#syncing ??= this.#sync().then(() => (this.#syncing = undefined));
  }

  #sync(): Promise<void> {
    return syncData(this.#fd).catch(() => undefined);
  }

  #encode({ sequence, end }: EndMarker): Uint8Array {
    this.#fields.setFloat64(0, sequence, true);
    this.#fields.setFloat64(8, end.index, true);
    this.#fields.setFloat64(16, end.term, true);
    return withChecksum(this.#payload, this.#bytes);
  }
}
