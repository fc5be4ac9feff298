import type { MetricLabel, Metrics } from "../../lib/metrics.ts";

export type Gauge = readonly [name: string, value: number, labels: readonly MetricLabel[]];

/** Gauges whose series come and go with the objects that they describe. */
export class GaugeSet {
  readonly #metrics: Metrics;
  #reported = new Map<string, Gauge>();

  constructor(metrics: Metrics) {
    this.#metrics = metrics;
  }

  /** Sets the gauges, and removes those of the last call that are not among them. */
  replace(gauges: readonly Gauge[]): void {
    const current = new Map(gauges.map((gauge) => [JSON.stringify([gauge[0], gauge[2]]), gauge]));
    for (const [key, [name, , labels]] of this.#reported) {
      if (!current.has(key)) this.#metrics.removeGauge?.(name, labels);
    }
    for (const gauge of current.values()) this.#metrics.gauge(...gauge);
    this.#reported = current;
  }
}
