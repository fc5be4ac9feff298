/** Builds chart series from the metrics stream, for a Consul agent, which keeps no history. */
import type { TimeSeries } from "../../../client/agent/metrics-history.ts";
import type { Metrics } from "../../../client/agent/metrics.ts";
import { aggregateSamples, metricSeries } from "../../../domain/metric-series.ts";

type Sample = Pick<Metrics["Samples"][number], "Name" | "Count" | "Sum" | "Max">;

/** Metrics fields that the charts use. */
interface Measured extends Pick<Metrics, "Timestamp"> {
  readonly Gauges: readonly Pick<Metrics["Gauges"][number], "Name" | "Value">[];
  readonly Counters: readonly Sample[];
  readonly Samples: readonly Sample[];
}

const stepMs = 10_000;
const pointCount = 360;

/** Returns the hour that ends with this interval. */
export function withInterval(
  known: TimeSeries | undefined,
  { Timestamp, Gauges, Counters, Samples }: Measured,
): TimeSeries {
  const startMs =
    Date.parse(Timestamp.replace(/ \+0000 UTC$/u, "Z").replace(" ", "T")) - (pointCount - 1) * stepMs;
  const shift = (startMs - (known?.startMs ?? 0)) / stepMs;
  const values = Object.entries(metricSeries).map(([series, [kind, metric, aggregate]]) => {
    // Matches by suffix, because `telemetry.metrics_prefix` can replace `consul`.
    const isNamed = ({ Name }: { readonly Name: string }): boolean => `.${Name}`.endsWith(`.${metric}`);
    const samples = (kind === "counter" ? Counters : Samples)
      .filter(isNamed)
      .map(({ Count, Sum, Max }) => ({ count: Count, sum: Sum, max: Max }));
    const value =
      aggregate === "last" ? Gauges.find(isNamed)?.Value : aggregateSamples(samples, aggregate, stepMs);
    const earlier = Array.from(
      { length: pointCount - 1 },
      (_, at) => known?.values[series]?.[at + shift] ?? null,
    );
    return [series, [...earlier, value ?? null]] as const;
  });
  return { startMs, stepMs, values: Object.fromEntries(values) };
}

/** Returns the last `spanMs` of the series. */
export function lastOf({ startMs, stepMs: eachMs, values }: TimeSeries, spanMs: number): TimeSeries {
  const skipped = Math.max(0, (Object.values(values)[0]?.length ?? 0) - spanMs / eachMs);
  const rest = Object.entries(values).map(([name, all]) => [name, all.slice(skipped)] as const);
  return { startMs: startMs + skipped * eachMs, stepMs: eachMs, values: Object.fromEntries(rest) };
}
