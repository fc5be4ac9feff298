/** Renders the metrics as the lines that an agent prints at SIGUSR1. Source: observed output of Consul. */
import type { AgentMetrics } from "../../wire/api/responses.ts";
import type { Infer } from "../../wire/schema/codec.ts";
import type { MetricsRegistry } from "./registry.ts";

type Summary = Infer<typeof AgentMetrics>;
type Sample = NonNullable<Summary["Samples"]>[number];

/** Covers the same interval as `/v1/agent/metrics`. */
export function metricsText(registry: MetricsRegistry): string {
  const { Timestamp, Gauges, Counters, Samples } = JSON.parse(registry.json()) as Summary;
  const line = (kind: string, { Name, Labels }: Pick<Sample, "Name" | "Labels">, value: string): string => {
    const labels = Object.values(Labels ?? {}).map((label) => label.replaceAll(/[\s:]/gu, "_"));
    return `[${Timestamp}][${kind}] '${[Name, ...labels].join(".")}': ${value}\n`;
  };
  return [
    ...(Gauges ?? []).map((gauge) => line("G", gauge, decimal(gauge.Value))),
    ...(Counters ?? []).map((counter) => line("C", counter, statistics(counter))),
    ...(Samples ?? []).map((sample) => line("S", sample, statistics(sample))),
  ].join("");
}

function statistics(sample: Sample): string {
  const spread = sample.Stddev === 0 ? [] : (["Min", "Mean", "Max", "Stddev"] as const);
  const fields = [...spread, "Sum" as const].map((name) => `${name}: ${decimal(sample[name])}`);
  return `Count: ${sample.Count} ${fields.join(" ")}`;
}

/** JSON has `null` for a value that is not finite. */
function decimal(value: number | null): string {
  return (value ?? Number.NaN).toFixed(3);
}
