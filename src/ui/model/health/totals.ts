/** Totals of the overview. They come from the rows and filters of the lists, so that both show the same numbers. */
import type { Facts, HealthIssue } from "./health-issues.ts";
import { nodeHealthLookup } from "./node-health.ts";
import { healthOfServices } from "./service-health.ts";
import { instanceBlocks } from "./service-rows.ts";
import { statusFiltersOf, type StatusFilter } from "./status-filter.ts";

/** Number of services, instances or nodes that each status filter selects. */
export interface Tally extends Readonly<Partial<Record<StatusFilter, number>>> {
  readonly total: number;
}

export interface Totals {
  readonly services: Tally;
  readonly instances: Tally;
  readonly nodes: Tally;
}

export function totalsOf({ services, checks, nodes }: Facts): Totals {
  const rows = healthOfServices(services, checks);
  const nodeHealth = nodeHealthLookup(checks);
  return {
    services: tallyOf(
      rows.map(({ worst, isDown }) => [statusFiltersOf({ health: worst, isDown, peer: "" }), 1]),
    ),
    instances: tallyOf(
      rows.flatMap(instanceBlocks).map(([health, size]) => [statusFiltersOf({ health, peer: "" }), size]),
    ),
    nodes: tallyOf(nodes.map((node) => [statusFiltersOf({ health: nodeHealth(node), peer: "" }), 1])),
  };
}

/** Sums groups of items, each with the filters that select it. */
function tallyOf(groups: readonly (readonly [filters: readonly StatusFilter[], size: number])[]): Tally {
  const tally: { total: number } & Partial<Record<StatusFilter, number>> = { total: 0 };
  for (const [filters, size] of groups) {
    tally.total += size;
    for (const filter of filters) tally[filter] = (tally[filter] ?? 0) + size;
  }
  return tally;
}

/** Counts for the overview headline. */
export interface Summary {
  readonly serviceCount: number;
  /** Services without an instance that can serve requests. */
  readonly downCount: number;
  /** Other services with a failing instance, also if only its node or its sidecar fails. */
  readonly degradedCount: number;
  readonly warnedCount: number;
  readonly unreachableServerCount: number;
  readonly unreachableNodeCount: number;
  readonly failingNodeCount: number;
  readonly maintenanceCount: number;
  readonly drainedCount: number;
  /** True if ACLs filtered the results, so "all" and "none" cannot be claimed. */
  readonly isPartial: boolean;
}

export function summaryOf(
  issues: readonly HealthIssue[],
  { services, instances }: Totals,
  isPartial: boolean,
): Summary {
  const count = (fits: (issue: HealthIssue) => boolean): number => issues.filter(fits).length;
  return {
    serviceCount: services.total,
    downCount: services.down ?? 0,
    degradedCount: services.degraded ?? 0,
    warnedCount: count(({ health }) => health === "warning"),
    unreachableServerCount: count(({ health, isServer }) => health === "unreachable" && isServer),
    unreachableNodeCount: count(({ health, isServer }) => health === "unreachable" && !isServer),
    failingNodeCount: count(({ kind, health }) => kind === "node" && health === "critical"),
    maintenanceCount: count(({ health }) => health === "maintenance"),
    drainedCount: instances.drained ?? 0,
    isPartial,
  };
}
