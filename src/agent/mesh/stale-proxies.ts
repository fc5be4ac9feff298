/** Tracks the proxies whose configuration cannot be refreshed, for a gauge and for `diagnose`. */
import type { QualifiedName } from "../../domain/qualified-name.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Metrics } from "../../lib/metrics.ts";

export interface StaleProxy {
  /** The service ID, after its namespace and a slash unless that is the default one. */
  readonly id: string;
  /** The service for which the proxy acts. */
  readonly service: QualifiedName;
  readonly reason: string;
}

/** A report ends unless it is repeated. A refused Envoy reconnects within 30 s. */
const reportTtlMs = 60_000;

export class StaleProxies {
  readonly #deps: { readonly clock: Clock; readonly metrics: Metrics };
  /** By reporter, since the streams of one proxy can have different tokens. */
  readonly #reports = new Map<string, { readonly proxy: StaleProxy; readonly expiry: Disposable }>();

  constructor(deps: { readonly clock: Clock; readonly metrics: Metrics }) {
    this.#deps = deps;
  }

  list(): readonly StaleProxy[] {
    return [...new Map([...this.#reports.values()].map(({ proxy }) => [proxy.id, proxy])).values()];
  }

  report(reporter: string, proxy: StaleProxy): void {
    this.#reports.get(reporter)?.expiry[Symbol.dispose]();
    this.#reports.set(reporter, {
      proxy,
      expiry: this.#deps.clock.after(reportTtlMs, () => this.clear(reporter)),
    });
    this.#setGauge(proxy, 1);
  }

  clear(reporter: string): void {
    const found = this.#reports.get(reporter);
    if (found === undefined) return;
    found.expiry[Symbol.dispose]();
    this.#reports.delete(reporter);
    if (![...this.#reports.values()].some(({ proxy }) => proxy.id === found.proxy.id)) {
      this.#setGauge(found.proxy, 0);
    }
  }

  close(): void {
    for (const { expiry } of this.#reports.values()) expiry[Symbol.dispose]();
  }

  #setGauge({ id }: StaleProxy, value: number): void {
    this.#deps.metrics.gauge("xds.server.stale_proxy", value, [{ name: "proxy", value: id }]);
  }
}
