/** Sums up a site's failing checks by service and by node. */
import { isMaintenanceCheck } from "../../domain/well-known-names.ts";

interface FailingCheck {
  readonly Node: string;
  readonly CheckID: string;
  readonly Status: string;
  readonly ServiceID: string;
  readonly ServiceName: string;
}

/** A service, or a node with checks of its own. */
export interface Affected {
  readonly kind: "service" | "node";
  readonly name: string;
  readonly status: "critical" | "warning" | "maintenance";
  /** Instances with a check of this status; 1 for a node. */
  readonly count: number;
}

export interface FailingChecks {
  /** Counts of checks, without those of instances and nodes in maintenance. */
  readonly critical: number;
  readonly warning: number;
  /** Worst first. Within a status, services precede nodes, and those with more instances come first. */
  readonly affected: readonly Affected[];
}

const statuses = ["critical", "warning", "maintenance"] as const;

export function sumUpChecks(checks: readonly FailingCheck[]): FailingChecks {
  const idOf = (node: string, serviceId: string): string => JSON.stringify([node, serviceId]);
  const inMaintenance = new Set(
    checks.filter(({ CheckID }) => isMaintenanceCheck(CheckID)).map((one) => idOf(one.Node, one.ServiceID)),
  );

  const counts = { critical: 0, warning: 0, maintenance: 0 };
  const groups = new Map<string, Omit<Affected, "count"> & { readonly ids: Set<string> }>();
  for (const { Node, CheckID, Status, ServiceID, ServiceName } of checks) {
    const id = idOf(Node, ServiceID);
    const isPlanned = inMaintenance.has(id) || inMaintenance.has(idOf(Node, ""));
    if (isPlanned && !isMaintenanceCheck(CheckID)) continue;

    const status: Affected["status"] = isPlanned
      ? "maintenance"
      : Status === "critical"
        ? "critical"
        : "warning";
    const [kind, name] = ServiceID === "" ? (["node", Node] as const) : (["service", ServiceName] as const);
    counts[status] += 1;
    groups
      .getOrInsertComputed(`${status} ${kind} ${name}`, () => ({
        kind,
        name,
        status,
        ids: new Set<string>(),
      }))
      .ids.add(id);
  }

  const rankOf = ({ status, kind }: Affected): number =>
    2 * statuses.indexOf(status) + Number(kind === "node");
  const affected = [...groups.values()]
    .map(({ ids, ...group }) => ({ ...group, count: ids.size }))
    .sort((a, b) => rankOf(a) - rankOf(b) || b.count - a.count || (a.name < b.name ? -1 : 1));
  return { critical: counts.critical, warning: counts.warning, affected };
}

const namesMax = 5;

/** Returns a text such as "web (3), db, node n1, and 2 more"; "" if nothing has this status. */
export function nameAffected(affected: readonly Affected[], status: Affected["status"]): string {
  const all = affected.filter((one) => one.status === status);
  const names = all
    .slice(0, namesMax)
    .map(({ kind, name, count }) =>
      kind === "node" ? `node ${name}` : count > 1 ? `${name} (${count})` : name,
    );
  return [...names, ...(all.length > namesMax ? [`and ${all.length - namesMax} more`] : [])].join(", ");
}
