/**
 * A file whose writes are durable on completion.
 *
 * Linux uses O_DSYNC: one system call writes and syncs, and preallocated blocks need no metadata update. Other
 * platforms call `fdatasync` after each write, because their O_DSYNC is missing or weaker. For macOS, see
 * docs/internals/data-directory.md.
 */
import {
  closeSync,
  constants,
  existsSync,
  fdatasync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  readSync,
  write,
  writeSync,
} from "node:fs";
import { join } from "node:path";

/** Methods throw system errors with their `code`. */
export interface JournalFile {
  readonly size: number;
  /** Reads into a new buffer. Returns fewer than `length` bytes at the end of the file. */
  read(at: number, length: number): Uint8Array;
  /** Blocks until the bytes are durable. */
  writeNow(at: number, bytes: Uint8Array): void;
  /** Writes on the thread pool. `bytes` must not change until it completes. */
  write(at: number, bytes: Uint8Array): Promise<void>;
  /** Syncs data that a killed process left in the page cache. */
  sync(): void;
  /** Need not be durable immediately. */
  truncate(size: number): void;
  close(): void;
}

/** Returns the directory of LMDB and the journal, given the data directory's `raft`. */
export function logFolderOf(raftFolder: string): string {
  return join(raftFolder, "log");
}

/** The journal's files, in LMDB's directory. */
export const journalNames = ["journal-a", "journal-b"] as const;

/** Stores data of its own in the padding of the journal's records, which the journal never reads. */
export interface PaddingUser {
  /** May write into the padding of the record that is about to be written. `written` or `failed` follows. */
  fill(padding: Uint8Array): void;
  written(): void;
  failed(error: unknown): void;
  /** Resolves when the padding of all records so far may be overwritten. Rejects with the system's error. */
  release(): Promise<void>;
}

const syncsOnWrite = process.platform === "linux";

/** Opens `path`, creating it if absent. Propagates system errors. */
export function openJournalFile(path: string): JournalFile {
  const { O_RDWR, O_CREAT, O_DSYNC } = constants;
  return new DiskFile(openSync(path, O_RDWR | O_CREAT | (syncsOnWrite ? O_DSYNC : 0), 0o600));
}

/** Syncs a file that a killed process may have left unsynced. Ignores a missing file. */
export function syncFile(path: string): void {
  if (!existsSync(path)) return;
  const fd = openSync(path, "r+");
  try {
    fdatasyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

/** Syncs a directory's entries to disk. */
export function syncDirectory(path: string): void {
  const fd = openSync(path, "r");
  try {
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

class DiskFile implements JournalFile {
  readonly #fd: number;
  #size: number;

  constructor(fd: number) {
    this.#fd = fd;
    this.#size = fstatSync(fd).size;
  }

  get size(): number {
    return this.#size;
  }

  read(at: number, length: number): Uint8Array {
    const bytes = new Uint8Array(Math.max(0, Math.min(length, this.#size - at)));
    let done = 0;
    while (done < bytes.length) {
      const count = readSync(this.#fd, bytes, done, bytes.length - done, at + done);
      if (count === 0) break;
      done += count;
    }
    return bytes.subarray(0, done);
  }

  writeNow(at: number, bytes: Uint8Array): void {
    // A nearly full disk causes short writes.
    for (let done = 0; done < bytes.length;) {
      done += writeSync(this.#fd, bytes, done, bytes.length - done, at + done);
    }
    if (!syncsOnWrite) fdatasyncSync(this.#fd);
    this.#size = Math.max(this.#size, at + bytes.length);
  }

  async write(at: number, bytes: Uint8Array): Promise<void> {
    for (let done = 0; done < bytes.length;) {
      done += await this.#writeSome(bytes.subarray(done), at + done);
    }
    if (!syncsOnWrite) await this.#sync();
    this.#size = Math.max(this.#size, at + bytes.length);
  }

  sync(): void {
    fdatasyncSync(this.#fd);
  }

  truncate(size: number): void {
    ftruncateSync(this.#fd, size);
    this.#size = size;
  }

  close(): void {
    closeSync(this.#fd);
  }

  #writeSome(bytes: Uint8Array, at: number): Promise<number> {
    return new Promise((resolve, reject) => {
      write(this.#fd, bytes, 0, bytes.length, at, (error, count) =>
        error === null ? resolve(count) : reject(error),
      );
    });
  }

  #sync(): Promise<void> {
    return new Promise((resolve, reject) => {
      fdatasync(this.#fd, (error) => (error === null ? resolve() : reject(error)));
    });
  }
}
