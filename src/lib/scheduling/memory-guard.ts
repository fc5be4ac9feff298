/** Ends work that builds up data before the kernel would kill the process for it. */
import type { Clock } from "../clock.ts";
import { ProconsulError } from "../errors.ts";

/**
 * Share of the memory limit that live data may fill. The rest is for garbage, sockets and the program's code. The gap
 * to the share of `Heap.collectIfNearlyFull` bounds the number of its pauses.
 */
export const liveShareMax = 0.9;
/** Smaller inputs always pass, so that a nearly full server can still go back to a small state. */
const guardedBytesMin = 1024 * 1024;
const measureIntervalMs = 2;
const limitIntervalMs = 1_000;

export class MemoryLimitError extends ProconsulError {
  readonly code = "memory-limit";

  constructor({
    beforeBytes,
    usedBytes,
    limitBytes,
  }: Record<"beforeBytes" | "usedBytes" | "limitBytes", number>) {
    const mib = (bytes: number): number => Math.round(bytes / 2 ** 20);
    super(
      `memory use rose from ${mib(beforeBytes)} to ${mib(usedBytes)} MiB, over ${100 * liveShareMax}% of the limit of ${mib(limitBytes)} MiB`,
    );
  }
}

export class MemoryGuard {
  readonly #clock: Clock;
  readonly #beforeBytes: number;
  #inputBytes = 0;
  #measuredMs = -Infinity;
  #limit = { bytes: 0, readMs: -Infinity };

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#beforeBytes = clock.heap?.usedBytes() ?? 0;
  }

  /** Counts a chunk of input, which becomes garbage. */
  recordBytes(bytes: number): void {
    this.#inputBytes += bytes;
    this.#measuredMs = -Infinity;
    this.#clock.heap?.recordGarbage(bytes);
  }

  /** Throws `MemoryLimitError`. Cheap enough for each step of the work. */
  requireRoom(): void {
    const { heap } = this.#clock;
    if (heap === undefined || this.#inputBytes < guardedBytesMin) return;

    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#measuredMs < measureIntervalMs) return;
    this.#measuredMs = nowMs;

    if (nowMs - this.#limit.readMs >= limitIntervalMs) {
      this.#limit = { bytes: heap.limitBytes, readMs: nowMs };
    }
    const limitBytes = this.#limit.bytes;
    if (!heap.collectIfNearlyFull(limitBytes)) return;

    const usedBytes = heap.usedBytes();
    if (usedBytes > liveShareMax * limitBytes) {
      throw new MemoryLimitError({ beforeBytes: this.#beforeBytes, usedBytes, limitBytes });
    }
  }
}
