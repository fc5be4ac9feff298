/** View model for the service list: status and reason per service, with sidecars folded into their service. */
import type { Check, ServiceSummary } from "../../../client/catalog/rows.ts";
import { checkOutput } from "./faults.ts";
import { compareStatuses, isFailing, statusTerms, type HealthStatus } from "./health.ts";
import { compareNames } from "../names.ts";
import { summarizeOutput } from "./reason.ts";
import type { SearchFields } from "../search-words.ts";
import { healthOfServices, type ServiceHealth } from "./service-health.ts";

export interface ServiceRow extends ServiceHealth {
  /** One-line failure reason; "" if healthy. */
  readonly gist: string;
}

/**
 * Returns rows with full outages first, then by severity, share of affected instances and name. `checks` are the
 * non-passing checks; without them, rows have no reasons.
 */
export function serviceRows(
  services: readonly ServiceSummary[],
  checks: readonly Check[] | undefined,
): readonly ServiceRow[] {
  // Peer clusters may have services with the same name, and do not share their checks.
  return [...Map.groupBy(services, ({ PeerName }) => PeerName)]
    .flatMap(([peer, rows]) => healthOfServices(rows, peer === "" ? checks : undefined))
    .map((row) => ({ ...row, gist: gistOf(row.reason ?? row.sidecar?.reason) }))
    .toSorted((one, other) => compareSeverity(one, other) || compareNames(one.name, other.name));
}

/** Summarizes a check's output, after the node's name if the check belongs to the node. */
function gistOf(check: Check | undefined): string {
  if (check === undefined) return "";
  const gist = summarizeOutput(checkOutput(check)) || check.Name;
  return check.ServiceID === "" ? `${check.Node}: ${gist}` : gist;
}

/** Sorts full outages first. */
export function compareSeverity(one: ServiceRow, other: ServiceRow): number {
  const healthOf = ({ worst }: ServiceRow): HealthStatus => (isFailing(worst) ? "critical" : worst);
  const shareOf = ({ health, count, total }: ServiceRow): number =>
    health === "passing" || total === 0 ? 0 : count / total;
  return (
    Number(other.isDown) - Number(one.isDown) ||
    compareStatuses(healthOf(one), healthOf(other)) ||
    shareOf(other) - shareOf(one)
  );
}

/** Splits a service's instances by status, worst first, omitting empty groups. */
export function instanceBlocks({
  health,
  count,
  total,
  maintainedCount,
  drainedCount,
  sidecar,
  summary,
}: ServiceHealth): readonly (readonly [HealthStatus, number])[] {
  const inService = total - maintainedCount - drainedCount;
  // The summaries do not show if a failing sidecar belongs to a failing instance.
  const cutOff = sidecar !== undefined && isFailing(sidecar.health) ? Math.min(sidecar.count, inService) : 0;
  const critical = Math.max(isFailing(health) ? count : 0, cutOff);
  const warned = health === "warning" ? count : (summary.InstancesWarning ?? 0);
  const warning = cutOff === 0 ? warned : Math.min(warned, inService - critical);
  const blocks = [
    ["critical", critical],
    ["warning", warning],
    ["maintenance", maintainedCount],
    ["drained", drainedCount],
    [health === "unknown" ? health : "passing", inService - critical - warning],
  ] as const;
  return blocks.filter(([, size]) => size > 0);
}

/** Returns the service's kind, its AI roles, and the kind of its sidecar. */
export function kindsOf({ summary, sidecar }: ServiceRow): readonly string[] {
  return [summary.Kind, ...summary.AIRoles, sidecar === undefined ? "" : "connect-proxy"].filter(
    (kind) => kind !== "",
  );
}

/** Search fields of the service list. */
export const serviceFields: SearchFields<ServiceRow> = {
  name: ({ name }) => [name],
  tag: ({ summary }) => summary.Tags,
  node: ({ summary }) => summary.Nodes,
  port: ({ summary }) => summary.Ports.map(String),
  peer: ({ summary }) => [summary.PeerName],
  kind: kindsOf,
  source: ({ summary }) => summary.ExternalSources,
  status: ({ health, worst }) => [health, worst].flatMap(statusTerms),
  output: ({ gist }) => [gist],
};
