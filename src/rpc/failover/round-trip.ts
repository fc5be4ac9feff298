/**
 * Estimates the round trip of one connection from its pings, and derives a timeout. Source: RFC 6298, section 2.
 *
 * A late response is ambiguous, as in Karn's algorithm: either the path has become slower, or a process has stalled.
 * So it is not a sample by itself. A second ping follows at once, and the shorter of the two is the sample.
 */

/** Least timeout for a response to a ping. */
export const timeoutMsMin = 400;
/** The RFC's clock granularity G: silence is counted in ticks of this length. */
export const tickMs = 100;

/** Time for a running process to get to a ping. */
const processingMs = 10;

const alpha = 1 / 8;
const beta = 1 / 4;
const varianceFactor = 4;

export class RoundTripEstimator {
  #smoothedMs: number | undefined;
  #variationMs = 0;
  #lateMs: number | undefined;
  #latestMs = 0;

  /** SRTT, or `undefined` before the first sample. */
  get smoothedMs(): number | undefined {
    return this.#smoothedMs;
  }

  /** RTO. */
  get timeoutMs(): number {
    const marginMs = Math.max(tickMs, varianceFactor * this.#variationMs);
    return Math.max(timeoutMsMin, (this.#smoothedMs ?? 0) + marginMs);
  }

  /** Time in which a response normally arrives. Exceeding it fails no call, so one quick sample may shorten it. */
  get expectedMs(): number {
    return Math.min(this.timeoutMs, 2 * Math.min(this.#latestMs, this.#smoothedMs ?? 0) + processingMs);
  }

  /** True while another sample could shorten a wait. The first may stem from a process that was still starting. */
  get needsSamples(): boolean {
    return this.timeoutMs > timeoutMsMin || this.#latestMs > processingMs;
  }

  /** Returns `late` if the caller must send the second ping now. */
  record(measuredMs: number): "sampled" | "late" {
    if (this.#lateMs === undefined && measuredMs > this.timeoutMs) {
      this.#lateMs = measuredMs;
      return "late";
    }
    const sampleMs = Math.min(measuredMs, this.#lateMs ?? Infinity);
    this.#lateMs = undefined;
    this.#latestMs = sampleMs;

    if (this.#smoothedMs === undefined) {
      this.#smoothedMs = sampleMs;
      this.#variationMs = sampleMs / 2;
    } else {
      this.#variationMs += beta * (Math.abs(this.#smoothedMs - sampleMs) - this.#variationMs);
      this.#smoothedMs += alpha * (sampleMs - this.#smoothedMs);
    }
    return "sampled";
  }
}

/** A connection's estimate, once it has a sample. */
export interface RoundTrip {
  readonly smoothedMs: number;
  readonly expectedMs: number;
  readonly timeoutMs: number;
}
