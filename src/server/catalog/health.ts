/** The `Health.*` endpoints. Source: Consul's Health service; protocol reference, RPC section 8. */
import { qualify } from "../../domain/qualified-name.ts";
import { instancesIndex, metaMatcher, type MetaFilters } from "../../state/catalog/reads.ts";
import { checksInState, serviceChecks } from "../../state/catalog/health.ts";
import { tagMatcher } from "../../wire/summaries/tags.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import * as methods from "../../wire/rpc/methods.ts";
import {
  CheckServiceNode,
  HealthCheck,
  type IndexedCheckServiceNodes as Instances,
  type IndexedHealthChecks,
  type ServiceSpecificRequest,
} from "../../wire/structs/catalog.ts";
import {
  blockingRead,
  type ReadMeta,
  type Read,
  type ReadOptions,
  type ReadResult,
  withIndex,
  type SlicedRead,
} from "../blocking.ts";
import { concatLists } from "../namespaces/wildcard.ts";
import { withStableIndex } from "../steady-read.ts";
import { instanceQuery, listName, withoutSelectors } from "./catalog.ts";
import { withCentralConfig, type MergeService } from "../mesh/central-config.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { rowFilter } from "../endpoints/filter.ts";
import { gatewaysOfService } from "../mesh/gateway-services.ts";
import { sortByDistance, sourceOf, type NearSource } from "./near.ts";
import { peerAuthorizer } from "../../acl/authorizer.ts";
import { AclFilter } from "../acl-filter.ts";
import { mayReadCheck, mayReadInstance } from "./visible-rows.ts";
import { applyFloor } from "../../wire/summaries/healthy.ts";
import { floorRuleIndex } from "./health-floor.ts";
import { healthHistoryEndpoint } from "./health-history.ts";
import { collectNodeChecks, nodesIndex, checksIndex } from "../../state/catalog/tables.ts";
import type { Scope } from "../../state/store/scope.ts";
import { permits } from "../../acl/declared-checks.ts";
import { checkRead, instanceRead, serviceRead } from "../../wire/acl/row-checks.ts";
import { serviceHealth, type Joined, type Selection } from "./service-health.ts";
import {
  mapSliced,
  type SlicedWork,
  afterWork,
  completeWork,
  type MaybeSliced,
} from "../../lib/async/sliced-work.ts";
import { SharedWork } from "../../lib/async/shared-work.ts";
import { readKey } from "../../state/store/read-cache.ts";
import { cachedWork } from "../../state/store/cached-work.ts";
import { derivedFilter, type RowFilter } from "../../acl/visible.ts";
import type { FollowedList } from "../checked-lists.ts";
import { sharedWait, type WaitingRead } from "./shared-wait.ts";
import { checkKey, instanceKey } from "../../wire/rpc/patches/row-keys.ts";

const checksOfState = endpoint({
  method: methods.healthChecksInState,
  joinsAllNodes: true,
  merge: concatLists,
  readsPeers: true,
  handle: async (server, request, caller) => {
    const state = request.State;
    return readChecks(server, { request, caller, name: `state ${state}` }, (scope, meta) =>
      cachedWork(scope, ["checks in state", { state, meta }], (recording) =>
        checksInState(recording, { state, meta }),
      ),
    );
  },
});

const checksOfNode = endpoint({
  method: methods.healthNodeChecks,
  merge: concatLists,
  nodeOf: ({ Node }) => Node,
  readsPeers: true,
  handle: async (server, request, caller) => {
    const filter = rowFilter({ server, caller }, request, HealthCheck);
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
      index: scope.maxIndex(checksIndex),
      value: cachedWork(scope, ["node checks", request.Node], (recording) =>
        collectNodeChecks(recording, request.Node),
      ),
    }));
    const aclFilter = new AclFilter(caller, request.PeerName);
    const HealthChecks = await caller.job.run(aclFilter.rows(value, { may: mayReadCheck, filter }));
    return { HealthChecks, ...aclFilter.markFiltered(meta) };
  },
});

const checksOfService = endpoint({
  method: methods.healthServiceChecks,
  readsPeers: true,
  handle: async (server, request, caller) => {
    // Consul rejects a tag filter here instead of ignoring it.
    if (request.TagFilter) throw new RpcError("Tag filtering is not supported");
    const service = request.ServiceName;
    return readChecks(server, { request, caller, name: `service ${service}` }, (scope, meta) =>
      cachedWork(scope, ["service checks", { service, meta }], (recording) =>
        serviceChecks(recording, { service, meta }),
      ),
    );
  },
});

