/** The `Catalog.*` endpoints. Source: Consul's Catalog service; protocol reference, RPC section 8. */
import { parseNodeSuffixFilter } from "../../wire/dns/node-suffix-filter.ts";
import { joinName, qualify } from "../../domain/qualified-name.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { ServiceNode, toServiceNode } from "../../wire/definitions/service-node.ts";
import { peerAuthorizer } from "../../acl/authorizer.ts";
import {
  joinNodes,
  instancesAtAddress,
  instancesIndex,
  deferInstances,
  collectNodes,
  collectServices,
  type Instance,
  type MetaFilters,
  metaMatcher,
  walkNodesBelow,
} from "../../state/catalog/reads.ts";
import {
  filterSliced,
  mapSliced,
  type SlicedWork,
  forEachSliced,
  afterWork,
  asSliced,
  stepsPerYield,
  type MaybeSliced,
} from "../../lib/async/sliced-work.ts";
import { extinctionIndex, nodesIndex, servicesIndex } from "../../state/catalog/tables.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import * as methods from "../../wire/rpc/methods.ts";
import { catalogGatewayServices } from "../../wire/rpc/operator-methods.ts";
import { Node, type ServiceSpecificRequest } from "../../wire/structs/catalog.ts";
import { AclFilter } from "../acl-filter.ts";
import { blockingRead, type Read, type ReadResult, withIndex, type SlicedRead } from "../blocking.ts";
import { withCentralConfig, type MergeService } from "../mesh/central-config.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { rowFilter } from "../endpoints/filter.ts";
import { sortByDistance, sourceOf } from "./near.ts";
import { servicesOfAnyGateway } from "../mesh/gateway-services.ts";
import { virtualIpOf } from "../../state/mesh/virtual-ips.ts";
import { catalogWriteEndpoints } from "./catalog-writes.ts";
import { failCheckEndpoint } from "./fail-check.ts";
import { nodeServiceEndpoints } from "./node-services.ts";
import type { Scope } from "../../state/store/scope.ts";
import { mayReadNamed, enforce, permits } from "../../acl/declared-checks.ts";
import { nodeRead, serviceRead, serviceNodeRead } from "../../wire/acl/row-checks.ts";
import { lowerName } from "../../domain/lower-name.ts";
import { lookUpService, type ServiceLookup, readService } from "../../state/catalog/service-rows.ts";
import { shareWork, joinWork } from "../../lib/async/shared-work.ts";
import { cachedWork } from "../../state/store/cached-work.ts";
import { withStableIndex } from "../steady-read.ts";
import { filterRows, type MayRead, type RowFilter } from "../../acl/visible.ts";
import { mayReadNode } from "./visible-rows.ts";
import { nodeKey, serviceNodeKey } from "../../wire/rpc/patches/row-keys.ts";

const datacenters = endpoint({
  method: methods.catalogDatacenters,
  handle: async ({ settings, otherDatacenters }) => [
    settings.datacenter,
    ...(otherDatacenters?.byDistance() ?? []),
  ],
});

const nodes = endpoint({
  method: methods.catalogNodes,
  readsPeers: true,
  handle: async (server, request, caller) => {
    const suffix = request.NodeMetaFilters === null ? parseNodeSuffixFilter(request.Filter) : undefined;
    if (suffix !== undefined) {
      const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
        index: scope.maxIndex(nodesIndex),
        value: { rows: walkNodesBelow(scope, suffix) },
      }));
      // Without `ResultsFilteredByACLs`, which would reveal the domain of a hidden node.
      const Nodes = await caller.job.run(firstReadable(value.rows, new AclFilter(caller, request.PeerName)));
      return { Nodes, ...meta };
    }

    const filter = rowFilter({ server, caller }, request, Node);
    const read = (scope: Scope, wanted: MetaFilters): MaybeSliced<Node[]> =>
      cachedWork(scope.partition, ["nodes", wanted], (recording) => collectNodes(recording, wanted));
    using list = server.checkedLists.follow<Node>(
      caller,
      `nodes ${JSON.stringify(request.NodeMetaFilters)}`,
      nodeKey,
    );
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
      index: scope.maxIndex(nodesIndex),
      value: read(scope, request.NodeMetaFilters),
    }));

    const aclFilter = new AclFilter(caller, request.PeerName);
    const visible = await caller.job.run(
      aclFilter.rows(value, {
        may: mayReadNode,
        checks: nodeRead,
        list,
        filter,
        unselected: request.NodeMetaFilters === null ? undefined : () => read(caller.scope, null),
      }),
    );

    const order = { source: sourceOf(request), nodeOf: (node: Node) => node.Node };
    const Nodes = await sortByDistance({ server, caller }, visible, order);
    return { Nodes, ...aclFilter.markFiltered(meta) };
  },
});

