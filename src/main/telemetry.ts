/** An agent's metrics registry and its configured sinks. */
import { hostname } from "node:os";
import type { FilterRules } from "../agent/metrics/filter.ts";
import { knownCounters } from "../agent/metrics/known-counters.ts";
import { MetricsRegistry } from "../agent/metrics/registry.ts";
import {
  addressProblem,
  StatsdSink,
  withDogstatsdPort,
  type StatsdFlavour,
  type StatsdDeps,
} from "../agent/metrics/statsd-sink.ts";
import type { Config, TelemetryConfig } from "../config/config.ts";
import { Backoff } from "../lib/async/backoff.ts";
import { ProconsulError } from "../lib/errors.ts";
import { openUnixDatagrams } from "../runtime/net/unix-datagram.ts";
import { Scheduler } from "../lib/scheduling/scheduler.ts";
import { ProcessMeter } from "../runtime/host/system-facts.ts";
import { processSeries, reportBudgets } from "./process-metrics.ts";

/** A metrics sink's address is unusable. */
export class TelemetryError extends ProconsulError {
  readonly code = "telemetry";
}

export interface Telemetry extends Disposable {
  readonly registry: MetricsRegistry;
  /** Applies the new metrics filter, and the threshold of slow requests. */
  reload(config: Config): void;
}

const retryPolicy = { firstMs: 1_000, maxMs: 300_000 };

/** Opens the registry and the sinks. Rejects in the cases where Consul fails to start. */
export async function openTelemetry(
  given: Omit<StatsdDeps, "openUnix">,
  { telemetry }: Config,
): Promise<Telemetry> {
  const deps: StatsdDeps = { ...given, openUnix: openUnixDatagrams };
  const { statsdAddr, statsiteAddr, dogstatsdAddr, prometheusRetentionMs } = telemetry;
  const isSentOn = [statsdAddr, statsiteAddr, dogstatsdAddr, prometheusRetentionMs].some(
    (sink) => sink !== undefined,
  );

  const hostName = hostname();
  // Without a sink, Consul 1.16 omits the hostname and newer versions include it. Readers of both find their name.
  const withHost = isSentOn ? { gaugeHost: hostName } : { aliasHost: hostName };
  const registry = new MetricsRegistry(deps.clock, {
    prefix: telemetry.metricsPrefix,
    filter: filterOf(telemetry),
    processSeries: processSeries.bind(undefined, new ProcessMeter()),
    ...(telemetry.disableHostname ? {} : withHost),
    ...(prometheusRetentionMs === undefined ? {} : { retentionMs: prometheusRetentionMs }),
  });
  for (const { name, labels } of knownCounters) registry.declareCounter(name, labels);
  const { slicer } = deps.clock;
  if (slicer instanceof Scheduler) registry.addCollector(() => reportBudgets(registry, slicer));

  const sinks: Disposable[] = [];
  const open = (address: string | undefined, flavour: StatsdFlavour): void => {
    if (address === undefined) return;
    const sink = new StatsdSink(deps, address, flavour);
    sinks.push(sink, registry.addSink(sink));
  };
  open(statsiteAddr, { kind: "statsite" });
  open(statsdAddr, { kind: "statsd" });

  const dogstatsd: StatsdFlavour = { kind: "dogstatsd", tags: telemetry.dogstatsdTags, hostName };
  if (dogstatsdAddr !== undefined) {
    const address = withDogstatsdPort(dogstatsdAddr);
    const problem = await addressProblem(deps.net, address);
    if (problem === undefined) open(address, dogstatsd);
    else if (telemetry.retryFailedConnection && problem.startsWith("lookup ")) {
      sinks.push(retried({ deps, address, problem }, () => open(address, dogstatsd)));
    } else throw new TelemetryError(`failed to initialize telemetry: ${problem}`);
  }

  const { load } = deps.clock.slicer;
  load.configure(deps.log, telemetry.slowRequestMs);

  return {
    registry,
    reload: (next) => {
      registry.setFilter(filterOf(next.telemetry));
      load.configure(deps.log, next.telemetry.slowRequestMs);
    },
    [Symbol.dispose]: () => {
      for (const sink of sinks) sink[Symbol.dispose]();
    },
  };
}

function filterOf({ allowedPrefixes, blockedPrefixes, filterDefault }: TelemetryConfig): FilterRules {
  return { allowed: allowedPrefixes, blocked: blockedPrefixes, isDefaultAllowed: filterDefault };
}

interface Retried {
  readonly deps: StatsdDeps;
  readonly address: string;
  readonly problem: string;
}

/** Retries an address with exponential backoff until it resolves. */
function retried({ deps, address, problem }: Retried, open: () => void): Disposable {
  const { log, clock, net } = deps;
  let isOver = false;
  let timer: Disposable | undefined;
  const backoff = new Backoff(retryPolicy);
  const wait = (reason: string): void => {
    log.warn("failed configure sinks", { error: reason });
    timer = clock.after(backoff.nextMs(), () => {
      void addressProblem(net, address).then((found) => {
        if (isOver) return;
        if (found === undefined) open();
        else wait(found);
      });
    });
  };
  wait(problem);
  return {
    [Symbol.dispose]: () => {
      isOver = true;
      timer?.[Symbol.dispose]();
    },
  };
}
