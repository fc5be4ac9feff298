/** Metrics in Prometheus's text format. Source: prometheus.io, "Exposition formats". */
import type { MetricLabel } from "../../lib/metrics.ts";
import { quantiles, type Gauge, type Sample, type Summary } from "./series.ts";

/** A series without labels. It is omitted if its value is unknown. */
export type PlainSeries = readonly [name: string, type: "counter" | "gauge", value: number | undefined];

export interface PrometheusSeries {
  readonly gauges: readonly Gauge[];
  readonly counters: readonly Sample[];
  readonly summaries: readonly Summary[];
  readonly plain?: readonly PlainSeries[];
}

/** Renders the series, grouped by name as the format requires. */
export function prometheusText(
  { gauges, counters, summaries, plain = [] }: PrometheusSeries,
  nowMs: number,
): string {
  const text = new Families();
  for (const { name, labels, value } of gauges) text.add({ name, type: "gauge", labels }, [["", "", value]]);
  for (const { name, labels, sum } of counters) text.add({ name, type: "counter", labels }, [["", "", sum]]);
  for (const { name, labels, sum, count, recent } of summaries) {
    const found = recent.quantiles(nowMs);
    text.add({ name, type: "summary", labels }, [
      ...quantiles.map((share, at) => ["", `quantile="${share}"`, found[at] ?? Number.NaN] as const),
      ["_sum", "", sum],
      ["_count", "", count],
    ]);
  }
  for (const [name, type, value] of plain) {
    if (value !== undefined) text.add({ name, type, labels: [] }, [["", "", value]]);
  }
  return text.render();
}

interface Series {
  readonly name: string;
  readonly type: string;
  readonly labels: readonly MetricLabel[];
}
type Line = readonly [suffix: string, extraLabel: string, value: number];

class Families {
  readonly #texts = new Map<string, string>();

  add({ name, type, labels }: Series, lines: readonly Line[]): void {
    const flat = flatName(name);
    let text = this.#texts.get(flat) ?? `# HELP ${flat} ${flat}\n# TYPE ${flat} ${type}\n`;
    const rendered = renderLabels(labels);
    for (const [suffix, extra, value] of lines) {
      const inner = [...rendered, ...(extra === "" ? [] : [extra])].join(",");
      text += `${flat}${suffix}${inner === "" ? "" : `{${inner}}`} ${value}\n`;
    }
    this.#texts.set(flat, text);
  }

  render(): string {
    return [...this.#texts.values()].join("");
  }
}

function flatName(name: string): string {
  return name.replace(/[^a-zA-Z0-9_]/gu, "_");
}

/** Returns a key that is equal for the series that Prometheus takes as one. It treats an empty label as absent. */
export function seriesKey(name: string, labels: readonly MetricLabel[]): string {
  let key = name;
  for (const [label, value] of joinRepeated(labels)) {
    if (value !== "") key += `;${label}=${value.replaceAll(";", ";;")}`;
  }
  return key;
}

/** Joins the values of a repeated label, such as `tag`, with commas: Prometheus would reject the whole scrape. */
function joinRepeated(labels: readonly MetricLabel[]): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const { name, value } of labels) {
    const earlier = values.get(name);
    values.set(name, earlier === undefined ? value : `${earlier},${value}`);
  }
  return values;
}

function renderLabels(labels: readonly MetricLabel[]): readonly string[] {
  const flat = labels.map(({ name, value }) => ({ name: flatName(name), value }));
  return Array.from(joinRepeated(flat), ([name, value]) => `${name}=${quoted(value)}`);
}

function quoted(value: string): string {
  return `"${value.replaceAll("\\", "\\\\").replaceAll("\n", "\\n").replaceAll('"', '\\"')}"`;
}
