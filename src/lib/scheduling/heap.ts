/** Paces the garbage collector for work that passes or builds as many bytes as the state has. */

const mebibyte = 1024 * 1024;
/** Less is not better: each collection promotes the chunks in flight, and those wait for a full one. */
const garbageBytesMax = 12 * mebibyte;
const sampleBytes = 4 * mebibyte;
const growthBytesMin = 32 * mebibyte;
/** Further growth allowed for a long pause, so that a state of many objects is collected less often. */
const growthBytesPerPauseMs = 256 * 1024;
/** Share of the limit at which garbage is freed to tell it from live data. */
const nearlyFullShare = 0.95;

/** The runtime's measurements and collector, without any policy. */
export interface ProcessMemory {
  /** Returns the memory that the process may use now. Reads several kernel files, since the limit can change. */
  limitBytes(): number;
  /** Returns the resident memory that the kernel cannot reclaim. Includes garbage. */
  usedBytes(): number;
  collectInBackground(): void;
  /** Frees all garbage. Blocks the thread for a time that grows with the number of live objects. */
  collect(): void;
}

interface HeapClock {
  monotonicMs(): number;
  after(delayMs: number, fn: () => void): Disposable;
}

export class Heap {
  readonly #memory: ProcessMemory;
  readonly #clock: HeapClock;
  #garbageBytes = 0;
  #unsampledBytes = 0;
  /** Least memory since the last collection of forwarded chunks. */
  #lowBytes = Infinity;
  #growthBytesMax = growthBytesMin;

  constructor(memory: ProcessMemory, clock: HeapClock) {
    this.#memory = memory;
    this.#clock = clock;
  }

  /** Reads several kernel files at each access. */
  get limitBytes(): number {
    return this.#memory.limitBytes();
  }

  usedBytes(): number {
    return this.#memory.usedBytes();
  }

  /** Blocks the thread until all garbage is freed. */
  collect(): void {
    this.#memory.collect();
  }

  /** Reports buffers that a stream has passed. Left alone, the collector lets them grow with the heap. */
  recordGarbage(bytes: number): void {
    this.#garbageBytes += bytes;
    if (this.#garbageBytes < garbageBytesMax) return;

    this.#garbageBytes = 0;
    this.#memory.collectInBackground();
  }

  /**
   * Counts a forwarded chunk, and collects if the memory has grown too much. Only a full collection frees chunks that
   * were in flight during a young one, and beside a large state the runtime would wait for hundreds of megabytes.
   */
  recordForwarded(bytes: number): void {
    this.#unsampledBytes += bytes;
    if (this.#unsampledBytes < sampleBytes) return;

    const usedBytes = this.usedBytes();
    this.#unsampledBytes = 0;
    this.#lowBytes = Math.min(this.#lowBytes, usedBytes);
    if (usedBytes - this.#lowBytes <= this.#growthBytesMax) return;

    const startMs = this.#clock.monotonicMs();
    this.collect();
    const pauseMs = this.#clock.monotonicMs() - startMs;
    this.#growthBytesMax = Math.max(growthBytesMin, pauseMs * growthBytesPerPauseMs);
    this.#lowBytes = this.usedBytes();
  }

  /** Frees large data that the caller is about to drop. The collector might let the heap double past the limit. */
  collectSoonIfHalfFull(): void {
    if (2 * this.usedBytes() > this.limitBytes) this.#clock.after(0, () => this.collect());
  }

  /** Returns true if it has collected. Takes the limit, so that a frequent caller can cache it. */
  collectIfNearlyFull(limitBytes: number): boolean {
    if (this.usedBytes() < nearlyFullShare * limitBytes) return false;

    this.collect();
    return true;
  }
}
