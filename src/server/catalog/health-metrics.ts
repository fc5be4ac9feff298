/**
 * Gauges of the health of services, from the leader.
 *
 * Each round skips the namespaces whose catalog has not changed. In the others it compares the last index of each
 * service, and counts only the changed ones again. Writes do no work for it.
 */
import { namespaceText } from "../../domain/namespaces.ts";
import { sidecarSuffix } from "../../domain/well-known-names.ts";
import { forEachSliced, stepsPerYield, unlessEnded, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { firstIndexWhere } from "../../lib/collections/binary-search.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { countsByName } from "../../state/catalog/service-counts.ts";
import {
  instanceStatuses,
  isSidecarName,
  noInstances,
  serviceStatuses,
  serviceStatusOf,
  ServiceTallies,
  type InstanceCounts,
  type ServiceStatus,
} from "../../state/catalog/service-status.ts";
import { checksIndex, indexOfService, servicesIndex } from "../../state/catalog/tables.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import { foldName } from "../../state/store/fold-name.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { RootContext } from "../context.ts";
import { leaderController } from "../leader/controller.ts";
import { LeaderRoutine } from "../leader/leader-routine.ts";
import { GaugeSet, type Gauge } from "../telemetry/gauge-set.ts";

/** Matches the metrics aggregation interval. */
const reportMs = 10_000;
/** Services with series of their own. Leaves room for the other series in the registry. */
export const namedServicesMax = 100;
const nameLengthMax = 256;
/** Time for which a service without instances reports zeros. */
const vanishedMs = 15 * 60_000;

type Deps = Pick<RootContext, "store" | "clock" | "metrics" | "settings">;

interface Service {
  readonly namespace: string;
  readonly name: string;
  readonly counts: InstanceCounts;
  readonly status: ServiceStatus;
  /** Last indexes at the count. Their maximum would not do: an index ends with the last instance of its name. */
  readonly index: number | undefined;
  readonly sidecarIndex: number;
  /** Unix milliseconds at which its latest failure began; 0 if none is known. */
  readonly failedMs: number;
  /** Monotonic time at which a vanished service is forgotten. */
  readonly expiresMs: number;
  /** Number of the last round that found it. */
  round: number;
}

interface NamespaceServices {
  /** Last index of the namespace's services and checks at its last scan. */
  index: number | undefined;
  /** By folded name, as lookups find them. */
  readonly services: Map<string, Service>;
}

interface Summary {
  readonly gauges: readonly Gauge[];
  /** Monotonic time at which the first vanished service is forgotten. */
  readonly expiresMs: number;
}

/** Reports from the start of a leadership, and removes its series at the end. A restore restarts it. */
export function serviceHealthMetrics(deps: Deps, log: Log): LeaderRoutine {
  return new LeaderRoutine(async (leadership) => {
    const gauges = new GaugeSet(deps.metrics);
    const survey = new HealthSurvey(deps);
    function* report(): SlicedWork<void> {
      const measured = yield* survey.measure();
      yield;
      yield* gauges.replaceSliced(measured);
    }

    const rounds = leaderController(deps, {
      intervalMs: reportMs,
      settle: async (_, signal) => {
        await deps.clock.slicer.run(unlessEnded(report(), () => signal.aborted));
      },
      failed: (error) => log.warn("failed to measure the health of services", { error: messageOf(error) }),
    });
    leadership.addEventListener("abort", () => {
      rounds.stop();
      gauges.replace([]);
    });
    rounds.start();
  });
}

/** The services that one leader knows. */
class HealthSurvey {
  readonly #deps: Deps;
  readonly #namespaces = new Map<string, NamespaceServices>();
  #round = 0;
  /** Absent after a scan. */
  #summary: Summary | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  *measure(): SlicedWork<readonly Gauge[]> {
    const { store, clock } = this.#deps;
    this.#round += 1;
    yield* forEachSliced(namespaceScopes(store), ({ namespace }) =>
      getOrCreate(this.#namespaces, namespace, () => ({ index: undefined, services: new Map() })),
    );

    // A deleted namespace reads as empty, so its services vanish like any other.
    for (const [namespace, known] of this.#namespaces) {
      const scope = store.in(namespace);
      const index = scope.maxIndex(servicesIndex, checksIndex);
      if (index !== known.index && known.services.size + countsByName.read(scope).size > 0) {
        this.#summary = undefined;
        yield* this.#scan(scope.frozen([]), known.services);
      }
      known.index = index;
      if (known.services.size === 0) this.#namespaces.delete(namespace);
      yield;
    }

    if (this.#summary === undefined || clock.monotonicMs() >= this.#summary.expiresMs) {
      this.#summary = yield* this.#summarize();
    }
    return this.#summary.gauges;
  }

  *#scan(scope: Scope, known: Map<string, Service>): SlicedWork<void> {
    const { namespace } = scope;
    const round = this.#round;
    const nowMs = this.#deps.clock.wallMs();
    const tallies = new ServiceTallies(scope);
    let steps = 0;
    for (const [name] of countsByName.read(scope).entries()) {
      steps += 1;
      if (steps % stepsPerYield === 0) yield;
      const key = foldName(name);
      const before = known.get(key);
      if (isSidecarName(scope, name)) {
        known.delete(key);
        continue;
      }

      const index = scope.maxIndex(indexOfService(name));
      const sidecarIndex = scope.maxIndex(indexOfService(name + sidecarSuffix));
      if (before?.index === index && before.sidecarIndex === sidecarIndex) {
        before.round = round;
        continue;
      }

      const { counts, failedMs: checkFailedMs } = yield* tallies.of(name);
      const status = serviceStatusOf(counts);
      const hasFailed = status !== before?.status && counts.critical + counts.warning > 0;
      // Only the checks date a failure that began under another leader.
      const beganMs = round === 1 ? checkFailedMs : nowMs;
      const failedMs = hasFailed ? beganMs : (before?.failedMs ?? 0);
      known.set(key, {
        namespace,
        name,
        counts,
        status,
        index,
        sidecarIndex,
        failedMs,
        expiresMs: Infinity,
        round,
      });
    }

    const expiresMs = this.#deps.clock.monotonicMs() + vanishedMs;
    yield* forEachSliced(known, ([key, service]) => {
      if (service.round === round || service.status === "vanished") return;
      const counts = noInstances();
      known.set(key, {
        ...service,
        counts,
        status: "vanished",
        index: undefined,
        failedMs: nowMs,
        expiresMs,
      });
    });
  }

  /** Forgets expired services, adds up the others, and selects the worst. */
  *#summarize(): SlicedWork<Summary> {
    const nowMs = this.#deps.clock.monotonicMs();
    const byStatus = new Map(serviceStatuses.map((status) => [status, 0]));
    const instances = noInstances();
    const worst: Service[] = [];
    let expiresMs = Infinity;
    for (const { services } of this.#namespaces.values()) {
      yield* forEachSliced(services, ([key, service]) => {
        if (nowMs >= service.expiresMs) return void services.delete(key);
        expiresMs = Math.min(expiresMs, service.expiresMs);
        byStatus.set(service.status, (byStatus.get(service.status) ?? 0) + 1);
        for (const status of instanceStatuses) instances[status] += service.counts[status];
        if (service.name.length <= nameLengthMax) insertIfWorse(worst, service);
      });
      yield;
    }

    const datacenter = { name: "datacenter", value: this.#deps.settings.datacenter };
    const gauges = [
      ...Array.from(byStatus, ([status, count]): Gauge => [
        "state.service_health",
        count,
        [datacenter, { name: "status", value: status }],
      ]),
      ...instanceGauges("state.instance_health", instances, [datacenter]),
      ...worst.flatMap(({ name, namespace, counts }) =>
        instanceGauges("service.instances", counts, [
          { name: "service", value: name },
          { name: "namespace", value: namespaceText(namespace) },
        ]),
      ),
    ];
    return { gauges, expiresMs };
  }
}

/** Keeps the worst services in order. Of equal ones, the one that came first stays, so that series are stable. */
function insertIfWorse(worst: Service[], service: Service): void {
  const last = worst[namedServicesMax - 1];
  // Spares most services of a large catalog the search and the insertion.
  if (last !== undefined && compareSeverity(service, last) >= 0) return;
  const at = firstIndexWhere(worst.length, (other) => compareSeverity(service, worst[other] as Service) < 0);
  worst.splice(at, 0, service);
  worst.length = Math.min(worst.length, namedServicesMax);
}

/** Orders by status, then by the share of failing instances, then the newest failure first. */
function compareSeverity(a: Service, b: Service): number {
  return (
    serviceStatuses.indexOf(a.status) - serviceStatuses.indexOf(b.status) ||
    failingShare(b.counts) - failingShare(a.counts) ||
    b.failedMs - a.failedMs
  );
}

function failingShare({ critical, warning, passing }: InstanceCounts): number {
  return critical === 0 ? 0 : critical / (critical + warning + passing);
}

function instanceGauges(name: string, counts: InstanceCounts, labels: Gauge[2]): readonly Gauge[] {
  return instanceStatuses.map((status) => [
    name,
    counts[status],
    [...labels, { name: "status", value: status }],
  ]);
}
