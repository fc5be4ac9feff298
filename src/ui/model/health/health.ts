/** Health statuses: severity order and aggregation. */
import type { Check } from "../../../client/catalog/rows.ts";
import { isDrainCheck } from "../../../domain/overrides/drain-check.ts";

/** Check status as the API spells it. */
export type Health = "critical" | "warning" | "passing";

/**
 * Displayed status: `unreachable` if the node's `serfHealth` check fails, `maintenance` in maintenance mode, `drained`
 * during a drain, `unknown` without checks.
 */
export type HealthStatus = Health | "unreachable" | "maintenance" | "drained" | "unknown";

const ranks: Readonly<Record<HealthStatus, number>> = {
  critical: 0,
  unreachable: 1,
  warning: 2,
  maintenance: 3,
  drained: 4,
  passing: 5,
  unknown: 6,
};

/** Sorts by severity, worst first. */
export function compareStatuses(one: HealthStatus, other: HealthStatus): number {
  return ranks[one] - ranks[other];
}

/** Reports if a status is an unplanned failure. Failing and unreachable instances are equally unavailable. */
export function isFailing(health: HealthStatus): boolean {
  return health === "critical" || health === "unreachable";
}

/** Reports if an instance is out of traffic on purpose. */
export function isPlanned(health: HealthStatus): boolean {
  return health === "maintenance" || health === "drained";
}

/** Returns the terms that `status:` matches in a search. Bookmarked searches may contain the alias `away`. */
export function statusTerms(health: HealthStatus): readonly string[] {
  return health === "unreachable" ? [health, "away"] : [health];
}

/** Counts of checks or instances by status. */
export interface HealthCounts {
  readonly critical: number;
  readonly warning: number;
  readonly passing: number;
}

/** Returns the worst status with a nonzero count. */
export function worstOf({ critical, warning, passing }: HealthCounts): HealthStatus {
  if (critical > 0) return "critical";
  if (warning > 0) return "warning";
  return passing > 0 ? "passing" : "unknown";
}

/** Parses an API status. Unknown values count as critical, since they receive no traffic. */
export function toHealth(status: string): Health {
  return status === "passing" || status === "warning" ? status : "critical";
}

/** Reports if this is the `serfHealth` check, which gossip maintains. */
export function isGossipCheck({ CheckID }: Pick<Check, "CheckID">): boolean {
  return CheckID === "serfHealth";
}

/** Returns a check's displayed status. Gossip, drain and maintenance checks have their own. */
export function healthOfCheck(check: Pick<Check, "CheckID" | "Status" | "Type" | "ServiceID">): HealthStatus {
  const { CheckID } = check;
  const health = toHealth(check.Status);
  if (health === "passing") return health;
  if (isGossipCheck(check)) return "unreachable";
  if (isDrainCheck(check)) return "drained";
  return CheckID === "_node_maintenance" || CheckID.startsWith("_service_maintenance:")
    ? "maintenance"
    : health;
}

/** Sorts checks by severity, then oldest first. */
export function compareChecks(one: Check, other: Check): number {
  const latest = Number.MAX_VALUE;
  return (
    compareStatuses(healthOfCheck(one), healthOfCheck(other)) ||
    (one.LastTransition ?? latest) - (other.LastTransition ?? latest) ||
    (one.Name < other.Name ? -1 : one.Name > other.Name ? 1 : 0)
  );
}

/** Returns the oldest failing check, also if a drain or maintenance determines the status. */
export function failingCheckOf(checks: readonly Check[]): Check | undefined {
  return checks.filter((check) => isFailing(healthOfCheck(check))).toSorted(compareChecks)[0];
}

/** Aggregated status of an instance or node. */
export interface Verdict {
  readonly health: HealthStatus;
  /** The check that determines the status; undefined if all pass. */
  readonly reason: Check | undefined;
  /** Time of the last transition; undefined if the agent does not report it. */
  readonly sinceMs: number | undefined;
}

/**
 * Aggregates the checks of an instance or node. Unreachable, maintenance and drained take precedence, because they
 * explain any other failure.
 */
export function verdictOf(checks: readonly Check[]): Verdict {
  const marked = (health: HealthStatus): Check | undefined =>
    checks.filter((check) => healthOfCheck(check) === health).toSorted(compareChecks)[0];
  for (const health of ["unreachable", "maintenance", "drained", "critical", "warning"] as const) {
    const reason = marked(health);
    if (reason !== undefined) return { health, reason, sinceMs: reason.LastTransition };
  }
  if (checks.length === 0) return { health: "unknown", reason: undefined, sinceMs: undefined };
  const changes = checks.flatMap(({ LastTransition }) => LastTransition ?? []);
  return {
    health: "passing",
    reason: undefined,
    sinceMs: changes.length === 0 ? undefined : Math.max(...changes),
  };
}
