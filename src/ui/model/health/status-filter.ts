/** Status filter of the service and node lists. */
import type { HealthStatus } from "./health.ts";

/** Values of `?status=`, in display order. For services, `critical` selects both `down` and `degraded`. */
export const statusFilters = [
  "down",
  "degraded",
  "critical",
  "warning",
  "passing",
  "maintenance",
  "drained",
  "unknown",
  "imported",
] as const;
export type StatusFilter = (typeof statusFilters)[number];

/** Returns the filters that select a row. Imported rows stand apart, so that the counts describe this cluster. */
export function statusFiltersOf(row: {
  readonly health: HealthStatus;
  readonly peer: string;
  /** Only services have it. */
  readonly isDown?: boolean;
}): readonly StatusFilter[] {
  if (row.peer !== "") return ["imported"];
  const own = row.health === "unreachable" ? "critical" : row.health;
  if (row.isDown === true) return ["down", own];
  return row.isDown === false && own === "critical" ? ["degraded", own] : [own];
}

/** Reports if `down` and `degraded` are shown in place of this filter. */
export function isSplit(filter: StatusFilter, has: (filter: StatusFilter) => boolean): boolean {
  return filter === "critical" && (has("down") || has("degraded"));
}

/** Returns the status whose color and shape a filter has. */
export function badgeOf(filter: Exclude<StatusFilter, "imported">): HealthStatus {
  return filter === "down" ? "critical" : filter === "degraded" ? "warning" : filter;
}
