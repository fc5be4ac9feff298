/** Catalog reads. Query indexes match Consul's. */
import type { ReadonlyOrderedMap } from "../../lib/collections/ordered-map.ts";
import { localName, namespacePart } from "../../domain/qualified-name.ts";
import {
  completeWork,
  type SlicedWork,
  collectSliced,
  flatMapSliced,
  forEachSliced,
  stepsPerYield,
  type MaybeSliced,
} from "../../lib/async/sliced-work.ts";
import type { Node, NodeServices } from "../../wire/structs/catalog.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { scopeOfName } from "../mesh/qualified-reads.ts";
import {
  connectTarget,
  domainKey,
  extinctionIndex,
  meshDepartureIndex,
  meshExtinctionIndex,
  indexOfService,
  nodes,
  services,
  hasInstances,
  isInMesh,
  catalogTopics,
  type ServiceRow,
  getNode,
  nodesIndex,
  servicesIndex,
  catalogIndexes,
} from "./tables.ts";
import { gatewaysFor } from "../mesh/gateway-links.ts";
import { foldName } from "../store/fold-name.ts";
import { gatewayLinksIndex } from "../mesh/virtual-ips.ts";
import type { Scope } from "../store/scope.ts";
import type { LastIndex } from "../store/last-index.ts";
import { forEachRow, lookUpService, type InstanceQuery, type ServiceLookup } from "./service-rows.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";
import { freezingRead } from "../store/freezing-read.ts";

/** Node metadata filter: every pair must match. `null` matches everything. */
export type MetaFilters = Readonly<Record<string, string>> | null;

type ServiceTags = Readonly<Record<string, readonly string[]>>;

/** Minimum length for a node id prefix lookup. */
const idPrefixMin = 2;

/** Returns the test for a node's metadata. */
export function metaMatcher(wanted: MetaFilters): (meta: Node["Meta"] | undefined) => boolean {
  const keys = Object.keys(wanted ?? {});
  return (meta) => {
    for (const key of keys) if (meta?.[key] !== wanted?.[key]) return false;
    return true;
  };
}

/** Like `metaMatcher`, by folded node name, for the present nodes. Depends on the nodes only if there is a filter. */
export function nodeMatcher(scope: Scope, wanted: MetaFilters): (node: string) => boolean {
  if (wanted === null) return () => true;
  const [all, matches] = [nodes.scan(scope).clone(), metaMatcher(wanted)];
  return (node) => matches(all.get(node)?.Meta);
}

/** Returns the matching nodes in name order. Writes between the steps do not affect the result. */
export function collectNodes(scope: Scope, wanted: MetaFilters): SlicedWork<Node[]> {
  const matches = metaMatcher(wanted);
  return collectSliced(nodes.walk(scope), (node) =>
    wanted === null || matches(node.Meta) ? node : undefined,
  );
}

/** Walks the nodes whose names end in a dot and `domain`, ignoring case, as they are at the call. */
export function walkNodesBelow(scope: Scope, domain: string): Iterable<Node> {
  return nodes.scanIndex(scope, "byDomain").walk(domainKey(domain));
}

/** Maps every service name to the union of its instances' tags, as they are at the call. */
export function collectServices(scope: Scope, wanted: MetaFilters): SlicedWork<ServiceTags> {
  const source = wanted === null ? scope.coveredBy(catalogTopics.serviceNames) : scope;
  return collectTags(services.walk(source), wanted === null ? undefined : collectNodes(scope, wanted));
}

