/** Periodic process and host metrics. */
import type { Config } from "../config/config.ts";
import { every } from "../lib/async/pause.ts";
import type { Clock } from "../lib/clock.ts";
import type { Metrics } from "../lib/metrics.ts";
import { hostUsage, processUsage } from "../runtime/host/system-facts.ts";

/** Matches the metrics aggregation interval. */
const reportMs = 10_000;

export interface ReportedDeps {
  readonly config: Config;
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** The compatible version. */
  readonly version: string;
}

/** Reports immediately, and then periodically until disposed. */
export function reportProcess(deps: ReportedDeps): Disposable {
  report(deps);
  return every(deps.clock, reportMs, () => report(deps));
}

function report({ config, metrics, version }: ReportedDeps): void {
  metrics.gauge("version", 1, [
    { name: "version", value: version },
    { name: "pre_release", value: "" },
  ]);
  const { heapBytes, residentBytes, openResources } = processUsage();
  metrics.gauge("runtime.alloc_bytes", heapBytes);
  metrics.gauge("runtime.sys_bytes", residentBytes);
  // There are no goroutines, so report open resources as the nearest measure of concurrency.
  metrics.gauge("runtime.num_goroutines", openResources);
  if (!config.telemetry.enableHostMetrics) return;
  const { memory, disk, uptimeSeconds } = hostUsage(config.dataDir ?? "/");
  for (const [name, value] of Object.entries(memory)) metrics.gauge(`host.memory.${name}`, value);
  const labels = [{ name: "path", value: config.dataDir ?? "/" }];
  for (const [name, value] of Object.entries(disk)) metrics.gauge(`host.disk.${name}`, value, labels);
  metrics.gauge("host.uptime", uptimeSeconds);
}
