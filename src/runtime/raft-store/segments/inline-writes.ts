/**
 * Decides whether a journal write may block the main thread.
 *
 * The thread pool adds two thread wake-ups to a write, a quarter of its time on a fast disk. Only a lone client that
 * writes in a loop gains from avoiding them. So a write blocks only if it continues a run of lone, fast writes: the
 * first writes after a pause, concurrent writes and all writes to a slow disk go to the pool.
 */

/** One request proposes at most two entries at once: a leaf certificate needs a serial number and an index. */
const loneEntriesMax = 2;
const loneBytesMax = 32_768;
/** A write on the pool also seems slow if the main thread was busy meanwhile, and then must not block it either. */
const fastMs = 0.5;
/** Allowance for the two wake-ups of a write on the pool, which a busy host prolongs. */
const poolMs = 0.3;
/** A longer pause ends a run. */
const pauseMsMax = 10;
const runLengthMin = 4;
/** A write up to this time shortens a run instead of ending it, because even a fast disk has outliers. */
const outlierMsMax = 2;
const outlierPenalty = 4;
const runLengthMax = runLengthMin + outlierPenalty;

export interface JournalWrite {
  readonly startMs: number;
  readonly entryCount: number;
  readonly bytes: number;
}

export class InlineWrites {
  #runLength = 0;
  #lastEndMs = 0;

  allows(write: JournalWrite): boolean {
    return this.#runLength >= runLengthMin && this.#continuesRun(write);
  }

  /** Records a completed write, inline or not. */
  record(write: JournalWrite, endMs: number): void {
    const tookMs = endMs - write.startMs - (this.allows(write) ? 0 : poolMs);
    if (tookMs > outlierMsMax || !this.#continuesRun(write)) this.#runLength = 0;
    else if (tookMs > fastMs) this.#runLength = Math.max(0, this.#runLength - outlierPenalty);
    else this.#runLength = Math.min(runLengthMax, this.#runLength + 1);
    this.#lastEndMs = endMs;
  }

  #continuesRun({ startMs, entryCount, bytes }: JournalWrite): boolean {
    return entryCount <= loneEntriesMax && bytes <= loneBytesMax && startMs - this.#lastEndMs <= pauseMsMax;
  }
}
