/** Aggregates of metric series. */
import type { MetricLabel } from "../../lib/metrics.ts";

/** Sliding window for quantiles, as in Consul. */
const quantileWindowMs = 10_000;
/** Quantiles use at most this many of the latest values. */
const recentCountMax = 512;
export const quantiles: readonly number[] = [0.5, 0.9, 0.99];

/** Ring buffer of the latest values with their times. */
export class RecentValues {
  readonly #values: number[] = [];
  readonly #timesMs: number[] = [];
  #next = 0;

  add(value: number, nowMs: number, times = 1): void {
    for (let left = Math.min(times, recentCountMax); left > 0; left -= 1) {
      this.#values[this.#next] = value;
      this.#timesMs[this.#next] = nowMs;
      this.#next = (this.#next + 1) % recentCountMax;
    }
  }

  /** Returns the quantiles over the window, or NaN if it is empty. */
  quantiles(nowMs: number): readonly number[] {
    const recent = this.#values.filter((_, at) => nowMs - (this.#timesMs[at] ?? 0) <= quantileWindowMs);
    recent.sort((a, b) => a - b);
    return quantiles.map((share) => recent[Math.ceil(share * recent.length) - 1] ?? Number.NaN);
  }
}

/** A series over one interval, or over all time. */
export interface Sample {
  readonly name: string;
  readonly labels: readonly MetricLabel[];
  count: number;
  sum: number;
  sumOfSquares: number;
  min: number;
  max: number;
  /** Wall time of the last measurement, milliseconds. */
  updatedMs: number;
}
/** A sample with its latest values, for quantiles. */
export interface Summary extends Sample {
  readonly recent: RecentValues;
}
export interface Gauge {
  readonly name: string;
  readonly labels: readonly MetricLabel[];
  value: number;
  updatedMs: number;
  /** Exempt from the retention time. */
  readonly isLasting: boolean;
}

export const intervalMs = 10_000;

export interface Interval {
  readonly startMs: number;
  readonly gauges: Map<string, Gauge>;
  readonly counters: Map<string, Sample>;
  readonly samples: Map<string, Sample>;
}
