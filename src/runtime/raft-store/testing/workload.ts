/** A seeded workload for the real log store. It injects no damage, so any report of damage is a false alarm. */
import { appendFileSync, rmSync, statfsSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { assert, must } from "../../../lib/assert.ts";
import { silentLog } from "../../../lib/log.ts";
import { logIndex, term } from "../../../domain/log-index.ts";
import { seededRng, type Rng } from "../../../lib/rng.ts";
import { StorageError } from "../../../lib/errors/storage-error.ts";
import type { Entry } from "../../../raft/core/entry.ts";
import { entryCodec } from "../../../raft/node/entry-codec.ts";
import type { LogChange, LogCommit, LogStore } from "../../../raft/node/log-store.ts";
import { openLogStore } from "../log-store.ts";
import { blockBytes } from "../segments/record.ts";

export interface WorkloadOptions {
  /** An empty directory. */
  readonly folder: string;
  readonly seed: number;
  readonly steps: number;
  /** The log is compacted at the latest when it has this size. */
  readonly logBytesMax: number;
  /** Fills the file system of `folder` at times. It must be small, and have no other user. */
  readonly fillsDisk?: boolean;
}

/** Entry sizes: many in a block, around half a block, around a block, and the largest KV value. */
const sizeRanges = [
  { min: 0, spread: 100 },
  { min: 0, spread: 1_500 },
  { min: 1_900, spread: 150 },
  { min: 3_950, spread: 150 },
  { min: 0, spread: 40_000 },
  { min: 524_288, spread: 200 },
] as const;
/** Indexes at which the length of an encoded entry changes, and others. */
const indexBoundaries = [2 ** 8, 2 ** 17, 2 ** 18, 2 ** 29, 2 ** 32, 2 ** 48];
/** Space that each retry on a full disk gets. */
const freedBytes = 1_048_576;
const noise = seededRng(0).bytes(600_000);
export const noChange: LogChange = {
  hardState: undefined,
  restartAfter: undefined,
  truncateFrom: undefined,
  entries: [],
};

/** Returns how often the store reported a full disk. Rejects if it loses an entry, reports damage or fails. */
export async function runWorkload(options: WorkloadOptions): Promise<number> {
  const workload = new Workload(options);
  await workload.reopen();
  for (let step = 0; step < options.steps; step += 1) await workload.step();
  await workload.reopen();
  await workload.scrub();
  await workload.close();
  return workload.fullCount;
}

class Workload {
  fullCount = 0;
  readonly #options: WorkloadOptions;
  readonly #path: string;
  readonly #filler: string;
  readonly #rng: Rng;
  #store: LogStore | undefined;
  #damage: StorageError | undefined;
  #entries: Entry[] = [];
  #base = 0;
  #term = 1;

  constructor(options: WorkloadOptions) {
    this.#options = options;
    this.#path = join(options.folder, "log");
    this.#filler = join(options.folder, "filler");
    this.#rng = seededRng(options.seed);
  }

  async step(): Promise<void> {
    const rng = this.#rng;
    if (this.#options.fillsDisk === true && rng.chance(1, 4)) this.#fillDisk();
    const roll = rng.below(100);
    const bytes = this.#entries.reduce((sum, { data }) => sum + data.length + 64, 0);
    if (roll < 12 || bytes > this.#options.logBytesMax) await this.#compact();
    else if (roll < 22) await this.#truncate();
    else if (roll < 24) await this.#restart();
    else if (roll < 36) await this.reopen();
    else if (roll < 40) await this.scrub();
    else if (roll < 42) await this.#repair();
    else if (roll < 46) await Promise.all([this.#runScrub(), this.#append().then(() => this.#append())]);
    else await this.#append();
    if (this.#damage !== undefined) throw this.#damage;
  }

  async reopen(): Promise<void> {
    await this.close();
    if (this.#store !== undefined && this.#rng.chance(1, 5)) rmSync(join(this.#path, "log-end"));
    this.#store = await this.#retryIfFull(() =>
      openLogStore({
        path: this.#path,
        codec: entryCodec,
        log: silentLog,
        segmentBytes: this.#options.logBytesMax / 8,
      }),
    );
    this.#store.integrity?.onDamage((damage) => (this.#damage = damage));
  }

  async close(): Promise<void> {
    await this.#store?.close();
  }

  async scrub(): Promise<void> {
    const store = this.#opened();
    await this.#runScrub();
    if (this.#damage !== undefined) throw this.#damage;
    const stored = store.entries(store.firstIndex, store.lastIndex, Infinity);
    const isSame = (entry: Entry, at: number): boolean =>
      entry.term === stored[at]?.term && Buffer.compare(entry.data, stored[at].data) === 0;
    assert(store.firstIndex === this.#base + 1 && stored.length === this.#entries.length, "same bounds");
    assert(this.#entries.every(isSame), "same entries");
  }

  async #runScrub(): Promise<void> {
    for await (const _ of this.#opened().integrity?.scrub() ?? []);
  }

  #append(): Promise<void> {
    const rng = this.#rng;
    const { min, spread } = must(sizeRanges[rng.below(sizeRanges.length)], "a size range");
    const count = 1 + rng.below(Math.min(4_000, this.#options.logBytesMax / 8 / (min + spread)));
    const entries = Array.from({ length: count }, (_, at): Entry => {
      const start = rng.below(1_000);
      const data = noise.subarray(start, start + (rng.chance(1, 10) ? 10 : min + rng.below(spread)));
      const index = logIndex(this.#base + this.#entries.length + 1 + at);
      return { index, term: term(this.#term), type: 0, data };
    });
    this.#entries = this.#entries.concat(entries);
    return this.#commit({ changes: [{ ...noChange, entries }] });
  }

  #compact(): Promise<void> {
    const count = this.#someCount();
    this.#entries = this.#entries.slice(count);
    this.#base += count;
    return this.#commit({ changes: [], compactThrough: logIndex(this.#base) });
  }

  #truncate(): Promise<void> {
    this.#entries = this.#entries.slice(0, this.#entries.length - this.#someCount());
    this.#term += 1;
    const hardState = { term: term(this.#term), votedFor: "a".repeat(1 + this.#rng.below(60)) };
    const truncateFrom = logIndex(this.#base + this.#entries.length + 1);
    return this.#commit({ changes: [{ ...noChange, hardState, truncateFrom }] });
  }

  #restart(): Promise<void> {
    const boundary = must(indexBoundaries[this.#rng.below(indexBoundaries.length)], "a boundary");
    this.#entries = [];
    this.#base = boundary - this.#rng.below(200);
    return this.#commit({ changes: [{ ...noChange, restartAfter: logIndex(this.#base) }] });
  }

  async #repair(): Promise<void> {
    await this.#retryIfFull(async () => this.#opened().integrity?.repair(logIndex(this.#base)));
    rmSync(join(this.#options.folder, "damaged"), { recursive: true, force: true });
  }

  /** Returns a number of entries: a few, any, all but a few, or all. */
  #someCount(): number {
    const { length } = this.#entries;
    const few = Math.min(length, this.#rng.below(100));
    return [few, this.#rng.below(length + 1), length - few, length][this.#rng.below(4)] ?? 0;
  }

  #commit(commit: LogCommit): Promise<void> {
    return this.#retryIfFull(() => this.#opened().commit(commit));
  }

  /** Leaves a few pages free, or many. */
  #fillDisk(): void {
    const { bavail, bsize } = statfsSync(this.#path);
    const leftBytes = blockBytes * this.#rng.below(2 ** this.#rng.below(11));
    const fillerBytes = statSync(this.#filler, { throwIfNoEntry: false })?.size ?? 0;
    const addedBytes = Math.max(-fillerBytes, bavail * bsize - leftBytes);
    try {
      if (addedBytes < 0) truncateSync(this.#filler, fillerBytes + addedBytes);
      else appendFileSync(this.#filler, new Uint8Array(addedBytes));
    } catch (error) {
      // A checkpoint has taken the space meanwhile.
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
    }
  }

  async #retryIfFull<T>(action: () => Promise<T>): Promise<T> {
    for (let tries = 1; ; tries += 1) {
      try {
        return await action();
      } catch (error) {
        if (!(error instanceof StorageError) || error.reason !== "full" || tries > 30) throw error;
        this.fullCount += 1;
        truncateSync(this.#filler, Math.max(0, statSync(this.#filler).size - freedBytes));
      }
    }
  }

  #opened(): LogStore {
    return must(this.#store, "the store is open");
  }
}