function* collectTags(
  rows: Iterable<ServiceRow>,
  onNodes: SlicedWork<Node[]> | undefined,
): SlicedWork<ServiceTags> {
  const hosts = onNodes && new Set<string>();
  if (onNodes !== undefined) yield* forEachSliced(yield* onNodes, ({ Node }) => hosts?.add(foldName(Node)));

  const tagsByName = new Map<string, Set<string>>();
  let count = 0;
  for (const { node, row: service } of rows) {
    if ((count += 1) % stepsPerYield === 0) yield;
    if (hosts?.has(node) === false) continue;
    let tags = tagsByName.get(service.Service);
    if (tags === undefined) tagsByName.set(service.Service, (tags = new Set()));
    for (const tag of service.Tags ?? []) tags.add(tag);
  }
  const listed = Object.create(null) as Record<string, readonly string[]>;
  // Sorted, so that readers that merge the spellings of a name do not depend on the order of instances.
  const names = yield* sortSliced([...tagsByName.keys()], (a, b) => (a < b ? -1 : 1));
  yield* forEachSliced(names, (name) => (listed[name] = [...(tagsByName.get(name) ?? [])]));
  return listed;
}

/**
 * Lists the services that have an instance of one of the kinds, as they are at the call. "" is an ordinary service.
 */
export function collectNamesOfKinds(scope: Scope, kinds: readonly string[]): SlicedWork<readonly string[]> {
  const rows = services.walk(scope.coveredBy(catalogTopics.serviceNames));
  return (function* collect() {
    const names = new Set<string>();
    yield* forEachSliced(rows, ({ row }) => kinds.includes(row.Kind) && names.add(row.Service));
    return [...names];
  })();
}

/** Lists the services that have a Connect proxy or a Connect-native instance, as they are at the call. */
export function collectMeshServices(scope: Scope): SlicedWork<readonly string[]> {
  const rows = services.scanIndex(scope.coveredBy(catalogTopics.meshServices), "byTarget").walk("");
  return (function* collect() {
    const names = new Map<string, string>();
    yield* forEachSliced(rows, ({ row }) => {
      const name = connectTarget(row) ?? "";
      if (!names.has(foldName(name))) names.set(foldName(name), name);
    });
    return [...names.values()];
  })();
}

/** A service row with its node. */
export interface Instance {
  readonly node: Node;
  readonly row: NodeService;
}

/** Returns the matching instances in node order. With `health`, it also depends on their checks. */
export function findInstances(scope: Scope, query: InstanceQuery & { readonly health: boolean }): Instance[] {
  return completeWork(joinNodes(lookUpService(scope, query)));
}

/** Joins the rows of a lookup with their nodes. */
export function* joinNodes(lookup: ServiceLookup): SlicedWork<Instance[]> {
  const found: Instance[] = [];
  let lastName: string | undefined;
  let node: Node | undefined;
  yield* forEachRow(lookup, ({ node: name, row }) => {
    if (name !== lastName) node = nodes.get(lookup.view(), (lastName = name));
    if (node !== undefined) found.push({ node, row });
  });
  return found;
}

function withNodes(all: ReadonlyOrderedMap<Node>, rows: Iterable<ServiceRow>): Instance[] {
  const found: Instance[] = [];
  let lastName: string | undefined;
  let node: Node | undefined;
  for (const { node: name, row } of rows) {
    if (name !== lastName) node = all.get((lastName = name));
    if (node !== undefined) found.push({ node, row });
  }
  return found;
}

/** Returns the query index of an instance lookup. A Connect lookup needs a row of each service name in `found`. */
export function instancesIndex(
  scope: Scope,
  found: readonly { readonly row: NodeService }[],
  query: { readonly service: string; readonly connect: boolean; readonly health: boolean },
): number {
  const tables = query.health ? catalogIndexes : [nodesIndex, servicesIndex];
  if (!query.connect && hasInstances(scope.unwatched("the lookup watches its rows"), query.service)) {
    return scope.maxIndex(indexOfService(query.service)) || scope.maxIndex(...tables);
  }
  const covering = query.connect ? connectIndexes(scope, found, query.service) : [extinctionIndex];
  const own = scope.maxIndex(...covering) || scope.maxIndex(...tables);
  if (!query.connect || !scope.hasNamespaces) return own;
  const inOtherNamespaces = gatewaysFor(scope, query.service).filter(
    (name) => namespacePart(name) !== scope.namespace,
  );
  return Math.max(
    own,
    ...inOtherNamespaces.map((name) =>
      scopeOfName(scope, name).maxIndex(indexOfService(localName(name)), extinctionIndex),
    ),
  );
}

