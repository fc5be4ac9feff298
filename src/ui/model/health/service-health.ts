/** Status of each service, for the overview, the service list and the mesh map. */
import type { Check, ServiceSummary } from "../../../client/catalog/rows.ts";
import {
  compareStatuses,
  isFailing,
  isPlanned,
  verdictOf,
  worstOf,
  type HealthStatus,
  type Verdict,
} from "./health.ts";

/** Status of the instances of one service. */
export interface ServiceStatus extends Verdict {
  readonly name: string;
  /** Number of instances with the status `mark`. For `critical`, includes unreachable ones. */
  readonly count: number;
  readonly total: number;
  /** Number of instances in maintenance, which the agent counts as critical. */
  readonly maintainedCount: number;
  readonly drainedCount: number;
  /** True if no instance can serve requests, unless all are in maintenance. */
  readonly isDown: boolean;
}

export interface ServiceHealth extends ServiceStatus {
  /** The worse status of the service and its sidecar. */
  readonly worst: HealthStatus;
  /** Status of the sidecar, without the failures that it shares with the service. */
  readonly sidecar: ServiceStatus | undefined;
  readonly summary: ServiceSummary;
}

/** Returns a sidecar's service name, using the agent's naming convention. Other services keep their name. */
export function serviceOfSidecar({ Name, Kind }: ServiceSummary): string {
  return Kind === "connect-proxy" ? Name.replace(/-sidecar-proxy$/u, "") : Name;
}

/**
 * Returns the services of one cluster, with sidecars folded into their service. `checks` are the non-passing checks.
 * Without them, maintenance counts as a failure.
 */
export function healthOfServices(
  summaries: readonly ServiceSummary[],
  checks: readonly Check[] | undefined,
): readonly ServiceHealth[] {
  const byService = Map.groupBy(checks ?? [], ({ ServiceName }) => ServiceName);
  const byNode = Map.groupBy(byService.get("") ?? [], ({ Node }) => Node);

  const known = new Set(summaries.map(({ Name }) => Name));
  const isFolded = (one: ServiceSummary): boolean =>
    serviceOfSidecar(one) !== one.Name && known.has(serviceOfSidecar(one));
  const proxies = new Map(summaries.filter(isFolded).map((one) => [serviceOfSidecar(one), one]));

  return summaries
    .filter((summary) => !isFolded(summary))
    .map((summary) => {
      const own = byService.get(summary.Name) ?? [];
      const status = statusOf(summary, checks && unhealthyInstances(summary, own, byNode));

      const proxy = proxies.get(summary.Name);
      // An alias check repeats the status of the service.
      const ofProxy = (byService.get(proxy?.Name ?? "\u0000") ?? []).filter(
        ({ Type }) => Type !== "alias" || summary.ChecksCritical === 0 || status.reason === undefined,
      );
      const sidecar = proxy && statusOf(proxy, checks && unhealthyInstances(proxy, ofProxy, new Map()));

      const worst =
        sidecar && compareStatuses(sidecar.health, status.health) < 0 ? sidecar.health : status.health;
      // An instance without a sidecar still serves the callers outside the mesh.
      const isCutOff =
        proxy !== undefined &&
        proxy.InstanceCount >= summary.InstanceCount &&
        isFailing(sidecar?.health ?? "unknown") &&
        status.maintainedCount < status.total &&
        statusOf(proxy, checks && unhealthyInstances(proxy, byService.get(proxy.Name) ?? [], byNode)).isDown;
      return { ...status, isDown: status.isDown || isCutOff, worst, sidecar, summary };
    });
}

/** Returns a verdict for each instance with a non-passing check, and one for each other unhealthy node. Worst first. */
function unhealthyInstances(
  { Nodes }: ServiceSummary,
  own: readonly Check[],
  byNode: ReadonlyMap<string, readonly Check[]>,
): readonly Verdict[] {
  const seen = new Set(own.map(({ Node }) => Node));
  const instances = [...Map.groupBy(own, ({ Node, ServiceID }) => `${Node}\u0000${ServiceID}`).values()];
  return [
    ...instances.map((checks) => [...checks, ...(byNode.get(checks[0]?.Node ?? "") ?? [])]),
    ...Nodes.filter((node) => !seen.has(node) && byNode.has(node)).map((node) => byNode.get(node) ?? []),
  ]
    .map(verdictOf)
    .toSorted(
      (one, other) => compareStatuses(one.health, other.health) || (one.sinceMs ?? 0) - (other.sinceMs ?? 0),
    );
}

/** `unhealthy` is undefined if the checks are unavailable. */
function statusOf(summary: ServiceSummary, unhealthy: readonly Verdict[] | undefined): ServiceStatus {
  const { InstancesCritical: critical = 0, InstancesWarning: warning = 0 } = summary;
  const counted = worstOf({
    critical: summary.ChecksCritical,
    warning: summary.ChecksWarning,
    passing: summary.ChecksPassing,
  });
  // The agent counts a sidecar's checks with its service's, so the counts alone prove no failure.
  const fallback = unhealthy === undefined || counted === "unknown" ? counted : "passing";
  const [first] = unhealthy ?? [];
  const health = first?.health ?? fallback;

  const sizeOf = (fits: (health: HealthStatus) => boolean): number =>
    unhealthy?.filter((one) => fits(one.health)).length ?? 0;
  // A node can have several instances, which only the agent's counts reveal. Consul's agents have no such counts.
  const failingCount = isFailing(health) ? Math.max(1, sizeOf(isFailing), critical - sizeOf(isPlanned)) : 0;
  const drainedCount = sizeOf((one) => one === "drained");
  const maintainedCount = Math.max(
    sizeOf((one) => one === "maintenance"),
    first === undefined ? 0 : critical - failingCount - drainedCount,
  );
  const warnedCount = Math.max(
    1,
    warning,
    sizeOf((one) => one === "warning"),
  );

  const total = Math.max(summary.InstanceCount, unhealthy?.length ?? 0);
  const counts: Partial<Record<HealthStatus, number>> = {
    maintenance: maintainedCount,
    drained: drainedCount,
    warning: warnedCount,
  };

  // Beside a warning, one instance still serves.
  const outCount = health === "warning" ? 0 : failingCount + drainedCount;

  return {
    name: summary.Name,
    health,
    reason: first?.reason,
    sinceMs: first?.sinceMs ?? summary.LastTransition,
    count: failingCount > 0 ? failingCount : (counts[health] ?? total),
    total,
    maintainedCount,
    drainedCount,
    isDown: outCount > 0 && total > 0 && outCount + maintainedCount >= total,
  };
}
