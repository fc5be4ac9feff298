/** The last hour of a few series, in a ring of 20 kB. It has no timer: the registry adds each interval as it ends. */
import { aggregateSamples, metricSeries, type MetricSeriesName } from "../../domain/metric-series.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { MetricsHistory } from "../../wire/api/responses.ts";
import { intervalMs, type Interval } from "./series.ts";
import type { MetricKind } from "./sink.ts";

const slotCount = 360;
const names = Object.keys(metricSeries) as MetricSeriesName[];

/** Returns a metric's name with its prefix, or `undefined` if it is filtered out. */
type FullName = (kind: MetricKind, name: string) => string | undefined;

export class MetricsRing {
  /** The number of the interval that each slot holds, so that a jump of the clock leaves a gap. */
  readonly #numbers = new Uint32Array(slotCount);
  readonly #values = new Float32Array(slotCount * names.length).fill(Number.NaN);

  add(interval: Interval, fullName: FullName): void {
    const number = interval.startMs / intervalMs;
    const slot = number % slotCount;
    this.#numbers[slot] = number;
    for (const [at, name] of names.entries()) {
      this.#values[at * slotCount + slot] = valueOf(interval, name, fullName) ?? Number.NaN;
    }
  }

  /** Returns the hour before the interval that starts at `endMs`. */
  read(endMs: number): MetricsHistory {
    const first = endMs / intervalMs - slotCount;
    const valuesOf = (at: number): (number | null)[] =>
      Array.from({ length: slotCount }, (_, offset) => {
        const slot = (first + offset) % slotCount;
        const value = this.#values[at * slotCount + slot] ?? Number.NaN;
        return this.#numbers[slot] === first + offset && Number.isFinite(value)
          ? Number(value.toPrecision(4))
          : null;
      });
    const Series = Object.fromEntries(names.map((name, at) => [name, valuesOf(at)]));
    return { Start: first * intervalMs, Interval: intervalMs * millisecondNs, Series };
  }
}

function valueOf(interval: Interval, series: MetricSeriesName, fullName: FullName): number | undefined {
  const [kind, metric, aggregate] = metricSeries[series];
  const name = fullName(kind, metric);
  if (name === undefined) return undefined;
  if (aggregate === "last") return interval.gauges.get(name)?.value;
  const samples = [...(kind === "counter" ? interval.counters : interval.samples).values()].filter(
    (one) => one.name === name,
  );
  return aggregateSamples(samples, aggregate, intervalMs);
}
