/** The `Health.*` endpoints. Source: Consul's Health service; protocol reference, RPC section 8. */
import { qualify } from "../../domain/qualified-name.ts";
import { instancesIndex, type MetaFilters } from "../../state/catalog/reads.ts";
import { checksInState, serviceChecks } from "../../state/catalog/health.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import * as methods from "../../wire/rpc/methods.ts";
import {
  CheckServiceNode,
  HealthCheck,
  type IndexedHealthChecks,
  type ServiceSpecificRequest,
} from "../../wire/structs/catalog.ts";
import { blockingRead, type Read, type ReadOptions, type ReadResult } from "../blocking.ts";
import { concatLists } from "../namespaces/wildcard.ts";
import { withValue } from "../sliced-read.ts";
import { stableAcrossNamespaces } from "../steady-read.ts";
import { instanceQuery, withoutSelectors } from "./catalog.ts";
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
import { serviceRead } from "../../wire/acl/row-checks.ts";
import { serviceHealth, startOnInstances, type Joined, type Selection } from "./service-health.ts";
import type { Clock } from "../../lib/clock.ts";
import { mapSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { SlicedResult } from "../../lib/async/sliced-result.ts";

const checksOfState = endpoint({
  method: methods.healthChecksInState,
  joinsAllNodes: true,
  merge: concatLists,
  readsPeers: true,
  handle: async (server, request, caller) => {
    const state = request.State;
    return readChecks(server, { request, caller }, (scope, meta) =>
      scope.cached(
        "checks in state",
        { state, meta },
        (scope, args) => new SlicedResult(server.clock, checksInState(scope, args)),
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
      value: scope.cached(
        "node checks",
        request.Node,
        (scope, node) => new SlicedResult(server.clock, collectNodeChecks(scope, node)),
      ),
    }));
    const aclFilter = new AclFilter(caller, request.PeerName);
    const HealthChecks = await aclFilter.slicedRows(server, value.result(), { may: mayReadCheck, filter });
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
    return readChecks(server, { request, caller }, (scope, meta) =>
      scope.cached(
        "service checks",
        { service, meta },
        (scope, args) => new SlicedResult(server.clock, serviceChecks(scope, args)),
      ),
    );
  },
});

const serviceNodes = endpoint({
  method: methods.healthServiceNodes,
  readsPeers: true,
  handle: async (server, request, caller) => {
    const read = instancesRead(server.clock, request, caller);
    const filter = rowFilter({ server, caller }, request, CheckServiceNode);
    const { value, meta } = await blockingRead({ server, caller }, request, read);
    const aclFilter = new AclFilter(caller, peerOfInstances(request));
    const widest = request.Ingress ? undefined : withoutSelectors(request);
    const unselected = widest && (() => nodesOf(healthOfService(server.clock, caller.scope, widest).value));
    const visible = await aclFilter.slicedRows(server, nodesOf(value), {
      may: mayReadInstance,
      filter,
      unselected,
    });
    const order = { source: sourceOf(request), nodeOf: (one: CheckServiceNode) => one.Node?.Node ?? "" };
    const { rule } = value instanceof SlicedResult ? await value.done() : value;
    const floor =
      rule === undefined || visible.length === 0
        ? undefined
        : caller.scope.retention.derive(visible, rule, () =>
            startOnInstances(server.clock, visible.length, applyFloor(visible, rule)),
          );
    return {
      Nodes: await sortByDistance({ server, scope: caller.scope.cluster }, visible, order),
      HealthFloor: floor === undefined ? null : (floor.now?.value ?? (await floor.done())),
      ...aclFilter.markFiltered(meta),
    };
  },
});

/** A join that is still pending continues only if the blocking query replies with it. */
type Found = Selection | SlicedResult<Joined>;

function nodesOf(found: Found): Selection["nodes"] | Promise<Selection["nodes"]> {
  return found instanceof SlicedResult ? found.with(({ nodes }) => nodes) : found.nodes;
}

function instancesRead(clock: Clock, request: ServiceSpecificRequest, { authorizer }: Caller): Read<Found> {
  if (request.ServiceName === "") throw new RpcError("Must provide service name");
  // Proxies have their own names, so check the requested service explicitly.
  const scopedAuthorizer = peerAuthorizer(authorizer, request.PeerName);
  if ((request.Connect || request.Ingress) && !permits(scopedAuthorizer, serviceRead, request.ServiceName))
    throw new PermissionDeniedError();
  const read = request.Ingress
    ? stableAcrossNamespaces((scope) => ingressGateways(scope, request))
    : (scope: Scope): ReadResult<Found> => healthOfService(clock, scope, request);
  if (!request.MergeCentralConfig) return read;
  return withCentralConfig({ clock }, (scope) => withValue<Selection, Joined>(read(scope)), {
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

function healthOfService(clock: Clock, scope: Scope, request: ServiceSpecificRequest): ReadResult<Found> {
  const query = instanceQuery(request);
  const isLocal = request.PeerName === "";
  const found = serviceHealth(clock, scope, query);
  // The index ignores node metadata filters; otherwise it would reveal whether hidden instances match.
  const index = instancesIndex(scope, found?.samples ?? [], { ...query, health: true });
  if (found === undefined) return { index, value: noNodes };
  return {
    index: isLocal ? Math.max(index, floorRuleIndex(scope, query.service)) : index,
    value: found.result.now?.value ?? found.result,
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
  { request, caller }: { readonly request: ChecksRequest; readonly caller: Caller },
  read: (scope: Scope, meta: MetaFilters) => SlicedResult<HealthCheck[]>,
): Promise<IndexedHealthChecks> {
  const filter = rowFilter({ server, caller }, request, HealthCheck);
  const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
    index:
      request.NodeMetaFilters === null
        ? scope.maxIndex(checksIndex)
        : scope.maxIndex(checksIndex, nodesIndex),
    value: read(scope, request.NodeMetaFilters),
  }));
  const aclFilter = new AclFilter(caller, request.PeerName);
  const unselected = request.NodeMetaFilters === null ? undefined : () => read(caller.scope, null).result();
  const visible = await aclFilter.slicedRows(server, value.result(), {
    may: mayReadCheck,
    filter,
    unselected,
  });
  const order = { source: sourceOf(request), nodeOf: (check: HealthCheck) => check.Node };
  const HealthChecks = await sortByDistance({ server, scope: caller.scope.cluster }, visible, order);
  return { HealthChecks, ...aclFilter.markFiltered(meta) };
}

export const healthEndpoints: readonly AnyEndpoint[] = [
  checksOfState,
  checksOfNode,
  checksOfService,
  serviceNodes,
  healthHistoryEndpoint,
];
