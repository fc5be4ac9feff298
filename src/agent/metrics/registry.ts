/**
 * Metrics registry: prefixes and filters measurements, aggregates them for the HTTP API, and forwards them to sinks.
 *
 * The JSON shows the last complete ten-second interval, like Consul's in-memory sink. The Prometheus text is
 * cumulative, and only its gauges expire.
 */
import type { Clock } from "../../lib/clock.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import type { MetricLabel, Metrics } from "../../lib/metrics.ts";
import { isAllowedGauge, isAllowedMetric, keepEverything, type FilterRules } from "./filter.ts";
import type { Measurement, MetricKind, MetricSink } from "./sink.ts";
import { intervalMs, RecentValues, type Gauge, type Interval, type Sample, type Summary } from "./series.ts";
import { seriesKey, prometheusText, type PlainSeries } from "./prometheus-text.ts";
import { MetricsRing } from "./history.ts";
import type { MetricsHistory } from "../../wire/api/responses.ts";
import { SampleBuffer, type BufferedSample } from "./sample-buffer.ts";
import { lastingGauges } from "./lasting-gauges.ts";

/** A series that a name recently went to. Hot paths report the same labels each time, and so skip the lookups. */
interface LastSeries<Total extends Sample> {
  readonly labels: readonly MetricLabel[];
  readonly running: Sample;
  readonly total: Total;
}

/** Label lists that are remembered for one name, such as one for each Raft peer. */
const lastSeriesMax = 6;

const noLabels: readonly MetricLabel[] = [];

export interface RegistryOptions {
  /** Prefix of every name. */
  readonly prefix?: string;
  /** Hostname inserted after the prefix of gauge names. */
  readonly gaugeHost?: string;
  /** Makes the JSON list each gauge a second time, with this hostname in its name. */
  readonly aliasHost?: string;
  readonly filter?: FilterRules;
  /** Time for which Prometheus still sees a gauge that is no longer set. Default: forever. */
  readonly retentionMs?: number;
  /** Measures the series that only Prometheus gets, without the prefix and the filter. */
  readonly processSeries?: () => readonly PlainSeries[];
}

/**
 * Maximum series per kind. Clients control some labels, such as service names in DNS queries, so the oldest labelled
 * series is evicted. Declared counters are exempt.
 */
const seriesMax = 8_192;

export class MetricsRegistry implements Metrics {
  /** Series keys by the identity of the label array, which hot paths reuse. */
  readonly #labelKeys = new WeakMap<readonly MetricLabel[], Map<string, string>>();
  readonly #clock: Clock;
  readonly #options: RegistryOptions;
  #filter: FilterRules;
  readonly #sinks = new Set<MetricSink>();
  readonly #collectors = new Set<() => void>();
  /** Caches full names by kind and name. `undefined` means filtered out. */
  readonly #names = { counter: new Map(), gauge: new Map(), sample: new Map() } as Record<
    MetricKind,
    Map<string, string | undefined>
  >;
  #current: Interval;
  #previous: Interval | undefined;
  readonly #history = new MetricsRing();
  readonly #totals = { counters: new Map<string, Sample>(), samples: new Map<string, Summary>() };
  readonly #declared = new Map<string, Sample>();
  readonly #lastCounters = new Map<string, LastSeries<Sample>[]>();
  readonly #lastSamples = new Map<string, LastSeries<Summary>[]>();
  #weight = 1;
  /** Flushed before a read, and before the interval, the filter or the weight changes. */
  readonly #buffer = new SampleBuffer((sample) => this.#record(sample));

  constructor(clock: Clock, options: RegistryOptions = {}) {
    this.#clock = clock;
    this.#options = options;
    this.#filter = options.filter ?? keepEverything;
    this.#current = emptyInterval(this.#intervalStart());
  }

