/**
 * Frees forwarded chunks that were in flight during a young collection. Only a full collection does that, and beside a
 * large state the runtime would wait for hundreds of megabytes.
 */
import type { Clock } from "../../lib/clock.ts";

const sampleBytes = 4 * 1024 * 1024;
const growthBytesMin = 32 * 1024 * 1024;
/** Further growth allowed for a long pause, so that a state of many objects is collected less often. */
const growthBytesPerPauseMs = 256 * 1024;

export class PromotedGarbage {
  readonly #clock: Pick<Clock, "heap" | "monotonicMs">;
  #unsampledBytes = 0;
  /** Least memory since the last collection. */
  #lowBytes = Infinity;
  #growthBytesMax = growthBytesMin;

  constructor(clock: Pick<Clock, "heap" | "monotonicMs">) {
    this.#clock = clock;
  }

  /** Counts a forwarded chunk, and collects if the memory has grown too much. */
  record(bytes: number): void {
    const { heap } = this.#clock;
    this.#unsampledBytes += bytes;
    if (heap === undefined || this.#unsampledBytes < sampleBytes) return;

    const usedBytes = heap.usedBytes();
    this.#unsampledBytes = 0;
    this.#lowBytes = Math.min(this.#lowBytes, usedBytes);
    if (usedBytes - this.#lowBytes <= this.#growthBytesMax) return;

    const startMs = this.#clock.monotonicMs();
    heap.collect();
    const pauseMs = this.#clock.monotonicMs() - startMs;
    this.#growthBytesMax = Math.max(growthBytesMin, pauseMs * growthBytesPerPauseMs);
    this.#lowBytes = heap.usedBytes();
  }
}
