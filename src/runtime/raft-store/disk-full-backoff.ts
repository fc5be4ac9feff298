import { statfsSync } from "node:fs";

/** Retries after this many skips even without more free space, because a quota may have been raised. */
const triesSkippedMax = 20;

/**
 * Throttles retries on a full disk. LMDB prints to the console on every failed write, so a retry waits for more free
 * space.
 */
export class DiskFullBackoff {
  readonly #path: string;
  #freeBytes: number | undefined;
  #skipped = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /** True if the last attempt found the disk full. */
  get isFull(): boolean {
    return this.#freeBytes !== undefined;
  }

  /** Each false result counts toward `triesSkippedMax`. */
  shouldRetry(): boolean {
    if (this.#freeBytes === undefined || freeBytes(this.#path) > this.#freeBytes) return true;
    this.#skipped += 1;
    return this.#skipped > triesSkippedMax;
  }

  /** Records the outcome of an attempt. */
  tried(o: { readonly foundSpace: boolean }): void {
    this.#freeBytes = o.foundSpace ? undefined : freeBytes(this.#path);
    this.#skipped = 0;
  }
}

function freeBytes(path: string): number {
  const { bfree, bsize } = statfsSync(path);
  return bfree * bsize;
}