  /** Forwards every measurement to `sink` until disposed. */
  addSink(sink: MetricSink): Disposable {
    this.#sinks.add(sink);
    return { [Symbol.dispose]: () => void this.#sinks.delete(sink) };
  }

  addCollector(report: () => void): Disposable {
    this.#collectors.add(report);
    return { [Symbol.dispose]: () => void this.#collectors.delete(report) };
  }

  collect(): void {
    for (const report of this.#collectors) report();
  }

  wantsTimer(name: string): boolean {
    return this.#fullName("sample", name) !== undefined;
  }

  setFilter(filter: FilterRules): void {
    this.#buffer.flush();
    this.#filter = filter;
    this.#forgetLastSeries();
    for (const names of Object.values(this.#names)) names.clear();
    for (const { gauges } of [this.#current, this.#previous ?? this.#current]) {
      for (const [key, { name }] of gauges) if (!this.#isAllowed("gauge", name)) gauges.delete(key);
    }
  }

  weighted(times: number, report: () => void): void {
    this.#buffer.flush();
    this.#weight = times;
    try {
      report();
    } finally {
      this.#buffer.flush();
      this.#weight = 1;
    }
  }

  count(name: string, by = 1, labels: readonly MetricLabel[] = noLabels): void {
    const nowMs = this.#clock.wallMs();
    this.#at(nowMs);
    const series = findSeries(this.#lastCounters.get(name), labels) ?? this.#counter(name, labels);
    if (series === undefined) return;
    const { running, total } = series;
    this.#measure(running, by, nowMs);
    this.#measure(total, by, nowMs);
    if (this.#sinks.size > 0) {
      this.#pass({ kind: "counter", name: total.name, value: by * this.#weight, labels });
    }
  }

  declareCounter(name: string, labels: readonly MetricLabel[]): void {
    const fullName = this.#prefixed("counter", name);
    const key = this.#keyOf(fullName, labels);
    if (this.#declared.has(key)) return;
    this.#declared.set(key, this.#totals.counters.get(key) ?? emptySample(fullName, labels));
    this.#totals.counters.delete(key);
  }

  gauge(name: string, value: number, labels: readonly MetricLabel[] = noLabels): void {
    const fullName = this.#fullName("gauge", name);
    if (fullName === undefined) return;
    const nowMs = this.#clock.wallMs();
    const { gauges } = this.#at(nowMs);
    const key = this.#keyOf(fullName, labels);
    const gauge = gauges.get(key);
    if (gauge === undefined) {
      added(gauges, key, {
        name: fullName,
        labels,
        value,
        updatedMs: nowMs,
        isLasting: lastingGauges.has(name),
      });
    } else {
      gauge.value = value;
      gauge.updatedMs = nowMs;
    }
    if (this.#sinks.size > 0) this.#pass({ kind: "gauge", name: fullName, value, labels });
  }

  removeGauge(name: string, labels: readonly MetricLabel[]): void {
    const fullName = this.#prefixed("gauge", name);
    const wasSet = this.#at(this.#clock.wallMs()).gauges.delete(this.#keyOf(fullName, labels));
    if (wasSet && this.#fullName("gauge", name) !== undefined) {
      this.#pass({ kind: "gauge", name: fullName, value: 0, labels });
    }
  }

  timer(name: string, ms: number, labels: readonly MetricLabel[] = noLabels): void {
    const nowMs = this.#clock.wallMs();
    this.#at(nowMs);
    this.#buffer.add({ name, labels, value: ms, nowMs });
    const fullName = this.#sinks.size > 0 ? this.#fullName("sample", name) : undefined;
    if (fullName === undefined) return;
    for (let left = this.#weight; left > 0; left -= 1) {
      this.#pass({ kind: "sample", name: fullName, value: ms, labels });
    }
  }

  #record({ name, labels, value, nowMs }: BufferedSample): void {
    const series = findSeries(this.#lastSamples.get(name), labels) ?? this.#sample(name, labels);
    if (series === undefined) return;
    const { running, total } = series;
    this.#measure(running, value, nowMs);
    this.#measure(total, value, nowMs);
    total.recent.add(value, nowMs, this.#weight);
  }

  /** Renders the last complete interval as JSON, or the current one if there is none yet. */
  json(): string {
    this.#buffer.flush();
    const running = this.#at(this.#clock.wallMs());
    const shown = this.#previous ?? running;
    return JSON.stringify({
      Timestamp: goTime(shown.startMs),
      Gauges: this.#withAliases(sorted(shown.gauges)).map(({ name, labels, value }) => ({
        Name: name,
        Value: value,
        Labels: labelsOf(labels),
      })),
      Points: [],
      Counters: sorted(shown.counters).map(sampleJson),
      Samples: sorted(shown.samples).map(sampleJson),
    });
  }

  /** Renders all series since startup in Prometheus format. */
  prometheus(): string {
    this.collect();
    this.#buffer.flush();
    const nowMs = this.#clock.wallMs();
    const { retentionMs = Number.POSITIVE_INFINITY } = this.#options;
    const { gauges } = this.#at(nowMs);
    for (const [key, { updatedMs, isLasting }] of gauges) {
      if (!isLasting && nowMs - updatedMs > retentionMs) gauges.delete(key);
    }
    // A reload may have blocked a name since it was last counted.
    const shown = <T extends { readonly name: string }>(series: ReadonlyMap<string, T>): readonly T[] =>
      sorted(series).filter(({ name }) => isAllowedMetric(name, this.#filter));
    const counters = shown(new Map([...this.#declared, ...this.#totals.counters]));
    const plain = this.#options.processSeries?.() ?? [];
    return prometheusText(
      { gauges: sorted(gauges), counters, summaries: shown(this.#totals.samples), plain },
      nowMs,
    );
  }

  /** Returns the complete intervals of the last hour. */
  history(): MetricsHistory {
    return this.#history.read(this.#at(this.#clock.wallMs()).startMs);
  }

  /** Milliseconds until the running interval ends. */
  untilNextMs(): number {
    const nowMs = this.#clock.wallMs();
    return this.#at(nowMs).startMs + intervalMs - nowMs;
  }

  /** Runs when series may have been evicted or replaced. */
  #forgetLastSeries(): void {
    this.#lastCounters.clear();
    this.#lastSamples.clear();
  }

  /** Finds or creates a counter. Returns `undefined` if its name is filtered out. */
  #counter(name: string, labels: readonly MetricLabel[]): LastSeries<Sample> | undefined {
    const fullName = this.#fullName("counter", name);
    if (fullName === undefined) return undefined;
    const key = this.#keyOf(fullName, labels);
    const { counters } = this.#current;
    const totals = this.#totals.counters;
    const running = counters.get(key) ?? this.#added(counters, key, emptySample(fullName, labels));
    const total =
      this.#declared.get(key) ??
      renewed(totals, key) ??
      this.#added(totals, key, emptySample(fullName, labels));
    const series = { labels, running, total };
    // In a crowded table, every use must renew the series.
    if (!hasTooManySeries(totals)) remember(this.#lastCounters, name, series);
    return series;
  }

  /** Like `#counter`, for a timer. */
  #sample(name: string, labels: readonly MetricLabel[]): LastSeries<Summary> | undefined {
    const fullName = this.#fullName("sample", name);
    if (fullName === undefined) return undefined;
    const key = this.#keyOf(fullName, labels);
    const { samples } = this.#current;
    const totals = this.#totals.samples;
    const running = samples.get(key) ?? this.#added(samples, key, emptySample(fullName, labels));
    const total =
      totals.get(key) ??
      this.#added(totals, key, { ...emptySample(fullName, labels), recent: new RecentValues() });
    const series = { labels, running, total };
    remember(this.#lastSamples, name, series);
    return series;
  }

  #added<T>(into: Map<string, T>, key: string, sample: T): T {
    this.#forgetLastSeries();
    return added(into, key, sample);
  }

  #withAliases(gauges: readonly Gauge[]): readonly Gauge[] {
    const { prefix = "consul", aliasHost = "" } = this.#options;
    if (aliasHost === "") return gauges;
    const start = prefix === "" ? "" : `${prefix}.`;
    const aliases = gauges.map((gauge) => ({
      ...gauge,
      name: `${start}${aliasHost}.${gauge.name.slice(start.length)}`,
    }));
    return [...gauges, ...aliases];
  }

  #fullName(kind: MetricKind, name: string): string | undefined {
    const names = this.#names[kind];
    const known = names.get(name);
    if (known !== undefined || names.has(name)) return known;
    const fullName = this.#prefixed(kind, name);
    const allowedName = this.#isAllowed(kind, fullName) ? fullName : undefined;
    names.set(name, allowedName);
    return allowedName;
  }

  #isAllowed(kind: MetricKind, fullName: string): boolean {
    if (kind !== "gauge") return isAllowedMetric(fullName, this.#filter);
    const { prefix = "consul", gaugeHost: host = "" } = this.#options;
    return isAllowedGauge(fullName, this.#filter, { start: prefix === "" ? "" : `${prefix}.`, host });
  }

  #prefixed(kind: MetricKind, name: string): string {
    const { prefix = "consul", gaugeHost = "" } = this.#options;
    return [prefix, kind === "gauge" ? gaugeHost : "", name].filter((part) => part !== "").join(".");
  }

  #measure(sample: Sample, value: number, nowMs: number): void {
    sample.count += this.#weight;
    sample.sum += value * this.#weight;
    sample.sumOfSquares += value * value * this.#weight;
    sample.min = Math.min(sample.min, value);
    sample.max = Math.max(sample.max, value);
    sample.updatedMs = nowMs;
  }

  #pass(measurement: Measurement): void {
    for (const sink of this.#sinks) sink.take(measurement);
  }

  #intervalStart(): number {
    return Math.floor(this.#clock.wallMs() / intervalMs) * intervalMs;
  }

  #at(nowMs: number): Interval {
    const { startMs } = this.#current;
    return nowMs >= startMs && nowMs < startMs + intervalMs ? this.#current : this.#startInterval();
  }

  #startInterval(): Interval {
    this.#buffer.flush();
    this.#forgetLastSeries();
    this.#previous = this.#current;
    this.#history.add(this.#previous, (kind, name) => this.#fullName(kind, name));
    // Gauges stay until they are set again.
    this.#current = {
      ...emptyInterval(this.#intervalStart()),
      gauges: new Map(Array.from(this.#previous.gauges, ([key, gauge]) => [key, { ...gauge }])),
    };
    return this.#current;
  }

  #keyOf(name: string, labels: readonly MetricLabel[]): string {
    if (labels.length === 0) return name;
    const keys = getOrCreate(this.#labelKeys, labels, () => new Map());
    return getOrCreate(keys, name, () => seriesKey(name, labels));
  }
}

function findSeries<Total extends Sample>(
  last: readonly LastSeries<Total>[] | undefined,
  labels: readonly MetricLabel[],
): LastSeries<Total> | undefined {
  if (last !== undefined) for (const series of last) if (series.labels === labels) return series;
  return undefined;
}

function remember<Series>(byName: Map<string, Series[]>, name: string, series: Series): void {
  const last = byName.get(name);
  if (last === undefined || last.length === lastSeriesMax) byName.set(name, [series]);
  else last.push(series);
}

function emptyInterval(startMs: number): Interval {
  return { startMs, gauges: new Map(), counters: new Map(), samples: new Map() };
}

function emptySample(name: string, labels: readonly MetricLabel[]): Sample {
  return {
    name,
    labels,
    count: 0,
    sum: 0,
    sumOfSquares: 0,
    min: Number.POSITIVE_INFINITY,
    max: Number.NEGATIVE_INFINITY,
    updatedMs: 0,
  };
}

function added<T>(into: Map<string, T>, key: string, sample: T): T {
  into.set(key, sample);
  if (into.size > seriesMax) dropOldest(into);
  return sample;
}

function hasTooManySeries(series: ReadonlyMap<string, unknown>): boolean {
  return series.size > seriesMax / 2;
}

/** Moves a series to the end of the eviction queue once the table is half full, so that one in use is not reset. */
function renewed<T>(series: Map<string, T>, key: string): T | undefined {
  const sample = series.get(key);
  if (sample !== undefined && hasTooManySeries(series)) {
    series.delete(key);
    series.set(key, sample);
  }
  return sample;
}

/** Evicts the oldest labelled series. Unlabelled ones are few, and move to the end of the queue instead. */
function dropOldest<T>(series: Map<string, T>): void {
  let left = series.size;
  for (const [key, sample] of series) {
    series.delete(key);
    if (key.includes(";") || left <= 0) return;
    series.set(key, sample);
    left -= 1;
  }
}

function sorted<T>(map: ReadonlyMap<string, T>): readonly T[] {
  // The runtime sorts strings several times faster without a comparator.
  return [...map.keys()].sort().map((key) => map.get(key) as T);
}

/** Converts labels to an object sorted by name. */
function labelsOf(labels: readonly MetricLabel[]): Readonly<Record<string, string>> {
  const byName = labels.length < 2 ? labels : labels.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const shown: Record<string, string> = {};
  for (const { name, value } of byName) shown[name] = value;
  return shown;
}

function sampleJson({
  name,
  labels,
  count,
  sum,
  sumOfSquares,
  min,
  max,
}: Sample): Readonly<Record<string, unknown>> {
  const variance = count < 2 ? 0 : Math.max(0, (count * sumOfSquares - sum * sum) / (count * (count - 1)));
  return {
    Name: name,
    Count: count,
    Rate: sum / (intervalMs / 1000),
    Sum: sum,
    Min: min,
    Max: max,
    Mean: sum / count,
    Stddev: Math.sqrt(variance),
    Labels: labelsOf(labels),
  };
}

/** Formats a time in UTC as Go does, in whole seconds. */
function goTime(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19).replace("T", " ")} +0000 UTC`;
}