const serviceNodes = endpoint({
  method: methods.healthServiceNodes,
  readsPeers: true,
  handle: (server, request, caller) => {
    if (request.ServiceName === "") throw new RpcError("Must provide service name");
    // Proxies have their own names, so check the requested service explicitly.
    const authorizer = peerAuthorizer(caller.authorizer, request.PeerName);
    if ((request.Connect || request.Ingress) && !permits(authorizer, serviceRead, request.ServiceName)) {
      throw new PermissionDeniedError();
    }
    const query = new InstancesQuery(server, request, caller);
    // The index of gateways and of merged instances depends on the query's earlier runs.
    const isShared = request.MinQueryIndex > 0 && !request.Ingress && !request.MergeCentralConfig;
    return isShared ? sharedWait(query) : readAlone(query);
  },
});

async function readAlone(given: InstancesQuery): Promise<Instances> {
  using query = given;
  const { value, meta } = await blockingRead(query, query.request, instancesRead(query.request));
  return await query.reply(value, meta);
}

class InstancesQuery implements WaitingRead<Found, Instances> {
  readonly server: ServerContext;
  readonly request: ServiceSpecificRequest;
  readonly caller: Caller;
  readonly read = (scope: Scope): ReadResult<Found> => healthOfService(scope, this.request);
  readonly #filter: RowFilter<CheckServiceNode>;
  readonly #list: (FollowedList<CheckServiceNode> & Disposable) | undefined;

  constructor(server: ServerContext, request: ServiceSpecificRequest, caller: Caller) {
    this.server = server;
    this.request = request;
    this.caller = caller;
    this.#filter = withGatewaySelectors(request, rowFilter(this, request, CheckServiceNode));
    this.#list = server.checkedLists.follow(caller, `health ${listName(request)}`, instanceKey);
  }

  get name(): string {
    const { ServiceName, Connect, TagFilter, NodeMetaFilters } = this.request;
    const isPlain = !Connect && !TagFilter && NodeMetaFilters === null;
    return isPlain ? `health ${ServiceName}` : readKey("health", instanceQuery(this.request));
  }

  reply(value: Found, meta: ReadMeta): Instances | Promise<Instances> {
    const { request, caller } = this;
    const aclFilter = new AclFilter(caller, peerOfInstances(request));
    const widest = request.Ingress ? undefined : withoutSelectors(request);
    const unselected = widest && (() => nodesOf(healthOfService(caller.scope, widest).value));
    const selection = {
      may: mayReadInstance,
      checks: instanceRead,
      list: this.#list,
      filter: this.#filter,
      unselected,
    };
    const visible = caller.job.run(aclFilter.rows(nodesOf(value), selection));
    return visible instanceof Promise
      ? visible.then((rows) => this.#replyWith(rows, value, aclFilter.markFiltered(meta)))
      : this.#replyWith(visible, value, aclFilter.markFiltered(meta));
  }

  [Symbol.dispose](): void {
    this.#list?.[Symbol.dispose]();
  }

  #replyWith(visible: Selection["nodes"], value: Found, meta: ReadMeta): Instances | Promise<Instances> {
    const { scope, job } = this.caller;
    // The visible rows have completed the join.
    const { rule } = completeWork(selectionOf(value));
    const floor =
      rule === undefined || visible.length === 0
        ? null
        : job.run(scope.retention.deriveWork(visible, rule, () => applyFloor(visible, rule)));
    const sorted = sortByDistance(this, visible, { source: sourceOf(this.request), nodeOf });
    return sorted instanceof Promise || floor instanceof Promise
      ? Promise.all([sorted, floor]).then(([Nodes, HealthFloor]) => ({ ...meta, Nodes, HealthFloor }))
      : { ...meta, Nodes: sorted, HealthFloor: floor };
  }
}

const nodeOf = (one: CheckServiceNode): string => one.Node?.Node ?? "";

/** The store applies the tags and the node metadata to all other instances. */
function withGatewaySelectors(
  request: ServiceSpecificRequest,
  filter: RowFilter<CheckServiceNode>,
): RowFilter<CheckServiceNode> {
  if (!request.Ingress || (request.NodeMetaFilters === null && !request.TagFilter)) return filter;
  const { tags = [], meta } = instanceQuery(request);
  const matches = metaMatcher(meta);
  const hasTags = tagMatcher(tags);
  return derivedFilter(
    filter,
    (one: CheckServiceNode) =>
      matches(one.Node?.Meta) && one.Service !== null && hasTags(one.Service) && (filter?.(one) ?? true),
  );
}

