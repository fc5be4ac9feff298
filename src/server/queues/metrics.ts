/**
 * Gauges of work queues, from the leader.
 *
 * Each report continues a scan of all queues by a bounded number of steps. The totals are those of the last complete
 * scan. The queues with series of their own are read again for each report, and compete with the ones just scanned.
 */
import { defaultNamespace, foldNamespace, namespaceText } from "../../domain/namespaces.ts";
import { displayText, type ByteString } from "../../lib/bytes/byte-string.ts";
import type { MetricLabel } from "../../lib/metrics.ts";
import { namespaces } from "../../state/namespaces/table.ts";
import { queuePrefixes, queueStatusOf } from "../../state/queues/status.ts";
import type { QueueStatus } from "../../wire/queues/structs.ts";
import type { RootContext } from "../context.ts";
import { GaugeSet, type Gauge } from "../telemetry/gauge-set.ts";

/** Queues and namespaces that one report scans. A queue counts once more for each 256 bytes of its prefix. */
export const scanStepsMax = 1000;
/** Queues with series of their own. Leaves room for the other series in the registry. */
export const namedQueuesMax = 100;
const nameBytesMax = 256;
const liveStates = ["Ready", "Claimed", "Delayed"] as const;

type Totals = Record<(typeof liveStates)[number] | "Dead" | "Queues", number>;

interface Queue extends QueueStatus {
  readonly namespace: string;
}

interface Scan {
  namespace: string;
  after: ByteString | undefined;
  readonly totals: Totals;
}

type Deps = Pick<RootContext, "store" | "consensus" | "clock" | "expiryClock" | "metrics" | "settings">;

export class QueueMetrics {
  readonly #deps: Deps;
  readonly #gauges: GaugeSet;
  #scan = startScan();
  #totals: Totals | undefined;
  #named: readonly Queue[] = [];

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#gauges = new GaugeSet(deps.metrics);
  }

  /** Sets the gauges, and removes those of the last report that no longer apply. */
  report(): void {
    const isLeader = this.#deps.consensus.status().role === "leader";
    if (!isLeader) {
      this.#scan = startScan();
      this.#totals = undefined;
      this.#named = [];
    }
    this.#gauges.replace(isLeader ? this.#measure() : []);
  }

  #measure(): readonly Gauge[] {
    const { clock, expiryClock, settings } = this.#deps;
    const queues = [
      ...this.#named.map(({ namespace, Prefix }) => this.#read(namespace, Prefix)),
      ...this.#advance(),
    ];
    const unique = new Map(queues.map((queue) => [`${queue.namespace}/${queue.Prefix}`, queue]));
    this.#named = [...unique.values()]
      .filter((queue) => depthOf(queue) + queue.Dead > 0 || queue.Settings !== null)
      .filter(({ Prefix }) => Prefix.length <= nameBytesMax)
      .sort((a, b) => b.Dead - a.Dead || depthOf(b) - depthOf(a))
      .slice(0, namedQueuesMax);
    return [
      ...(this.#totals === undefined ? [] : totalGauges(this.#totals, settings.datacenter)),
      ...this.#named.flatMap((queue) => queueGauges(queue, expiryClock.knownMs(clock) ?? clock.wallMs())),
    ];
  }

  #read(namespace: string, prefix: ByteString): Queue {
    return { ...queueStatusOf(this.#deps.store.in(namespace), prefix), namespace };
  }

  /** Continues the scan, and returns the queues that it passes. */
  #advance(): readonly Queue[] {
    const scan = this.#scan;
    const found: Queue[] = [];
    let steps = 0;
    while (steps < scanStepsMax) {
      for (const prefix of queuePrefixes(this.#deps.store.in(scan.namespace), "", scan.after)) {
        const queue = this.#read(scan.namespace, prefix);
        for (const state of [...liveStates, "Dead"] as const) scan.totals[state] += queue[state];
        scan.totals.Queues += 1;
        scan.after = prefix;
        found.push(queue);
        steps += 1 + Math.floor(prefix.length / nameBytesMax);
        if (steps >= scanStepsMax) return found;
      }
      steps += 1;
      const next = this.#namespaceAfter(scan.namespace);
      if (next === undefined) {
        this.#totals = scan.totals;
        this.#scan = startScan();
        break;
      }
      scan.namespace = next;
      scan.after = undefined;
    }
    return found;
  }

  /** The default namespace comes first, and may have no row. */
  #namespaceAfter(namespace: string): string | undefined {
    for (const [, { Name }] of namespaces.scan(this.#deps.store).entriesFrom(`${namespace}\0`)) {
      if (Name !== defaultNamespace) return foldNamespace(Name);
    }
    return undefined;
  }
}

function startScan(): Scan {
  return {
    namespace: "",
    after: undefined,
    totals: { Queues: 0, Ready: 0, Claimed: 0, Delayed: 0, Dead: 0 },
  };
}

const depthOf = ({ Ready, Claimed, Delayed }: QueueStatus): number => Ready + Claimed + Delayed;

function itemGauges(name: string, counts: Totals | Queue, labels: readonly MetricLabel[]): readonly Gauge[] {
  return liveStates.map((state) => [
    name,
    counts[state],
    [...labels, { name: "state", value: state.toLowerCase() }],
  ]);
}

function totalGauges(totals: Totals, datacenter: string): readonly Gauge[] {
  const labels = [{ name: "datacenter", value: datacenter }];
  return [
    ["state.queues", totals.Queues, labels],
    ["state.dead_letters", totals.Dead, labels],
    ...itemGauges("state.queue_items", totals, labels),
  ];
}

function queueGauges(queue: Queue, nowMs: number): readonly Gauge[] {
  const labels = [
    { name: "queue", value: displayText(queue.Prefix) },
    { name: "namespace", value: namespaceText(queue.namespace) },
  ];
  return [
    ["queue.dead_letters", queue.Dead, labels],
    ["queue.oldest_age", queue.OldestAt === 0 ? 0 : Math.max(0, nowMs - queue.OldestAt) / 1_000, labels],
    ...itemGauges("queue.items", queue, labels),
  ];
}
