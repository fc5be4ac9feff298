import { completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { MetricLabel, Metrics } from "../../lib/metrics.ts";

export type Gauge = readonly [name: string, value: number, labels: readonly MetricLabel[]];

/** Gauges whose series come and go with the objects that they describe. */
export class GaugeSet {
  readonly #metrics: Metrics;
  readonly #reported = new Map<string, Gauge>();

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
  }

  /** Sets the gauges, and removes those of the last call that are not among them. */
  replace(gauges: readonly Gauge[]): void {
    completeWork(this.replaceSliced(gauges));
  }

  /** Like `replace`, which may follow if this is abandoned. Series with the same first label change in one step. */
  *replaceSliced(gauges: readonly Gauge[]): SlicedWork<void> {
    const stale = new Map(this.#reported);
    for (const group of Map.groupBy(gauges, firstLabelOf).values()) {
      yield;
      for (const gauge of group) {
        const key = JSON.stringify([gauge[0], gauge[2]]);
        stale.delete(key);
        this.#reported.set(key, gauge);
        this.#metrics.gauge(...gauge);
      }
    }

    for (const group of Map.groupBy(stale, ([, gauge]) => firstLabelOf(gauge)).values()) {
      yield;
      for (const [key, [name, , labels]] of group) {
        this.#reported.delete(key);
        this.#metrics.removeGauge?.(name, labels);
      }
    }
  }
}

function firstLabelOf([, , labels]: Gauge): string | undefined {
  return labels[0]?.value;
}