function* firstReadable(rows: Iterable<Node>, aclFilter: AclFilter): SlicedWork<readonly Node[]> {
  let count = 0;
  for (const node of rows) {
    if (aclFilter.keeps(node, mayReadNode)) return [node];
    count += 1;
    if (count % stepsPerYield === 0) yield;
  }
  return [];
}

const services = endpoint({
  method: methods.catalogServices,
  readsPeers: true,
  handle: async (server, request, caller) => {
    const wanted = request.NodeMetaFilters;
    const filter = rowFilter({ server, caller }, request, ServiceNode);
    const index = (scope: Scope): number =>
      wanted === null && filter === undefined
        ? scope.maxIndex(servicesIndex)
        : scope.maxIndex(servicesIndex, nodesIndex);
    const aclFilter = new AclFilter(caller, request.PeerName);
    // Gateways such as APISIX read the instances again when this query returns, so it returns with an equal list too.
    const reader = { server, caller, extent: "content and indexes" } as const;

    const isSelecting = Object.keys(wanted ?? {}).length > 0;
    // The token may change while a consistent read verifies the leader.
    const checksNodes = isSelecting && (request.RequireConsistent || !aclFilter.mayReadAll(serviceNodeRead));
    if (filter !== undefined || checksNodes) {
      const { value, meta } = await blockingRead(reader, request, (scope) => ({
        index: index(scope),
        value: deferInstances(scope),
      }));
      const Services = await caller.job.run(tagsByName(value, aclFilter, { wanted, filter }));
      return { Services, ...aclFilter.markFiltered(meta) };
    }

    using list = server.checkedLists.follow<string>(caller, `services ${JSON.stringify(wanted)}`, String);
    const { value, meta } = await blockingRead(reader, request, (scope) =>
      withIndex(
        index(scope),
        cachedWork(scope, ["services", wanted], (recording) => collectServices(recording, wanted)),
      ),
    );

    const Services = await caller.job.run(aclFilter.map(value, { may: mayReadService, list }));
    return { Services, ...aclFilter.markFiltered(meta) };
  },
});

/**
 * Reduces an instance on an unreadable node to its name and tags, which the list of services shows anyway. Checks all
 * instances before it tests their metadata, so that `ResultsFilteredByACLs` does not depend on that.
 */
function visibleInstances(
  aclFilter: AclFilter,
  instances: readonly Instance[],
  matches: ReturnType<typeof metaMatcher>,
): readonly ServiceNode[] {
  const visible: ServiceNode[] = [];
  for (const instance of instances) {
    const { node, row } = instance;
    if (!aclFilter.keeps(row.Service, mayReadService)) continue;
    if (aclFilter.keeps(node, mayReadNode)) {
      if (matches(node.Meta)) visible.push(toServiceNode(instance));
    } else if (matches(null)) {
      visible.push(ServiceNode.make({ ServiceName: row.Service, ServiceTags: row.Tags }));
    }
  }
  return visible;
}

const mayReadService: MayRead<string> = (authorizer, name) => permits(authorizer, serviceRead, name);

function addTags(found: Map<string, Set<string>>, rows: readonly ServiceNode[]): void {
  for (const { ServiceName, ServiceTags } of rows) {
    const tags = getOrCreate(found, ServiceName, () => new Set<string>());
    for (const tag of ServiceTags ?? []) tags.add(tag);
  }
}