/** A join that is still pending continues only if the blocking query replies with it. */
type Found = Selection | SharedWork<Joined>;

function selectionOf(found: Found): MaybeSliced<Selection> {
  return found instanceof SharedWork ? found.join() : found;
}

function nodesOf(found: Found): MaybeSliced<Selection["nodes"]> {
  return afterWork(selectionOf(found), ({ nodes }: Selection) => nodes);
}

function instancesRead(request: ServiceSpecificRequest): Read<Found> {
  const gateways = request.Ingress
    ? withStableIndex((scope) => ingressGateways(scope, request), {
        statesOf: ({ nodes }) => nodes,
        // The mesh has one index for all namespaces, but they must not wake each other.
        applies: (scope) => scope.hasNamespaces,
      })
    : undefined;
  if (!request.MergeCentralConfig) return gateways ?? ((scope) => healthOfService(scope, request));
  const joined: SlicedRead<Selection> = (scope) => {
    const { index, value } = healthOfService(scope, request);
    return withIndex(index, selectionOf(value));
  };
  return withCentralConfig(gateways ?? joined, {
    put: mergedNodes,
    statesOf: ({ nodes, rule }) => [rule, ...nodes],
  });
}

function ingressGateways(scope: Scope, { ServiceName }: ServiceSpecificRequest): ReadResult<Selection> {
  const wanted = { kind: "ingress-gateway", service: qualify(scope.namespace, ServiceName) };
  const { index, value: nodes } = gatewaysOfService(scope.cluster, wanted);
  return { index, value: { nodes } };
}

function* mergedNodes({ nodes, rule }: Selection, merge: MergeService): SlicedWork<Selection> {
  const merged = yield* mapSliced(nodes, (one) => ({ ...one, Service: one.Service && merge(one.Service) }));
  return { nodes: merged, rule };
}

/** Ingress gateways are always local, as in Consul. */
function peerOfInstances({ Ingress, PeerName }: ServiceSpecificRequest): string {
  return Ingress ? "" : PeerName;
}

const noNodes: Selection = { nodes: [] };

function healthOfService(scope: Scope, request: ServiceSpecificRequest): ReadResult<Found> {
  const query = instanceQuery(request);
  const isLocal = request.PeerName === "";
  const found = serviceHealth(scope, query);
  // The index ignores node metadata filters; otherwise it would reveal whether hidden instances match.
  const index = instancesIndex(scope, found?.samples ?? [], { ...query, health: true });
  if (found === undefined) return { index, value: noNodes };
  return {
    index: isLocal ? Math.max(index, floorRuleIndex(scope, query.service)) : index,
    value: found.result,
  };
}

interface ChecksRequest extends ReadOptions {
  readonly PeerName: string;
  readonly Source: NearSource;
  readonly Filter: string;
  readonly NodeMetaFilters: MetaFilters;
}

/** Returns the checks visible to the caller, in the requested order. */
async function readChecks(
  server: ServerContext,
  {
    request,
    caller,
    name,
  }: { readonly request: ChecksRequest; readonly caller: Caller; readonly name: string },
  read: (scope: Scope, meta: MetaFilters) => MaybeSliced<HealthCheck[]>,
): Promise<IndexedHealthChecks> {
  using list = server.checkedLists.follow(
    caller,
    `checks ${name} ${JSON.stringify(request.NodeMetaFilters)}`,
    checkKey,
  );
  const filter = rowFilter({ server, caller }, request, HealthCheck);
  const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
    index:
      request.NodeMetaFilters === null
        ? scope.maxIndex(checksIndex)
        : scope.maxIndex(checksIndex, nodesIndex),
    value: read(scope, request.NodeMetaFilters),
  }));

  const aclFilter = new AclFilter(caller, request.PeerName);
  const unselected = request.NodeMetaFilters === null ? undefined : () => read(caller.scope, null);
  const visible = await caller.job.run(
    aclFilter.rows(value, {
      may: mayReadCheck,
      checks: checkRead,
      list,
      filter,
      unselected,
    }),
  );

  const order = { source: sourceOf(request), nodeOf: (check: HealthCheck) => check.Node };
  const HealthChecks = await sortByDistance({ server, caller }, visible, order);
  return { HealthChecks, ...aclFilter.markFiltered(meta) };
}

export const healthEndpoints: readonly AnyEndpoint[] = [
  checksOfState,
  checksOfNode,
  checksOfService,
  serviceNodes,
  healthHistoryEndpoint,
];
