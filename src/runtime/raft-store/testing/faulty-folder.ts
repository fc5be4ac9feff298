/** A log directory in memory, on a disk that can fail or fill up at any step. */
import { must } from "../../../lib/assert.ts";
import type { LogFile, LogFolder } from "../log-folder.ts";

interface Inode {
  /** The contents in the page cache, which a later process reads. */
  cached: Uint8Array;
  durable: Uint8Array;
}
type Names = Map<string, Inode>;

export interface Faults {
  /** The process ends in this step, which takes effect only in the page cache. Later steps throw. */
  readonly deadAt?: number;
  /** Share of its bytes that an interrupted write gets to the page cache, from 0 to 1. */
  readonly share?: number;
  /** Reports whether a step that needs space fails with ENOSPC. A write is then short. */
  readonly isFull?: (step: number) => boolean;
  /** Delays each change of the directory. */
  readonly gate?: Promise<void>;
}

export class FaultyFolder implements LogFolder {
  readonly path = "dir";
  steps = 0;
  #faults: Faults = {};
  #names: Names = new Map();
  #durableNames: Names = new Map();
  #unsynced: ((names: Names) => void)[] = [];

  constructor(files: Iterable<readonly [string, Uint8Array]> = []) {
    for (const [name, bytes] of files) {
      this.#names.set(name, { cached: bytes.slice(), durable: bytes.slice() });
    }
    this.#durableNames = new Map(this.#names);
  }

  /** Starts a new process, which sees the page cache. */
  restart(faults: Faults = {}): this {
    this.steps = 0;
    this.#faults = faults;
    return this;
  }

  /** Drops the page cache, but for the last write if `keepsWrite`, and the unsynced changes of names that `keeps`. */
  losePower(keepsWrite: boolean, keeps: (change: number) => boolean): this {
    for (const change of this.#unsynced.splice(0).filter((_, at) => keeps(at))) change(this.#durableNames);
    this.#names = new Map(this.#durableNames);
    for (const inode of this.#names.values()) {
      if (keepsWrite) inode.durable = inode.cached.slice();
      else inode.cached = inode.durable.slice();
    }
    return this;
  }

  list(): readonly string[] {
    return [...this.#names.keys()];
  }
  read(name: string): Uint8Array | undefined {
    return this.#names.get(name)?.cached;
  }
  sizeOf(name: string): number {
    return this.read(name)?.length ?? 0;
  }

  open(name: string): LogFile {
    const inode = this.#names.get(name);
    if (inode === undefined) throw systemError("ENOENT");
    const writeNow = (at: number, bytes: Uint8Array): void => this.#write(inode, at, bytes);
    return {
      path: `${this.path}/${name}`,
      get size() {
        return inode.cached.length;
      },
      isPresent: true,
      read: (at, length) => inode.cached.slice(at, at + length),
      writeNow,
      write: (at, bytes) => Promise.resolve().then(() => writeNow(at, bytes)),
      close: () => undefined,
    };
  }

  async create(name: string): Promise<LogFile> {
    const empty = { cached: new Uint8Array(), durable: new Uint8Array() };
    const inode = this.#names.get(name) ?? empty;
    await this.#change(true, (names) => names.set(name, inode));
    Object.assign(inode, empty);
    return this.open(name);
  }

  rename(from: string, to: string): Promise<void> {
    const inode = must(this.#names.get(from), "a renamed file exists");
    return this.#change(false, (names) => names.set(to, inode).delete(from));
  }

  remove(name: string): Promise<void> {
    return this.#change(false, (names) => names.delete(name));
  }

  async sync(): Promise<void> {
    await Promise.resolve();
    if (this.#step()) throw systemError("EIO");
    this.#durableNames = new Map(this.#names);
    this.#unsynced = [];
  }

  ensureExists(): Promise<void> {
    return Promise.resolve();
  }

  /** Returns true in the last step of the process. */
  #step(): boolean {
    const { deadAt = Infinity } = this.#faults;
    if (this.steps >= deadAt) throw systemError("EIO");
    this.steps += 1;
    return this.steps === deadAt;
  }

  async #change(needsSpace: boolean, change: (names: Names) => void): Promise<void> {
    await this.#faults.gate;
    const isLast = this.#step();
    if (needsSpace && this.#faults.isFull?.(this.steps) === true) throw systemError("ENOSPC");
    change(this.#names);
    this.#unsynced.push(change);
    if (isLast) throw systemError("EIO");
  }

  #write(inode: Inode, at: number, bytes: Uint8Array): void {
    const isLast = this.#step();
    const isFull = this.#faults.isFull?.(this.steps) === true;
    const share = isLast ? (this.#faults.share ?? 0) : isFull ? 1 / 3 : 1;
    const written = bytes.subarray(0, Math.floor(bytes.length * share));
    inode.cached = overwritten(inode.cached, at, written);
    if (isLast) throw systemError("EIO");
    inode.durable = overwritten(inode.durable, at, written);
    if (isFull) throw systemError("ENOSPC");
  }
}

function overwritten(contents: Uint8Array, at: number, bytes: Uint8Array): Uint8Array {
  const result = at + bytes.length > contents.length ? new Uint8Array(at + bytes.length) : contents;
  result.set(contents);
  result.set(bytes, at);
  return result;
}

function systemError(code: string): Error {
  return Object.assign(new Error(code), { code });
}