function* tagsByName(
  instances: ReturnType<typeof deferInstances>,
  aclFilter: AclFilter,
  { wanted, filter }: { readonly wanted: MetaFilters; readonly filter: RowFilter<ServiceNode> },
): SlicedWork<Readonly<Record<string, readonly string[]>>> {
  aclFilter.pinPermissions();
  const matches = metaMatcher(wanted);
  const found = new Map<string, Set<string>>();
  const rows = yield* instances.rows;
  for (let at = 0; at < rows.length; at += stepsPerYield) {
    if (at > 0) yield;
    const visible = visibleInstances(aclFilter, instances.join(rows.slice(at, at + stepsPerYield)), matches);
    addTags(found, yield* filterRows(visible, filter));
  }
  const services = Object.create(null) as Record<string, readonly string[]>;
  yield* forEachSliced(found, ([name, tags]) => {
    services[name] = [...tags];
  });
  return services;
}

const serviceNodes = endpoint({
  method: methods.catalogServiceNodes,
  readsPeers: true,
  handle: async (server, request, caller) => {
    if (request.ServiceName === "" && request.ServiceAddress === "") {
      throw new RpcError("Must provide service name");
    }

    const filter = rowFilter({ server, caller }, request, ServiceNode);
    const found = (scope: Scope): ReadResult<PendingNodes> =>
      request.ServiceName === "" ? nodesAtAddress(scope, request) : nodesOfService(scope, request);
    const joined: SlicedRead<FoundNodes> = (scope) => {
      const { index, value } = found(scope);
      return withIndex(index, value);
    };
    const read: Read<PendingNodes> = request.MergeCentralConfig
      ? withCentralConfig(joined, { put: mergedNodes, statesOf: ({ instances }) => instances })
      : found;

    using list = server.checkedLists.follow(caller, `catalog ${listName(request)}`, serviceNodeKey);
    const { value, meta } = await blockingRead({ server, caller }, request, read);

    // Proxies have their own names, so check the requested service explicitly.
    const scopedAuthorizer = peerAuthorizer(caller.authorizer, request.PeerName);
    if (request.Connect && !permits(scopedAuthorizer, serviceRead, request.ServiceName)) {
      return { ServiceNodes: [], ...meta };
    }

    const aclFilter = new AclFilter(caller, request.PeerName);
    const unfiltered = withoutSelectors(request);
    const visible = await caller.job.run(
      aclFilter.rows(rowsOf(value), {
        may: (authorizer, row) => permits(authorizer, serviceNodeRead, row),
        checks: serviceNodeRead,
        list,
        filter,
        unselected: unfiltered && (() => rowsOf(nodesOfService(caller.scope, unfiltered).value)),
      }),
    );

    const order = { source: sourceOf(request), nodeOf: (row: ServiceNode) => row.Node };
    const ServiceNodes = await sortByDistance({ server, caller }, visible, order);
    return { ServiceNodes, ...aclFilter.markFiltered(meta) };
  },
});

interface FoundNodes {
  readonly rows: readonly ServiceNode[];
  readonly instances: readonly Instance[];
}

/** Work that is still pending continues only if the blocking query replies with it. */
type PendingNodes = MaybeSliced<FoundNodes>;

function rowsOf(found: PendingNodes): MaybeSliced<FoundNodes["rows"]> {
  return afterWork(found, ({ rows }: FoundNodes) => rows);
}

function* foundNodes(found: MaybeSliced<readonly Instance[]>): SlicedWork<FoundNodes> {
  const instances = yield* asSliced(found);
  return { instances, rows: yield* mapSliced(instances, toServiceNode) };
}

function* mergedNodes({ instances }: FoundNodes, merge: MergeService): SlicedWork<FoundNodes> {
  return yield* foundNodes(yield* mapSliced(instances, ({ node, row }) => ({ node, row: merge(row) })));
}

function nodesOfService(scope: Scope, request: ServiceSpecificRequest): ReadResult<PendingNodes> {
  const query = instanceQuery(request);
  const { samples, result } = scope.cached("service nodes", query, (scope, query) => {
    const lookup = lookUpService(scope, { ...query, health: false });
    return {
      samples: lookup.samples,
      result: shareWork<FoundNodes>(readService(lookup, (rows) => selectNodes(rows, query.meta))),
    };
  });
  // The index ignores node metadata filters; otherwise it would reveal whether hidden instances match.
  const index = instancesIndex(scope, samples, { ...query, health: false });
  return { index, value: joinWork<FoundNodes>(result) };
}

