/**
 * Endpoints that return a node with its services. Source: Consul's Catalog service; protocol reference, RPC section 8.
 */
import type { RowFilter } from "../../acl/visible.ts";
import { nodeServices } from "../../state/catalog/reads.ts";
import { emptyRecord } from "../../wire/schema/collections.ts";
import { sortKeys } from "../../wire/schema/json-sliced.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import * as methods from "../../wire/rpc/methods.ts";
import type { NodeServices, OwnerWeights } from "../../wire/structs/catalog.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { AclFilter } from "../acl-filter.ts";
import { blockingRead, type ReadMeta, type Read, withIndex, type SlicedRead } from "../blocking.ts";
import { withCentralConfig, type MergeService } from "../mesh/central-config.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { concatLists } from "../namespaces/wildcard.ts";
import { rowFilter } from "../endpoints/filter.ts";
import { permits } from "../../acl/declared-checks.ts";
import { serviceRead } from "../../wire/acl/row-checks.ts";
import { nodesIndex, servicesIndex } from "../../state/catalog/tables.ts";
import { collectSliced, forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { mayReadNode } from "./visible-rows.ts";
import type { Scope } from "../../state/store/scope.ts";
import { hasOverrides, getOverride, instanceTarget } from "../../state/overrides/table.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";

const servicesOfNode = endpoint({
  method: methods.catalogNodeServices,
  readsPeers: true,
  handle: async (server, request, caller) => {
    const { value, meta } = await readNode(server, request, caller);
    return { NodeServices: value, ...meta };
  },
});

const serviceListOfNode = endpoint({
  method: methods.catalogNodeServiceList,
  nodeOf: ({ Node }) => Node,
  merge: (replies) => {
    const lists = replies.map((reply) => reply.NodeServices);
    const Node = lists.find((list) => list.Node !== null)?.Node ?? null;
    return { ...concatLists(replies), NodeServices: { ...concatLists(lists), Node } };
  },
  readsPeers: true,
  handle: async (server, request, caller) => {
    const { value, meta } = await readNode(server, request, caller);
    const list =
      value === null
        ? { Node: null, Services: null }
        : { Node: value.Node, Services: await caller.job.run(servicesIn(value)) };
    const scope = caller.scope.unwatched("each change of these weights also writes the service");
    const replaced = hasOverrides(scope)
      ? await caller.job.run(replacedWeights(scope, list.Node?.Node ?? "", list.Services ?? []))
      : [];
    return { NodeServices: list, OwnerWeights: replaced.length === 0 ? null : replaced, ...meta };
  },
});

function replacedWeights(
  scope: Scope,
  node: string,
  listed: readonly NodeService[],
): SlicedWork<OwnerWeights[]> {
  return collectSliced(listed, (service) => {
    const Weights = getOverride(scope, instanceTarget(node, service))?.OwnerWeights ?? service.Weights;
    return isSameValue(Weights, service.Weights)
      ? undefined
      : scope.own<OwnerWeights>({ ID: service.ID, Weights });
  });
}

type NodeRequest = Parameters<typeof blockingRead>[1] & {
  readonly PeerName: string;
  readonly Node: string;
  readonly Filter: string;
  readonly MergeCentralConfig: boolean;
};

async function readNode(
  server: ServerContext,
  request: NodeRequest,
  caller: Caller,
): ReturnType<typeof blockingRead<NodeServices | null>> {
  const read = servicesRead(request);
  const filter = rowFilter({ server, caller }, request, NodeService);
  return visibleServices(
    caller,
    { PeerName: request.PeerName, filter },
    await blockingRead({ server, caller }, request, read),
  );
}

interface FoundServices {
  readonly value: NodeServices | null;
  readonly meta: ReadMeta;
}

/** Applies ACL filtering to the node and its services. */
async function visibleServices(
  caller: Caller,
  { PeerName, filter }: { readonly PeerName: string; readonly filter: RowFilter<NodeService> },
  { value, meta }: FoundServices,
): Promise<FoundServices> {
  const aclFilter = new AclFilter(caller, PeerName);
  const node = value?.Node ?? null;
  if (value === null || node === null) return { value, meta };
  if (!aclFilter.keeps(node, mayReadNode)) return { value: null, meta: aclFilter.markFiltered(meta) };
  const services = value.Services ?? {};
  const Services = await caller.job.run(
    aclFilter.map(services, {
      may: (authorizer, id) => permits(authorizer, serviceRead, (services[id] as NodeService).Service),
      filter,
    }),
  );
  return {
    value: Services === services ? value : { Node: node, Services },
    meta: aclFilter.markFiltered(meta),
  };
}

function servicesRead(request: NodeRequest): Read<NodeServices | null> {
  if (request.Node === "") throw new RpcError("Must provide node");
  const read: SlicedRead<NodeServices | null> = (scope) =>
    withIndex(scope.maxIndex(nodesIndex, servicesIndex), nodeServices(scope, request.Node));
  if (!request.MergeCentralConfig) return read;
  return withCentralConfig(read, {
    put: mergedServices,
    statesOf: (found) => [found?.Node, ...Object.values(found?.Services ?? {})],
  });
}

function* mergedServices(found: NodeServices | null, merge: MergeService): SlicedWork<NodeServices | null> {
  const Services = emptyRecord<NodeService>();
  yield* forEachSliced(Object.values(found?.Services ?? {}), (row) => {
    Services[row.ID] = merge(row);
  });
  return found && { ...found, Services };
}

function* servicesIn({ Services: byId }: NodeServices): SlicedWork<NodeService[]> {
  return yield* collectSliced(yield* sortKeys(Object.keys(byId ?? {})), (id) => byId?.[id]);
}

export const nodeServiceEndpoints: readonly AnyEndpoint[] = [servicesOfNode, serviceListOfNode];
