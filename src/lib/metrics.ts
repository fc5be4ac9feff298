import type { BaseClock } from "./clock.ts";

/** A label of a metric, for example `{ name: "method", value: "GET" }`. */
export interface MetricLabel {
  readonly name: string;
  readonly value: string;
}

/** Where a component reports what it measures. Names are dotted, without the `consul.` prefix. */
export interface Metrics {
  /** Adds `by` (default 1) to a counter. */
  count(name: string, by?: number, labels?: readonly MetricLabel[]): void;
  /** Exports a counter as 0 before its first event. The series never expires. */
  declareCounter?(name: string, labels: readonly MetricLabel[]): void;
  gauge(name: string, value: number, labels?: readonly MetricLabel[]): void;
  /** Stops exporting a gauge. Sinks, which keep the last value, receive 0. */
  removeGauge?(name: string, labels: readonly MetricLabel[]): void;
  /** Records a duration in milliseconds, or another sample such as a size. */
  timer(name: string, ms: number, labels?: readonly MetricLabel[]): void;
  /** Returns false if the filter drops this timer, so that the caller can skip building its labels. */
  wantsTimer?(name: string): boolean;
  /** Calls `report` every ten seconds and before each scrape, until disposed. It adds no timer. */
  addCollector?(report: () => void): Disposable;
  /** Records each count and duration that `measure` reports as `times` equal events. */
  weighted?(times: number, measure: () => void): void;
}

/** The dependencies of code that times its work. */
export interface Meter {
  readonly clock: BaseClock;
  readonly metrics: Metrics;
}

const nothing = (): void => undefined;

/** Discards everything; for tests and tools. */
export const noMetrics: Metrics = { count: nothing, gauge: nothing, timer: nothing };

/** Wraps `metrics` to prepend `labels` to every measurement. */
export function labelledMetrics(metrics: Metrics, labels: readonly MetricLabel[]): Metrics {
  // Memoized, because series are looked up by the identity of the label list.
  const joined = new WeakMap<readonly MetricLabel[], readonly MetricLabel[]>();
  const all = (extra: readonly MetricLabel[] | undefined): readonly MetricLabel[] => {
    if (extra === undefined) return labels;
    let both = joined.get(extra);
    if (both === undefined) joined.set(extra, (both = [...labels, ...extra]));
    return both;
  };
  return {
    count: (name, by, extra) => metrics.count(name, by, all(extra)),
    declareCounter: (name, extra) => metrics.declareCounter?.(name, all(extra)),
    gauge: (name, value, extra) => metrics.gauge(name, value, all(extra)),
    removeGauge: (name, extra) => metrics.removeGauge?.(name, all(extra)),
    timer: (name, ms, extra) => metrics.timer(name, ms, all(extra)),
  };
}
