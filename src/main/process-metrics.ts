/** Periodic process and host metrics. */
import type { PlainSeries } from "../agent/metrics/prometheus-text.ts";
import type { MetricsRegistry } from "../agent/metrics/registry.ts";
import type { Config } from "../config/config.ts";
import { coalesce } from "../lib/async/coalesce.ts";
import { every } from "../lib/async/pause.ts";
import type { Clock } from "../lib/clock.ts";
import type { Metrics } from "../lib/metrics.ts";
import type { Scheduler } from "../lib/scheduling/scheduler.ts";
import {
  cpuSeconds,
  diskUsage,
  hostUsage,
  openFilesMax,
  ProcessMeter,
  startSeconds,
  virtualMemory,
} from "../runtime/host/system-facts.ts";

/** Matches the metrics aggregation interval. */
const reportMs = 10_000;

export interface ReportedDeps {
  readonly config: Config;
  readonly clock: Clock;
  readonly metrics: MetricsRegistry;
  /** The compatible version. */
  readonly version: string;
}

/** Reports immediately, and then periodically until disposed. */
export function reportProcess(deps: ReportedDeps): Disposable {
  const meter = new ProcessMeter();
  const measureDisk = coalesce(() => reportDisk(deps));
  const reportAll = (): void => {
    report(deps, meter);
    if (deps.config.telemetry.enableHostMetrics) void measureDisk();
  };
  reportAll();
  return every(deps.clock, reportMs, reportAll);
}

async function reportDisk({ config: { dataDir = "/" }, metrics }: ReportedDeps): Promise<void> {
  const labels = [{ name: "path", value: dataDir }];
  for (const [name, value] of Object.entries(await diskUsage(dataDir))) {
    metrics.gauge(`host.disk.${name}`, value, labels);
  }
}

function report({ config, metrics, version }: ReportedDeps, meter: ProcessMeter): void {
  metrics.collect();
  metrics.gauge("version", 1, [
    { name: "version", value: version },
    { name: "pre_release", value: "" },
  ]);
  const { heapBytes, residentBytes, openResources } = meter.usage();
  metrics.gauge("runtime.alloc_bytes", heapBytes);
  metrics.gauge("runtime.sys_bytes", residentBytes);
  // There are no goroutines, so report open resources as the nearest measure of concurrency.
  metrics.gauge("runtime.num_goroutines", openResources);
  if (!config.telemetry.enableHostMetrics) return;
  const { memory, uptimeSeconds } = hostUsage();
  for (const [name, value] of Object.entries(memory)) metrics.gauge(`host.memory.${name}`, value);
  metrics.gauge("host.uptime", uptimeSeconds);
}

/** Measures the standard process metrics of Prometheus's client libraries. */
export function processSeries(meter: ProcessMeter): readonly PlainSeries[] {
  const virtual = virtualMemory();
  return [
    ["process_cpu_seconds_total", "counter", cpuSeconds()],
    ["process_max_fds", "gauge", openFilesMax()],
    ["process_open_fds", "gauge", meter.descriptorCount() || undefined],
    ["process_resident_memory_bytes", "gauge", meter.memory().rss || undefined],
    ["process_start_time_seconds", "gauge", startSeconds()],
    ["process_virtual_memory_bytes", "gauge", virtual.bytes],
    ["process_virtual_memory_max_bytes", "gauge", virtual.bytesMax],
  ];
}

export function reportBudgets(metrics: Metrics, scheduler: Scheduler): void {
  for (const [value, { totalBytes, heldBytes, waitingCount }] of Object.entries(scheduler.budgets())) {
    const labels = [{ name: "budget", value }];
    metrics.gauge("scheduler.budget_bytes", totalBytes, labels);
    metrics.gauge("scheduler.held_bytes", heldBytes, labels);
    metrics.gauge("scheduler.waiting_requests", waitingCount, labels);
  }
}