/** Returns the indexes that cover both the rows of a Connect lookup and those that it has lost. */
function connectIndexes(
  scope: Scope,
  found: readonly { readonly row: NodeService }[],
  service: string,
): readonly LastIndex[] {
  const indexes = Array.from(new Set(found.map(({ row }) => row.Service)), indexOfService);
  const hasProxy = isInMesh(scope.unwatched("the lookup watches its rows"), service);
  indexes.push(hasProxy ? meshDepartureIndex(service) : meshExtinctionIndex);
  const isBehindGateways = scope.maxIndex(gatewayLinksIndex) > 0;
  if (isBehindGateways || !hasProxy) indexes.push(extinctionIndex);
  // A wildcard gateway applies or not depending on the service's own instances.
  if (isBehindGateways) indexes.push(gatewayLinksIndex, indexOfService(service));
  return indexes;
}

/** Finds instances by service address, falling back to the node address. */
export function instancesAtAddress(scope: Scope, address: string): MaybeSliced<Instance[]> {
  return freezingRead(scope, [nodes.topic, services.topic], (view) => collectAtAddress(view, address));
}

function* collectAtAddress(view: () => Scope, address: string): SlicedWork<Instance[]> {
  const found = new Set<ServiceRow>();
  const add = (row: ServiceRow): unknown => found.add(row);
  const hosts = nodes.walkGroup(view(), "byAddress", foldName(address));
  const hosted = yield* flatMapSliced(hosts, (host) => services.ownedBy(view(), foldName(host.Node)));
  yield* forEachSliced(hosted, add);
  yield* forEachSliced(services.walkGroup(view(), "byAddress", foldName(address)), add);
  const { key } = services.spec;
  const rows = yield* sortSliced([...found], (a, b) => (key(a) < key(b) ? -1 : 1));
  return yield* collectSliced(rows, ({ node: name, row }) => {
    const node = nodes.scan(view()).get(name);
    return node !== undefined && (row.Address || node.Address) === address ? { node, row } : undefined;
  });
}

/** Lists all instances, for a caller that joins the rows in slices. Later writes do not affect the result. */
export function deferInstances(scope: Scope): {
  readonly rows: SlicedWork<readonly ServiceRow[]>;
  join(rows: readonly ServiceRow[]): Instance[];
} {
  const all = nodes.scan(scope).clone();
  return {
    rows: collectSliced(services.walk(scope), (row) => row),
    join: (rows) => withNodes(all, rows),
  };
}

/** Returns a node with its services as they are at the call, looked up by name or by an unambiguous id prefix. */
export function nodeServices(scope: Scope, nameOrId: string): SlicedWork<NodeServices | null> {
  const node = findNode(scope, nameOrId);
  return servicesById(node, node === undefined ? [] : services.walkOwned(scope, foldName(node.Node)));
}

function* servicesById(node: Node | undefined, rows: Iterable<ServiceRow>): SlicedWork<NodeServices | null> {
  if (node === undefined) return null;
  const byId = Object.create(null) as Record<string, NodeService>;
  yield* forEachSliced(rows, ({ row }) => (byId[row.ID] = row));
  return { Node: node, Services: byId };
}

export function findNode(scope: Scope, nameOrId: string): Node | undefined {
  const byName = getNode(scope, nameOrId);
  if (byName !== undefined || nameOrId.length < idPrefixMin) return byName;
  // Any node may get a matching ID.
  const source = /^[\da-f-]+$/iu.test(nameOrId) ? scope : scope.unwatched("no UUID begins with this name");
  const [only, second] = nodes.scanIndex(source, "byId").withPrefix(foldName(nameOrId));
  return only === undefined || second !== undefined ? undefined : getNode(scope, only[1].Node);
}
