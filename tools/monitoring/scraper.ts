/** Scrapes agents as Prometheus does, and keeps the metrics that the alerts read. */
import { every } from "../../src/lib/async/pause.ts";
import { systemClock } from "../../src/runtime/clock.ts";
import type { LocalMachine } from "../harness/local-machine.ts";
import { alertMetrics, encodeSamples, sampleSeconds } from "./recording.ts";

type Scrape = ReadonlyMap<string, number>;

/** Prometheus's default. */
const scrapeTimeoutMs = 10_000;

export class Scraper implements Disposable {
  readonly metrics: readonly string[] = alertMetrics();
  readonly counters = new Set<string>();
  readonly targets: LocalMachine[] = [];
  token = "";
  #scrapes: Promise<Scrape>[] = [];
  readonly #timer = every(systemClock, sampleSeconds * 1_000, () => this.#scrapes.push(this.#scrapeAll()));

  /** Returns the encoded samples since the last call, by series. The last scrape also begins the next result. */
  async take(): Promise<Record<string, string>> {
    const taken = this.#scrapes;
    this.#scrapes = taken.slice(-1);
    const scrapes = await Promise.all(taken);
    const series = [...new Set(scrapes.flatMap((scrape) => [...scrape.keys()]))].toSorted();
    // A counter that stays at 0 adds nothing to a rate, and would double the cost of the replay.
    const isUnused = (one: string): boolean =>
      this.counters.has(one.slice(0, one.indexOf("{"))) &&
      scrapes.every((scrape) => (scrape.get(one) ?? 0) === 0);
    return Object.fromEntries(
      series
        .filter((one) => !isUnused(one))
        .map((one) => [one, encodeSamples(scrapes.map((scrape) => scrape.get(one)))]),
    );
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]();
  }

  async #scrapeAll(): Promise<Scrape> {
    return new Map((await Promise.all(this.targets.map((target) => this.#scrape(target)))).flat());
  }

  async #scrape(target: LocalMachine): Promise<(readonly [string, number])[]> {
    const text = await target
      .fetch("agent/metrics?format=prometheus", {
        headers: { "X-Consul-Token": this.token },
        signal: AbortSignal.timeout(scrapeTimeoutMs),
      })
      .then((response) => (response.ok ? response.text() : ""))
      .catch(() => "");

    const instance = `instance="${target.name}"`;
    const samples: (readonly [string, number])[] = [[`up{${instance}}`, Number(text !== "")]];
    for (const [, name = "", labels = "", value] of text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gmu)) {
      if (!this.metrics.includes(name)) continue;
      if (!text.includes(`# TYPE ${name} gauge\n`)) this.counters.add(name);
      // The replay sets the target's `datacenter`, and `path` would name this machine's directories.
      const kept = labels.split(",").filter((label) => !/^(?:$|datacenter=|path=)/u.test(label));
      samples.push([`${name}{${[instance, ...kept].join(",")}}`, Number(Number(value).toFixed(2))]);
    }
    return samples;
  }
}
