/** Status filter of the service and node lists. */
import type { HealthStatus } from "./health.ts";

/** Values of `?status=`, in display order. `down` is a subset of `critical`. */
export const statusFilters = [
  "down",
  "critical",
  "warning",
  "passing",
  "maintenance",
  "unknown",
  "imported",
] as const;
export type StatusFilter = (typeof statusFilters)[number];

/** Returns the filters that select a row. Imported rows stand apart, so that the counts describe this cluster. */
export function statusFiltersOf(row: {
  readonly health: HealthStatus;
  readonly peer: string;
  readonly isDown?: boolean;
}): readonly StatusFilter[] {
  if (row.peer !== "") return ["imported"];
  const own = row.health === "unreachable" ? "critical" : row.health;
  return row.isDown === true ? ["down", own] : [own];
}
