/**
 * The tables of nodes, services and checks, and what derives from their rows.
 *
 * A health query joins all three. Instead of depending on each joined row, it depends on one topic per service, which a
 * write to a node or check fires for every service that it affects. The same write raises those services' last indexes,
 * whose names follow Consul's state store.
 */
import { lowerName } from "../../domain/lower-name.ts";
import type { EffectiveService, NodeService } from "../../wire/definitions/service.ts";
import { isLeaseCheck } from "../../wire/external/marks.ts";
import type { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import { hasLegacyRules } from "../cluster/legacy-rules.ts";
import { tenantsOf, trackTenant } from "../namespaces/node-tenants.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { nodeChecksIndex } from "../store/shared-rows.ts";
import { keySeparator, Table, type Change } from "../store/table.ts";
import { topic, type WatchTopic, topicAt } from "../store/watch.ts";
import { recordMaintenance, recordRowChange } from "../activity/record.ts";
import { markCatalogUse } from "../mesh/virtual-ip-uses.ts";
import { countInstance } from "./service-counts.ts";
import { LastIndex } from "../store/last-index.ts";
import { collectSliced, completeWork, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { isDrainCheck } from "../../domain/overrides/drain-check.ts";

export const missingCheckIdText = "index error: object is missing a value for this index";

/** Index of the last time a service lost its last instance. */
export const extinctionIndex = new LastIndex("service_last_extinction", "scope");
/** Index of the last time a service lost its last proxy or native instance. */
export const meshExtinctionIndex = new LastIndex("service_last_mesh_extinction", "scope");
/** Returns a service's own index. */
export const indexOfService = (service: string): LastIndex =>
  new LastIndex(`service.${lowerName(service)}`, "scope");
/** Returns the index at which a service lost a proxy or native instance, and kept others. */
export const meshDepartureIndex = (service: string): LastIndex =>
  new LastIndex(`service_mesh_departure.${lowerName(service)}`, "scope");

/** Topics of joins and summaries. */
export const catalogTopics = {
  /** The nodes' own checks, which the default namespace stores for all. */
  nodeChecks: topicAt("partition", nodeChecksIndex.name),
  /** The list of service names, with their tags and kinds. */
  serviceNames: topic("service-names"),
  /** The list of the services that have a proxy or native instance. */
  meshServices: topic("mesh-services"),
  /** The nodes of a service's instances. */
  nodesOf: (service: string): WatchTopic => topic("service-nodes", foldName(service)),
  /** The checks of a service's instances and of their nodes. */
  healthOf: (service: string): WatchTopic => topic("service-health", foldName(service)),
  /** The checks that carry a service's name. */
  checksOf: (service: string): WatchTopic => topic("service-checks", foldName(service)),
  /** The checks that are or were in a state. */
  checksIn: (status: string): WatchTopic => topic("checks-in-state", foldName(status)),
  /** The services of a kind, with their nodes and checks. Never fires for the ordinary kind "". */
  kind: (kind: string): WatchTopic => topic("service-kind", kind),
} as const;

/** A service instance. `node` is the folded name of its node. */
export interface ServiceRow {
  readonly node: string;
  readonly row: EffectiveService;
}

export const nodes: Table<Node, "byId" | "byAddress" | "byDomain"> = new Table({
  name: "nodes",
  level: "partition",
  key: ({ Node }) => foldName(Node),
  groups: {
    byId: ({ ID }) => (ID === "" ? undefined : foldName(ID)),
    byAddress: ({ Address }) => foldName(Address),
    byDomain: ({ Node }) => (Node.includes(".") ? domainKey(Node.slice(Node.indexOf(".") + 1)) : undefined),
  },
  logged: ({ key, before, after }) => ({ table: "nodes", key, before, after }),
  onChange: (scope, change) => {
    const { key, index } = change;
    recordRowChange(scope, change, ({ Node }) => ({ Kind: "node", Name: Node, Node }));
    for (const tenant of [scope, ...tenantsOf(scope, key)]) {
      tenant.defer(touchNodeServices(tenant, { index, node: key, topicOf: catalogTopics.nodesOf }));
    }
  },
});

export const services: Table<ServiceRow, "byName" | "byTarget" | "byTargetAndName" | "byAddress"> = new Table(
  {
    name: "services",
    level: "scope",
    quota: { Instances: "rows" },
    key: ({ node, row }) => rowKey(node, row.ID),
    hasOwners: true,
    groups: {
      byName: ({ row }) => foldName(row.Service),
      byAddress: ({ row }) => (row.Address === "" ? undefined : foldName(row.Address)),
      byTarget: ({ row }) => {
        const target = connectTarget(row);
        return target === undefined ? undefined : foldName(target);
      },
      // Finds the names of a service's proxies without visiting each instance.
      byTargetAndName: ({ row }) => {
        const target = connectTarget(row);
        return target === undefined ? undefined : foldName(target) + keySeparator + foldName(row.Service);
      },
    },
    logged: ({ key, before, after }) => ({ table: "services", key, before: before?.row, after: after?.row }),
    onChange: (scope, change) => {
      const { key, index, before, after } = change;
      onServiceChange(scope, change);
      trackVirtualIpUse(scope, before?.row, after?.row);
      recordRowChange(scope, { index, before: before?.row, after: after?.row }, ({ Service, ID }) => ({
        Kind: "service",
        Name: Service,
        ServiceID: ID,
        Node: getNode(scope, nodeOfRowKey(key))?.Node ?? nodeOfRowKey(key),
      }));
    },
  },
);

/** Selects the checks whose status is not exactly "passing". No folded name equals it. */
export const anyFailure = "ANY";

/** Most checks pass, so they have no entry to store and to rewrite. */
function failuresOf({ Status }: HealthCheck): readonly string[] | undefined {
  return Status === "passing" ? undefined : [anyFailure, foldName(Status)];
}

type CheckGroup =
  | "byService"
  | "byServiceName"
  | "failing"
  | "ofNodes"
  | "failingOfNodes"
  | "leases"
  | "drains";

/** In `byService`, the checks of a node itself have the service ID "". */
export const checks: Table<HealthCheck, CheckGroup> = new Table({
  name: "checks",
  level: "scope",
  quota: { Checks: "rows" },
  sharedIndex: nodeChecksIndex,
  key: ({ Node, CheckID }) => rowKey(Node, CheckID),
  hasOwners: true,
  groups: {
    byService: ({ Node, ServiceID }) => ownerKey(Node, ServiceID),
    // A check keeps the service name that it had when it was last written.
    byServiceName: ({ ServiceName }) => (ServiceName === "" ? undefined : foldName(ServiceName)),
    failing: failuresOf,
    // Other namespaces read these two.
    ofNodes: ({ ServiceID }) => (ServiceID === "" ? "" : undefined),
    failingOfNodes: (check) => (check.ServiceID === "" ? failuresOf(check) : undefined),
    drains: (check) => (isDrainCheck(check) ? "" : undefined),
    leases: (check) => (isLeaseCheck(check) ? "" : undefined),
  },
  logged: ({ key, before, after }) => ({ table: "checks", key, before, after }),
  onChange: (scope, change) => {
    const { index, before, after } = change;
    recordMaintenance(scope, change);
    if (before !== undefined) touchOwners(scope, index, before);
    if (after !== undefined) touchOwners(scope, index, after);
  },
});

export const nodesIndex = nodes.index;
export const servicesIndex = services.index;
export const checksIndex = checks.index;
export const catalogIndexes: readonly LastIndex[] = [nodesIndex, servicesIndex, checksIndex];

/**
 * Key of a service or a check: `folded node NUL folded ID`, then `NUL ID` if the ID is spelled otherwise. The legacy
 * rules store IDs side by side that differ in case only.
 */
export function rowKey(node: string, id: string): string {
  const key = ownerKey(node, id);
  return foldName(id) === id ? key : key + keySeparator + id;
}

/** Identifies a service or check in any letter case, or with the ID "" its node. */
export function ownerKey(node: string, id: string): string {
  return foldName(node) + keySeparator + foldName(id);
}

/** Reverses the labels, so that the key of a domain is a prefix of its subdomains' keys. */
export function domainKey(domain: string): string {
  return `${foldName(domain).split(".").reverse().join(".")}.`;
}

/** Returns the folded node name of a row key. */
export function nodeOfRowKey(key: string): string {
  return key.slice(0, key.indexOf(keySeparator));
}

/** Finds a service or check by ID, ignoring case. An exact match wins. */
function findRow<Row, Group extends string>(
  scope: Scope,
  table: Table<Row, Group>,
  [node, id]: readonly [string, string],
): Row | undefined {
  const covered = scope.isRecording ? scope.coveredBy(table.ownerTopic(foldName(node))) : scope;
  if (hasLegacyRules(covered)) return table.get(covered, rowKey(node, id));
  const exact = foldName(id) === id ? undefined : table.get(covered, rowKey(node, id));
  if (exact !== undefined) return exact;
  // All spellings are adjacent, and the folded one is first.
  const folded = ownerKey(node, id);
  const [key, row] = table.scan(covered).firstEntryFrom(folded) ?? [""];
  return key === folded || key.startsWith(folded + keySeparator) ? row : undefined;
}

export function getNode(scope: Scope, name: string): Node | undefined {
  return nodes.get(scope, foldName(name));
}

export function getNodeById(scope: Scope, id: string): Node | undefined {
  return nodes.first(scope, ["byId", foldName(id)]);
}

export function getService(scope: Scope, node: string, id: string): EffectiveService | undefined {
  return findRow(scope, services, [node, id])?.row;
}

/** Finds a check of the namespace's services, or else of the node itself. */
export function getCheck(scope: Scope, node: string, checkId: string): HealthCheck | undefined {
  const own = getOwnCheck(scope, node, checkId);
  if (own !== undefined || scope.namespace === "") return own;
  return checksOfService(scope, node, "").find(({ CheckID }) => foldName(CheckID) === foldName(checkId));
}

/** Finds a check that this scope stores. */
export function getOwnCheck(scope: Scope, node: string, checkId: string): HealthCheck | undefined {
  return findRow(scope, checks, [node, checkId]);
}

/** Returns the scope that stores a check. */
export function scopeOfCheck(scope: Scope, { ServiceID }: Pick<HealthCheck, "ServiceID">): Scope {
  return ServiceID === "" ? scope.partition : scope;
}

/**
 * Walks the checks of all nodes and of the namespace's services, in node order, as they are at the call. `failure`
 * narrows them to a folded status other than "passing", or to `anyFailure`.
 */
export function walkChecks(scope: Scope, failure?: string): Iterable<HealthCheck> {
  const own = failure === undefined ? checks.walk(scope) : checks.walkGroup(scope, "failing", failure);
  if (scope.namespace === "") return own;
  const { partition } = scope.coveredBy(catalogTopics.nodeChecks);
  const group = failure === undefined ? "ofNodes" : "failingOfNodes";
  return mergeChecks(checks.walkGroup(partition, group, failure ?? ""), own);
}

/** Inserts the node checks of `shared` before the `own` checks of the same node. */
function* mergeChecks(shared: Iterable<HealthCheck>, own: Iterable<HealthCheck>): Iterable<HealthCheck> {
  const rest = own[Symbol.iterator]();
  let next = rest.next();
  for (const check of shared) {
    const node = foldName(check.Node);
    for (; next.done !== true && foldName(next.value.Node) < node; next = rest.next()) yield next.value;
    yield check;
  }
  for (; next.done !== true; next = rest.next()) yield next.value;
}

export function servicesOfNode(scope: Scope, node: string): EffectiveService[] {
  return services.ownedBy(scope, foldName(node)).map(({ row }) => row);
}

/** Returns all checks of a node, including those of its services. */
export function nodeChecks(scope: Scope, node: string): HealthCheck[] {
  return completeWork(collectNodeChecks(scope, node));
}

/** Like `nodeChecks`, in steps. Writes between them do not affect the result. */
export function collectNodeChecks(scope: Scope, node: string): SlicedWork<HealthCheck[]> {
  const own = collectSliced(checks.walkOwned(scope, foldName(node)), (check) => check);
  if (scope.namespace === "") return own;
  return prependChecks(checksOfService(scope, node, ""), own);
}

function* prependChecks(shared: HealthCheck[], own: SlicedWork<HealthCheck[]>): SlicedWork<HealthCheck[]> {
  return shared.concat(yield* own);
}

/** Returns a service's instances in node order. */
export function instancesOf(scope: Scope, service: string): ServiceRow[] {
  return services.list(scope, "byName", foldName(service));
}

/** Tests if a service has an instance, healthy or not, that `matches`. */
export function hasInstances(
  scope: Scope,
  service: string,
  matches?: (instance: ServiceRow) => boolean,
): boolean {
  return services.first(scope, ["byName", foldName(service)], matches) !== undefined;
}

/** Returns a service's proxies and native instances in node order. */
export function connectRows(scope: Scope, service: string): ServiceRow[] {
  return services.list(scope, "byTarget", foldName(service));
}

/** Tests if a service has a proxy or native instance. */
export function isInMesh(scope: Scope, service: string): boolean {
  return services.first(scope, ["byTarget", foldName(service)]) !== undefined;
}

/** Tests if a service has an instance or a proxy. */
export function isInCatalog(scope: Scope, service: string): boolean {
  return hasInstances(scope, service) || isInMesh(scope, service);
}

/** Returns the service that a proxy or Connect-native instance serves in the mesh. */
export function connectTarget(row: NodeService): string | undefined {
  if (row.Kind === "connect-proxy") return row.Proxy.DestinationServiceName;
  return row.Connect.Native ? row.Service : undefined;
}

/** Tests if a check belongs to the service with this ID, or with "" to its node. */
export function isCheckOf(check: HealthCheck, serviceId: string): boolean {
  return check.ServiceID === serviceId || foldName(check.ServiceID) === foldName(serviceId);
}

/** Returns the checks of one service instance, or the node-level checks for the ID "". */
export function checksOfService(scope: Scope, node: string, serviceId: string): HealthCheck[] {
  // Under the legacy rules, a different spelling may name a separate service.
  return checks
    .list(serviceId === "" ? scope.partition : scope, "byService", ownerKey(node, serviceId))
    .filter(({ ServiceID }) => ServiceID === serviceId || !services.has(scope, rowKey(node, ServiceID)));
}

/** Raises the indexes of an instance's service and kind. */
function touchService(scope: Scope, index: number, { Service, Kind }: NodeService): void {
  scope.raiseIndex(indexOfService(Service), index);
  // Only Consul reads this index. It is never removed, so a tenant could add any number.
  if (scope.namespace === "") {
    scope.raiseIndex(
      new LastIndex(`service_kind.${Kind === "" ? "typical" : lowerName(Kind)}`, "scope"),
      index,
    );
  }
  if (Kind !== "") scope.fire(catalogTopics.kind(Kind));
}

/** Marks the instances whose health a check affects. */
function touchOwners(scope: Scope, index: number, check: HealthCheck): void {
  if (check.ServiceID === "" && scope.namespace === "") {
    scope.fire(catalogTopics.nodeChecks);
    if (scope.hasNamespaces) scope.raiseIndex(nodeChecksIndex, index);
    for (const tenant of tenantsOf(scope, check.Node)) touchOwners(tenant, index, check);
  }
  scope.fire(catalogTopics.checksIn(check.Status));
  // A node-level check can have a service name too, and is listed under it.
  scope.fire(catalogTopics.checksOf(check.ServiceName));
  if (check.ServiceID === "") {
    // One command may write thousands of a node's checks.
    return scope.deferOnce(
      `health at ${index} of ${check.Node}`,
      touchNodeServices(scope, { index, node: check.Node, topicOf: catalogTopics.healthOf }),
    );
  }
  const owner = getService(scope, check.Node, check.ServiceID);
  if (owner !== undefined) touchService(scope, index, owner);
  scope.fire(catalogTopics.healthOf(owner?.Service ?? check.ServiceName));
}

/** Marks the instances of a node at the end of the command. One that comes or goes before then marks itself. */
function* touchNodeServices(
  scope: Scope,
  {
    index,
    node,
    topicOf,
  }: { readonly index: number; readonly node: string; readonly topicOf: (service: string) => WatchTopic },
): SlicedWork<void> {
  for (const { row } of services.walkOwned(scope, foldName(node))) {
    touchService(scope, index, row);
    scope.fire(topicOf(row.Service));
    yield;
  }
}

function onServiceChange(scope: Scope, change: Change<ServiceRow>): void {
  const { index, before, after } = change;
  const isOther = (one: ServiceRow): boolean => one !== after;
  countInstance(scope, before?.row, -1);
  countInstance(scope, after?.row, 1);
  trackTenant(scope, change, ({ node }) => node);
  scope.fireIf(catalogTopics.serviceNames, () => changesServiceNames(scope, change));
  if (before !== undefined && before.row.Kind !== "") scope.fire(catalogTopics.kind(before.row.Kind));
  if (before !== undefined && before.row.Service !== after?.row.Service) {
    touchService(scope, index, before.row);
    // A service without instances has no index of its own. Its queries use the extinction index, which is no lower.
    if (!hasInstances(scope, before.row.Service, isOther)) {
      scope.deleteIndex(indexOfService(before.row.Service));
      scope.setIndex(extinctionIndex, index);
    }
  }
  if (after !== undefined) touchService(scope, index, after.row);

  const [was, is] = [before && connectTarget(before.row), after && connectTarget(after.row)];
  if (was === is) return;
  for (const target of [was, is].filter((name) => name !== undefined)) {
    // The first row determines the spelling under which a service is listed.
    const first = services.first(scope, ["byTarget", foldName(target)], isOther);
    if (first === undefined || connectTarget(first.row) !== target) scope.fire(catalogTopics.meshServices);
  }
  if (was === undefined) return;
  // The indexes of the remaining rows do not cover a Connect lookup that loses a row.
  if (isInMesh(scope, was)) return scope.raiseIndex(meshDepartureIndex(was), index);
  scope.deleteIndex(meshDepartureIndex(was));
  scope.raiseIndex(meshExtinctionIndex, index);
}

/** Most writes keep an instance's service and target, and cost no lookup. */
function trackVirtualIpUse(
  scope: Scope,
  before: NodeService | undefined,
  after: NodeService | undefined,
): void {
  const was = before && connectTarget(before);
  const is = after && connectTarget(after);
  if (was === is && before?.Service === after?.Service) return;
  markCatalogUse(scope, [before?.Service, after?.Service, was, is], isInCatalog);
}

/**
 * Tests if a change affects the set of service names, or a service's tags or kind. A new tag visits the service's
 * instances, which the reader that it wakes does anyway.
 */
function changesServiceNames(scope: Scope, { before, after }: Change<ServiceRow>): boolean {
  /** Tests that other instances have the same spelling and kind, and that together they carry all the tags. */
  const isRedundant = ({ Service, Kind, Tags }: NodeService, tags = Tags ?? []): boolean => {
    const missing = new Set(tags);
    return hasInstances(scope, Service, (other) => {
      if (other === after || other.row.Service !== Service || other.row.Kind !== Kind) return false;
      for (const tag of other.row.Tags ?? []) missing.delete(tag);
      return missing.size === 0;
    });
  };
  if (before === undefined || before.row.Service !== after?.row.Service) {
    return [before, after].some((one) => one !== undefined && !isRedundant(one.row));
  }
  const [was, is] = [new Set(before.row.Tags), new Set(after.row.Tags)];
  const changed = [...was, ...is].filter((tag) => !was.has(tag) || !is.has(tag));
  return before.row.Kind !== after.row.Kind || (changed.length > 0 && !isRedundant(before.row, changed));
}
