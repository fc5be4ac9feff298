/** View model for the instances of a service. */
import type { Check, Instance } from "../../../client/catalog/rows.ts";
import {
  compareChecks,
  compareStatuses,
  statusTerms,
  verdictOf,
  type HealthStatus,
  type Verdict,
  failingCheckOf,
} from "./health.ts";
import { compareNames } from "../names.ts";
import type { SearchFields } from "../search-words.ts";

/** An instance with its aggregated status. */
export interface InstanceRow extends Verdict {
  readonly id: string;
  readonly node: string;
  /** Address that clients connect to. */
  readonly address: string;
  readonly tags: readonly string[];
  /** Version from its metadata or tags; "" if none. */
  readonly version: string;
  readonly instance: Instance;
}

/** Returns the socket path or `host:port`, omitting port 0. */
function addressOf({ Node, Service }: Instance): string {
  if (Service.SocketPath !== "") return Service.SocketPath;
  const host = Service.Address === "" ? Node.Address : Service.Address;
  if (Service.Port === 0) return host;
  return host.includes(":") ? `[${host}]:${Service.Port}` : `${host}:${Service.Port}`;
}

/** Returns the version from the metadata, or else from a tag such as `v2` or `version=1.4`. */
export function versionOf({ Meta, Tags }: Pick<Instance["Service"], "Meta" | "Tags">): string {
  const named = Object.entries(Meta).find(([name]) => /^(?:service[-_])?version$/iu.test(name));
  const tag = Tags.find((one) => /^(?:version[=:])?v?\d+(?:\.\d+)*(?:[-+][\w.]+)?$/iu.test(one));
  return named?.[1] ?? tag?.replace(/^version[=:]/iu, "") ?? "";
}

export const isSidecar = ({ Service }: Instance): boolean => Service.Kind === "connect-proxy";

/** Returns a sidecar's failing check. Ignores those that repeat the status of the node or the service. */
export function sidecarFailureOf({ Checks }: Instance): Check | undefined {
  return failingCheckOf(Checks.filter(({ ServiceID, Type }) => ServiceID !== "" && Type !== "alias"));
}

/** Returns a failing check of an instance's sidecar, unless another of its sidecars works. */
export type SidecarFailures = (instance: Instance) => Check | undefined;

/** `endpoints` are the mesh endpoints of one service. A sidecar that names no instance serves those on its node. */
export function sidecarFailureLookup(endpoints: readonly Instance[]): SidecarFailures {
  const byNode = Map.groupBy(endpoints.filter(isSidecar), ({ Node }) => Node.Node);
  return ({ Node, Service }) => {
    const failures = (byNode.get(Node.Node) ?? [])
      .filter((proxy) => (proxy.Service.Proxy["DestinationServiceID"] || Service.ID) === Service.ID)
      .map(sidecarFailureOf);
    return failures.includes(undefined) ? undefined : failures[0];
  };
}

export function toInstanceRow(instance: Instance, failureOf?: SidecarFailures): InstanceRow {
  const { Node, Service, Checks } = instance;
  const failure = failureOf?.(instance);
  return {
    ...verdictOf(failure === undefined ? Checks : [...Checks, failure]),
    id: Service.ID,
    node: Node.Node,
    address: addressOf(instance),
    tags: Service.Tags,
    version: versionOf(Service),
    instance,
  };
}

/** Sorts instances by severity, longest failing first. */
export function arrangeInstances(
  instances: readonly Instance[],
  failureOf?: SidecarFailures,
): readonly InstanceRow[] {
  return instances.map((one) => toInstanceRow(one, failureOf)).toSorted(compareInstances);
}

function compareInstances(one: InstanceRow, other: InstanceRow): number {
  const byReason =
    one.reason === undefined || other.reason === undefined ? 0 : compareChecks(one.reason, other.reason);
  return compareStatuses(one.health, other.health) || byReason || compareNames(one.id, other.id);
}

/** Search fields of the instance list. */
export const instanceFields: SearchFields<InstanceRow> = {
  id: ({ id }) => [id],
  node: ({ node }) => [node],
  address: ({ address }) => [address],
  tag: ({ tags }) => tags,
  version: ({ version }) => [version],
  status: ({ health }) => statusTerms(health),
  output: ({ reason }) => (reason === undefined ? [] : [reason.Name, reason.Output]),
  meta: ({ instance }) => Object.entries(instance.Service.Meta).map(([name, value]) => `${name}=${value}`),
};

/** Status summary of a set of instances. */
export interface InstanceCounts {
  readonly total: number;
  /** Worst status of any instance. */
  readonly worst: HealthStatus;
  /** Number of instances with that status. For `critical`, includes unreachable ones. */
  readonly worstCount: number;
  /** Time at which the set entered that status. */
  readonly sinceMs: number | undefined;
}

export function countInstances(rows: readonly Pick<InstanceRow, "health" | "sinceMs">[]): InstanceCounts {
  const worst = rows.map(({ health }) => health).toSorted(compareStatuses)[0] ?? "unknown";
  // Failing and unreachable instances are equally unavailable to clients.
  const isAffected = (health: HealthStatus): boolean =>
    health === worst || (worst === "critical" && health === "unreachable");
  const affected = rows.filter(({ health }) => isAffected(health));
  const times = affected.flatMap(({ sinceMs }) => sinceMs ?? []);
  // A service is unhealthy since its first instance failed, and healthy since its last one recovered.
  const edge = worst === "passing" ? Math.max : Math.min;
  return {
    total: rows.length,
    worst,
    worstCount: affected.length,
    sinceMs: times.length === 0 ? undefined : times.reduce((one, other) => edge(one, other)),
  };
}

/** Attributes to group instances by. An instance has one node, one version and any number of tags. */
export const traits = ["node", "version", "tag"] as const;
export type Trait = (typeof traits)[number];

/** Placeholder for a missing version, because a query string cannot distinguish "" from absent. */
const unnamed = "—";

const traitsOf: Readonly<Record<Trait, (row: InstanceRow) => readonly string[]>> = {
  node: ({ node }) => [node],
  version: ({ version }) => [version === "" ? unnamed : version],
  tag: ({ tags }) => tags,
};

/** Reports if an instance has exactly this node, version or tag. */
export function hasTrait(row: InstanceRow, trait: Trait, value: string): boolean {
  return traitsOf[trait](row).includes(value);
}

/** Instances that share a node, a version or a tag. */
export interface InstanceGroup extends InstanceCounts {
  readonly name: string;
}

/** Groups instances, worst group first, to reveal what the failing ones have in common. */
export function groupInstances(rows: readonly InstanceRow[], by: Trait): readonly InstanceGroup[] {
  const groups = new Map<string, InstanceRow[]>();
  for (const row of rows) {
    for (const name of new Set(traitsOf[by](row))) {
      const group = groups.get(name);
      if (group === undefined) groups.set(name, [row]);
      else group.push(row);
    }
  }
  return [...groups]
    .map(([name, members]) => ({ name, ...countInstances(members) }))
    .toSorted(
      (one, other) =>
        compareStatuses(one.worst, other.worst) ||
        other.worstCount / other.total - one.worstCount / one.total ||
        compareNames(one.name, other.name),
    );
}