function* selectNodes(lookup: ServiceLookup, meta: MetaFilters): SlicedWork<FoundNodes> {
  const all = yield* joinNodes(lookup);
  const matches = metaMatcher(meta);
  return yield* foundNodes(meta === null ? all : yield* filterSliced(all, ({ node }) => matches(node.Meta)));
}

/** Names the list that a request selects, for `CheckedLists.follow`. */
export function listName(request: ServiceSpecificRequest): string {
  const { ServiceName, Connect, Ingress, MergeCentralConfig, ServiceTags, NodeMetaFilters } = request;
  const isPlain =
    !Connect && !Ingress && !MergeCentralConfig && ServiceTags === null && NodeMetaFilters === null;
  const variant = isPlain
    ? ""
    : JSON.stringify([Connect, Ingress, MergeCentralConfig, ServiceTags, NodeMetaFilters]);
  return `${variant} ${ServiceName}`;
}

/** Returns the request without its tags and node metadata; `undefined` if it has neither. */
export function withoutSelectors(request: ServiceSpecificRequest): ServiceSpecificRequest | undefined {
  if (!request.TagFilter && request.NodeMetaFilters === null) return undefined;
  return { ...request, TagFilter: false, NodeMetaFilters: null };
}

function nodesAtAddress(
  scope: Scope,
  { ServiceAddress: address }: ServiceSpecificRequest,
): ReadResult<PendingNodes> {
  return {
    index: scope.maxIndex(servicesIndex, nodesIndex, extinctionIndex),
    value: foundNodes(instancesAtAddress(scope, address)),
  };
}

/** Builds the instance query of a request. Agents before 1.3 send a single tag in `ServiceTag`. */
export function instanceQuery(request: ServiceSpecificRequest): {
  readonly service: string;
  readonly connect: boolean;
  readonly tags: readonly string[] | undefined;
  readonly meta: MetaFilters;
} {
  const given = request.ServiceTag === "" ? (request.ServiceTags ?? []) : [request.ServiceTag];
  // Without duplicates, each row is compared with at most as many tags as it has.
  const tags = given.length > 1 ? [...new Set(given.map((tag) => tag.toLowerCase()))] : given;
  return {
    // All spellings share one cached result.
    service: lowerName(request.ServiceName),
    connect: request.Connect,
    // Connect queries ignore tags, which would be those of the proxy.
    tags: request.TagFilter && !request.Connect ? tags : undefined,
    meta: request.NodeMetaFilters,
  };
}

const gatewayServices = endpoint({
  method: catalogGatewayServices,
  handle: async (server, request, caller) => {
    const read = withStableIndex(
      (scope) => servicesOfAnyGateway(scope, qualify(scope.namespace, request.ServiceName)),
      { statesOf: (rows) => rows },
    );
    const { value, meta } = await blockingRead({ server, caller }, request, read);
    const aclFilter = new AclFilter(caller);
    const visible = await caller.job.run(
      aclFilter.rows(value, {
        may: (authorizer, { Service }) => mayReadNamed(authorizer, joinName(Service)),
      }),
    );
    return { Services: visible, ...aclFilter.markFiltered(meta) };
  },
});

/** Looks up the name in this datacenter; Consul also ignores the request's datacenter here. */
const virtualIp = endpoint({
  method: methods.catalogVirtualIp,
  handle: async (_, { ServiceName: name, PeerName: peer }, { authorizer, scope }) => {
    enforce(peerAuthorizer(authorizer, peer), serviceRead, name);
    return virtualIpOf(scope, qualify(scope.namespace, name), peer) ?? "";
  },
});

export const catalogEndpoints: readonly AnyEndpoint[] = [
  ...catalogWriteEndpoints,
  failCheckEndpoint,
  nodes,
  services,
  serviceNodes,
  ...nodeServiceEndpoints,
  gatewayServices,
  virtualIp,
  datacenters,
];
