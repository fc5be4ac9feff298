/**
 * Derives the deduplicated list of health issues.
 *
 * A cause suppresses its consequences: an unreachable node is one issue instead of one per service, and the failing
 * checks of an instance in maintenance are expected.
 */
import type { Check, NodeSummary, ServiceSummary } from "../../../client/catalog/rows.ts";
import { earliest, groupFaults, checkOwnerKey, type Fault } from "./faults.ts";
import { compareStatuses, healthOfCheck, verdictOf, type HealthStatus } from "./health.ts";
import { compareNames } from "../names.ts";
import { healthOfServices, serviceOfSidecar } from "./service-health.ts";

/** An unhealthy service or node. */
export interface HealthIssue {
  readonly kind: "service" | "node";
  readonly name: string;
  readonly health: HealthStatus;
  /** Number of affected instances. */
  readonly count: number;
  /** Total instances of the service, or on the node. */
  readonly total: number;
  readonly faults: readonly Fault[];
  readonly sinceMs: number | undefined;
  /** True if it leaves no instance of the service, or on the node, able to serve requests. */
  readonly isOutage: boolean;
  /** Services left without a healthy instance by this node. */
  readonly lost: readonly string[];
  /** Other services with an instance on this node. */
  readonly affected: readonly string[];
  /** True if the node is a server. */
  readonly isServer: boolean;
}

/** Catalog data for the analysis. `checks` holds only the non-passing checks. */
export interface Facts {
  readonly services: readonly ServiceSummary[];
  readonly nodes: readonly NodeSummary[];
  readonly checks: readonly Check[];
}

/** Returns all issues, worst first, then newest first. */
export function healthIssuesOf(facts: Facts): readonly HealthIssue[] {
  const nodes = unhealthyNodes(facts);
  // Every instance on these nodes fails, regardless of its own checks.
  const suppressed = new Set(nodes.filter(({ health }) => health !== "warning").map(({ name }) => name));
  return [...nodes, ...unhealthyServices(facts, suppressed)].toSorted(compareIssues);
}

function compareIssues(one: HealthIssue, other: HealthIssue): number {
  const isLostServer = ({ isServer, health }: HealthIssue): boolean => isServer && health === "unreachable";
  return (
    Number(isLostServer(other)) - Number(isLostServer(one)) ||
    Number(isDown(other)) - Number(isDown(one)) ||
    compareStatuses(one.health, other.health) ||
    (other.sinceMs ?? 0) - (one.sinceMs ?? 0) ||
    compareNames(one.name, other.name)
  );
}

/** Reports if the issue leaves a service without healthy instances. */
export function isDown({ isOutage, lost }: HealthIssue): boolean {
  return lost.length > 0 || isOutage;
}

/** Minimum number of services for grouping them under one shared reason. */
const sharedMin = 3;

/**
 * Groups services that fail for the same reason, which points to a shared dependency. Each group takes the position of
 * its first member.
 */
export function groupIssues(
  issues: readonly HealthIssue[],
): readonly (readonly [HealthIssue, ...HealthIssue[]])[] {
  const groups = Map.groupBy(issues, (issue) => {
    const { kind, name, faults } = issue;
    const [only] = faults;
    const isShared = kind === "service" && faults.length === 1 && only !== undefined;
    return isShared ? `${isDown(issue)} ${only.key}` : `${kind} ${name}`;
  });
  const order = new Map(issues.map((issue, index) => [issue, index]));
  return [...groups.values()]
    .flatMap((members) => (members.length < sharedMin ? members.map((one) => [one]) : [members]))
    .flatMap(([first, ...rest]) => (first === undefined ? [] : [[first, ...rest] as const]))
    .toSorted(([one], [other]) => (order.get(one) ?? 0) - (order.get(other) ?? 0));
}

function unhealthyNodes({ nodes, services, checks }: Facts): readonly HealthIssue[] {
  const byNode = Map.groupBy(
    checks.filter(({ ServiceID }) => ServiceID === ""),
    ({ Node }) => Node,
  );
  const known = new Map(nodes.map((node) => [node.Node, node]));
  const verdicts = [...byNode].map(([name, own]) => ({ name, own, ...verdictOf(own) }));
  const down = new Set(verdicts.filter(({ health }) => health !== "warning").map(({ name }) => name));

  // A cluster-wide outage has thousands of nodes and services, so each service is visited once.
  const hosted = Map.groupBy(
    services
      .filter(({ Kind }) => Kind !== "connect-proxy")
      .flatMap(({ Name, Nodes }) => {
        const isLost = Nodes.every((name) => down.has(name));
        return Nodes.filter((name) => byNode.has(name)).map((node) => ({ node, Name, isLost }));
      }),
    ({ node }) => node,
  );
  const namesOn = (node: string, areLost: boolean): readonly string[] =>
    (hosted.get(node) ?? []).filter(({ isLost }) => isLost === areLost).map(({ Name }) => Name);

  return verdicts.map(({ name, own, health, sinceMs }) => {
    const total = known.get(name)?.InstanceCount ?? 0;
    return {
      kind: "node",
      name,
      health,
      count: total,
      total,
      faults: groupFaults(own.filter((check) => healthOfCheck(check) === health)),
      sinceMs,
      isOutage: health === "critical" && total > 0,
      lost: namesOn(name, true),
      affected: namesOn(name, false),
      isServer: known.get(name)?.IsServer ?? false,
    };
  });
}

function unhealthyServices(
  { services, checks }: Facts,
  suppressed: ReadonlySet<string>,
): readonly HealthIssue[] {
  const own = checks.filter(({ Node, ServiceID }) => ServiceID !== "" && !suppressed.has(Node));
  const known = new Map(services.map((service) => [service.Name, service]));
  const statuses = new Map(healthOfServices(services, checks).map((row) => [row.name, row]));

  return [...Map.groupBy(own, ({ ServiceName }) => ServiceName)].flatMap(([name, all]) => {
    const instances = [...Map.groupBy(all, checkOwnerKey).values()].map((of) => ({ of, ...verdictOf(of) }));
    const health = instances.map((instance) => instance.health).toSorted(compareStatuses)[0] ?? "unknown";
    const affected = instances.filter((instance) => instance.health === health);

    // A drain often answers a failure, which stays its cause.
    const isCause = (check: Check): boolean =>
      healthOfCheck(check) === health || (health === "drained" && healthOfCheck(check) === "critical");

    const service = known.get(name);
    const status = statuses.get(name);
    // Includes instances that fail with their node.
    const count = status?.health === health ? status.count : affected.length;
    if (service !== undefined && followsFrom(service, known, all)) return [];

    return {
      kind: "service",
      name,
      health,
      count,
      total: Math.max(service?.InstanceCount ?? 0, count),
      faults: groupFaults(affected.flatMap(({ of }) => of.filter(isCause))),
      sinceMs: earliest(affected.map(({ sinceMs }) => sinceMs)),
      isOutage: (status ?? (service && statuses.get(serviceOfSidecar(service))))?.isDown ?? false,
      lost: [],
      affected: [],
      isServer: false,
    };
  });
}

/** Reports if this is a sidecar that fails only through its alias check on a failing service. */
function followsFrom(
  proxy: ServiceSummary,
  known: ReadonlyMap<string, ServiceSummary>,
  checks: readonly Check[],
): boolean {
  const service = proxy.Kind === "connect-proxy" ? known.get(serviceOfSidecar(proxy)) : undefined;
  return service !== undefined && service.ChecksCritical > 0 && checks.every(({ Type }) => Type === "alias");
}
