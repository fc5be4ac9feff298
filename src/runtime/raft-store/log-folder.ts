/**
 * The directory `raft/log`, and files in it whose writes are durable on completion.
 *
 * On Linux, one system call writes and syncs, and preallocated blocks need no metadata update.
 */
import {
  closeSync,
  constants,
  fstatSync,
  open,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  statSync,
  write,
  writeSync,
} from "node:fs";
import { mkdir, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { isMissing } from "../data/missing-file.ts";
import { finishWrite, finishWriteNow, syncDirectory, writeThroughFlag } from "../data/sync.ts";

/** Returns the directory of the log, given the data directory's `raft`. */
export function logFolderOf(raftFolder: string): string {
  return join(raftFolder, "log");
}

/** Methods throw system errors with their `code`. */
export interface LogFile {
  readonly path: string;
  readonly size: number;
  /** False once the file was removed, replaced or shortened by someone else. */
  readonly isPresent: boolean;
  /** Reads into a new buffer. Returns fewer than `length` bytes at the end of the file. */
  read(at: number, length: number): Uint8Array;
  /** Blocks until the bytes are durable. */
  writeNow(at: number, bytes: Uint8Array): void;
  /** Writes on the thread pool. `bytes` must not change until it completes. */
  write(at: number, bytes: Uint8Array): Promise<void>;
  close(): void;
}

/** Methods throw system errors with their `code`. A creation, renaming or removal is durable only after `sync`. */
export interface LogFolder {
  readonly path: string;
  list(): readonly string[];
  /** Returns `undefined` for a missing file. */
  read(name: string): Uint8Array | undefined;
  /** Returns 0 for a missing file. */
  sizeOf(name: string): number;
  open(name: string): LogFile;
  /** Creates or empties a file. */
  create(name: string): Promise<LogFile>;
  rename(from: string, to: string): Promise<void>;
  /** Ignores a missing file. */
  remove(name: string): Promise<void>;
  sync(): Promise<void>;
  /** Creates the directory itself durably, if it is missing. */
  ensureExists(): Promise<void>;
}

export function diskFolder(path: string): LogFolder {
  const flags = constants.O_RDWR | writeThroughFlag;
  const pathOf = (name: string): string => join(path, name);
  return {
    path,
    list: () => readdirSync(path),
    read: (name) => {
      try {
        return readFileSync(pathOf(name));
      } catch (error) {
        if (isMissing(error)) return undefined;
        throw error;
      }
    },
    sizeOf: (name) => statSync(pathOf(name), { throwIfNoEntry: false })?.size ?? 0,
    open: (name) => {
      const fd = openSync(pathOf(name), flags);
      return new DiskFile(pathOf(name), fd, fstatSync(fd).size);
    },
    create: async (name) => {
      const fd = await promisify(open)(pathOf(name), flags | constants.O_CREAT | constants.O_TRUNC, 0o600);
      return new DiskFile(pathOf(name), fd, 0);
    },
    rename: (from, to) => rename(pathOf(from), pathOf(to)),
    remove: (name) => rm(pathOf(name), { force: true }),
    sync: () => syncDirectory(path),
    ensureExists: async () => {
      await mkdir(path, { recursive: true, mode: 0o700 });
      for (const parent of [dirname(path), dirname(dirname(path))]) await syncDirectory(parent);
    },
  };
}

/** Writes a whole file, and makes it and all earlier changes of the directory durable. */
export async function stageFile(folder: LogFolder, name: string, bytes: Uint8Array): Promise<void> {
  const file = await folder.create(name);
  try {
    await file.write(0, bytes);
  } finally {
    file.close();
  }
  await folder.sync();
}

/** Renames a staged file durably. If that rejects, either name may survive. */
export async function publishFile(folder: LogFolder, staged: string, name: string): Promise<void> {
  await folder.rename(staged, name);
  await folder.sync();
}

class DiskFile implements LogFile {
  readonly path: string;
  readonly #fd: number;
  #size: number;

  constructor(path: string, fd: number, size: number) {
    this.path = path;
    this.#fd = fd;
    this.#size = size;
  }

  get isPresent(): boolean {
    const found = statSync(this.path, { throwIfNoEntry: false });
    return found?.ino === fstatSync(this.#fd).ino && found.size >= this.#size;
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
    finishWriteNow(this.#fd);
    this.#size = Math.max(this.#size, at + bytes.length);
  }

  /** Makes one promise, since each commit comes here. */
  write(at: number, bytes: Uint8Array): Promise<void> {
    return new Promise((resolve, reject) => {
      let done = 0;
      const finish = (): void => {
        this.#size = Math.max(this.#size, at + bytes.length);
        resolve();
      };
      const proceed = (error: Error | null, count: number): void => {
        if (error !== null) return reject(error);
        done += count;
        if (done < bytes.length) return write(this.#fd, bytes, done, bytes.length - done, at + done, proceed);
        const finishing = finishWrite(this.#fd);
        if (finishing === undefined) finish();
        else finishing.then(finish, reject);
      };
      proceed(null, 0);
    });
  }

  close(): void {
    closeSync(this.#fd);
  }
}
