/**
 * `/v1/internal/ui/…`: node and service views for the web UI. Source: Consul's HTTP API.
 *
 * `?summary`, a Proconsul extension, returns rows in the format of the `nodes` and `services` topics of `/v1/stream`.
 */
import {
  mapSliced,
  type SlicedWork,
  asSliced,
  collectSliced,
  filterSliced,
} from "../../lib/async/sliced-work.ts";
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import {
  type QualifiedName,
  joinName,
  localName,
  namespacePart,
  splitQualified,
} from "../../domain/qualified-name.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { uiApi } from "../../wire/api/catalog.ts";
import {
  internalCatalogOverview,
  internalNodeDump,
  internalNodeInfo,
  internalServiceDump,
} from "../../wire/rpc/dump-methods.ts";
import {
  internalExportedToPeer,
  internalGatewayServiceDump,
  internalServiceTopology,
} from "../../wire/rpc/mesh-methods.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import { ServiceSpecificRequest } from "../../wire/structs/catalog.ts";
import { DCSpecificRequest, NodeSpecificRequest } from "../../wire/structs/common.ts";
import { CatalogSummary, NodeInfo, ServiceDumpRequest } from "../../wire/structs/dump.ts";
import { NodeState } from "../../wire/structs/node-state.ts";
import { ServiceTopology } from "../../wire/structs/mesh.ts";
import {
  IntentionDecisionSummary,
  LinkedServiceSummary,
  ServiceState,
  ServiceSummary,
  ServiceTopologyHttpResponse,
  ServiceTopologySummary,
} from "../../wire/structs/service-summary.ts";
import { callServer, requiredPathName, peerOf } from "../catalog/discovery.ts";
import { cursorOf } from "../paging.ts";
import { readParams } from "../read-params.ts";
import { plainResponse, valueResponse } from "../respond.ts";
import { listResponse } from "../list-response.ts";
import { readHeaders } from "../read-headers.ts";
import type { GatewayService } from "../../wire/structs/operator-state.ts";
import { linkedServices } from "../../wire/summaries/gateways.ts";
import { nodeState, summarizeNode } from "../../wire/summaries/nodes.ts";
import { summarizeServices } from "../../wire/summaries/services.ts";
import { shownRow } from "../namespaces/agent-namespace.ts";
import { namesDefault } from "../namespaces/tenancy.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";
import { jsonSliced } from "../../wire/schema/json-sliced.ts";
import { renderOnce } from "../rendering.ts";
import { list } from "../../wire/schema/collections.ts";

/** JSON from which one node takes milliseconds to render. */
const largeNodeBytesMin = 512 * 1024;
/** A service or check, without its free text. */
const rowBytes = 512;

/** Falls back to a stale read if there is no leader. */
async function read<Q extends { readonly AllowStale: boolean }, R>(
  request: RoutedRequest,
  context: HttpContext,
  { method, args }: { readonly method: RpcMethod<Q, R>; readonly args: NoInfer<Q> },
): Promise<R> {
  try {
    return await callServer(request, context, { method, args });
  } catch (error) {
    const isLeaderless = error instanceof HttpError && hasCode(error, codes.noLeader);
    if (!isLeaderless || args.AllowStale) throw error;
    return callServer(request, context, { method, args: { ...args, AllowStale: true } });
  }
}

async function nodes(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = DCSpecificRequest.make({ ...readParams(request, context), ...peerOf(request) });
  const reply = await read(request, context, { method: internalNodeDump, args });
  const shared = joined(context, reply.Dump ?? [], reply.ImportedDump ?? []);
  const isShort = request.query.has("summary");
  const variant = isShort ? "summary" : "whole";
  const large = await renderLarge(context, shared, isShort);
  return listResponse(request, context, {
    shared,
    variant,
    headers: readHeaders(reply),
    rows: () => shared,
    write: (writer, row) => {
      if (isLarge(row)) writer.encoded(large.get(row) as Uint8Array);
      else if (isShort) NodeState.writeJson(writer, nodeState(row));
      else NodeInfo.writeJson(writer, withLists(row));
    },
    cursorOf: ({ Node, PeerName }) => cursorOf(Node, ...peerSortKey(PeerName)),
  });
}

/** Renders the nodes with many or large services or checks ahead, since a list pauses only between its rows. */
async function renderLarge(
  context: HttpContext,
  all: readonly NodeInfo[],
  isShort: boolean,
): Promise<ReadonlyMap<NodeInfo, Uint8Array>> {
  const large = await renderOnce(context, [all, "large nodes"], () =>
    collectSliced(all, (one) => (isLarge(one) ? one : undefined)),
  );
  const rendered = new Map<NodeInfo, Uint8Array>();
  for (const row of large) {
    rendered.set(
      row,
      await renderOnce(context, [all, `node ${isShort} ${row.PeerName}/${row.Node}`], () =>
        nodeJson(row, isShort),
      ),
    );
  }
  return rendered;
}

function isLarge({ Services, Checks }: NodeInfo): boolean {
  let bytes = rowBytes * ((Services?.length ?? 0) + (Checks?.length ?? 0));
  if (bytes >= largeNodeBytesMin) return true;
  for (const { Output, Notes } of Checks ?? []) bytes += Output.length + Notes.length;
  for (const { Tags } of Services ?? []) for (const tag of Tags ?? []) bytes += tag.length;
  return bytes >= largeNodeBytesMin;
}

function* nodeJson(row: NodeInfo, isShort: boolean): SlicedWork<Uint8Array> {
  return isShort
    ? yield* asSliced(jsonSliced(NodeState, yield* summarizeNode(row)))
    : yield* asSliced(jsonSliced(NodeInfo, withLists(row)));
}

/** Sorts imported rows after local ones of the same name. */
const peerSortKey = (peer: string): readonly string[] => (peer === "" ? [] : [peer]);

/** Concatenates local and imported rows. Memoized, so the same inputs return the same array. */
function joined<T>({ renderings }: HttpContext, local: readonly T[], imported: readonly T[]): readonly T[] {
  return imported.length === 0
    ? local
    : renderings.retention.derive(local, imported, () => [...local, ...imported]);
}

async function node(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const Node = requiredPathName(request, "Missing node name");
  const args = NodeSpecificRequest.make({ ...params, ...peerOf(request), Node });
  const reply = await read(request, context, { method: internalNodeInfo, args });
  const [found] = reply.Dump ?? [];
  if (found === undefined) return plainResponse(404, "");
  return valueResponse(request, [NodeInfo, withLists(found)], readHeaders(reply));
}

/** Clients expect empty lists instead of null. */
function withLists(info: NodeInfo): NodeInfo {
  return { ...info, Services: info.Services ?? [], Checks: info.Checks ?? [] };
}

/** Size of the retained summaries, per instance. */
const summaryBytes = 128;
const noLinks: readonly GatewayService[] = [];

async function services(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = ServiceDumpRequest.make({ ...readParams(request, context), ...peerOf(request) });
  const reply = await read(request, context, { method: internalServiceDump, args });
  const isShort = request.query.has("summary");
  const codec = isShort ? ServiceState : ServiceSummary;
  // Stream rows have no gateway data, so summary rows omit it too.
  const instances = joined(context, reply.Nodes ?? [], reply.ImportedNodes ?? []);
  const links = isShort || !reply.Gateways?.length ? noLinks : reply.Gateways;
  const key = `services ${isShort} ${request.namespace} ${args.PeerName} ${args.Token} ${args.Filter}`;
  const shared = await renderOnce(context, [instances, links], () =>
    summarizeServices(instances, links, context.renderings.memoOf(key, instances.length * summaryBytes)),
  );
  return listResponse(request, context, {
    shared,
    variant: `${isShort ? "summary" : "whole"} ${namesDefault(request)}`,
    headers: readHeaders(reply),
    rows: () => shared,
    write: (writer, row) =>
      codec.writeJson(writer, row.Namespace === undefined ? shownRow(request, row) : row),
    cursorOf: ({ Name, PeerName }) => cursorOf(Name, Name, ...peerSortKey(PeerName)),
  });
}

async function exportedServices(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = ServiceDumpRequest.make({ ...readParams(request, context), ...peerOf(request) });
  const reply = await read(request, context, { method: internalExportedToPeer, args });
  const { Datacenter } = args;
  const rows = await context.slicer.run(
    mapSliced(reply.Services ?? [], (named) => ServiceSummary.make({ ...named, Datacenter })),
  );
  return valueResponse(request, [list(ServiceSummary), rows], readHeaders(reply));
}

async function gatewayServices(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const args = ServiceSpecificRequest.make({
    ...params,
    ServiceName: requiredPathName(request, "Missing gateway name"),
  });
  const reply = await read(request, context, { method: internalGatewayServiceDump, args });
  const hostsOf = (service: QualifiedName): readonly string[] =>
    (context.dnsDomains ?? []).map((domain) =>
      [localName(service), "ingress", namespacePart(service) || [], args.Datacenter, domain].flat().join("."),
    );
  const rows = await context.slicer.run(linkedServices(reply.Dump ?? [], hostsOf));
  return valueResponse(request, [list(LinkedServiceSummary), rows], readHeaders(reply));
}

async function overview(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = DCSpecificRequest.make(readParams(request, context));
  const reply = await context.rpc.call(internalCatalogOverview, args, request.signal);
  return valueResponse(request, [CatalogSummary, reply]);
}

const shownKinds: readonly string[] = ["", "ingress-gateway", "api-gateway"];

async function topology(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const ServiceName = requiredPathName(request, "Missing service name");
  if (!request.query.has("kind")) throw new HttpError(400, "Missing service kind");
  const ServiceKind = request.query.get("kind");
  if (!shownKinds.includes(ServiceKind)) {
    throw new HttpError(400, `Unsupported service kind ${quoteGo(ServiceKind)}`);
  }
  const args = ServiceSpecificRequest.make({ ...params, ServiceName, ServiceKind });
  const reply = await read(request, context, { method: internalServiceTopology, args });
  const found = reply.ServiceTopology ?? ServiceTopology.zero;
  const response = {
    Protocol: found.MetricsProtocol,
    TransparentProxy: found.TransparentProxy,
    Upstreams: await context.slicer.run(
      neighboursOf(found.Upstreams, found.UpstreamDecisions, found.UpstreamSources),
    ),
    Downstreams: await context.slicer.run(
      neighboursOf(found.Downstreams, found.DownstreamDecisions, found.DownstreamSources),
    ),
    FilteredByACLs: reply.FilteredByACLs,
  };
  return valueResponse(request, [ServiceTopologyHttpResponse, response], readHeaders(reply));
}

/** Lists services with instances by name, then services that exist only as routing configuration. */
function* neighboursOf(
  instances: ServiceTopology["Upstreams"],
  decisions: ServiceTopology["UpstreamDecisions"],
  sources: ServiceTopology["UpstreamSources"],
): SlicedWork<readonly ServiceTopologySummary[]> {
  const states = yield* filterSliced(yield* summarizeServices(instances ?? [], []), ({ Kind }) =>
    shownKinds.includes(Kind),
  );
  const leading = filterSliced(Object.keys(sources ?? {}), (name) => sources?.[name] === "routing-config");
  const routed = yield* mapSliced(leading, (name) => ServiceState.make(splitQualified(name)));
  return yield* mapSliced([...states, ...routed], (state) =>
    ServiceTopologySummary.make({
      ...state,
      Source: sources?.[joinName(state)] ?? "",
      Intention: decisions?.[joinName(state)] ?? IntentionDecisionSummary.zero,
    }),
  );
}

export const uiRoutes: readonly Route[] = routesOf(uiApi, {
  "/v1/internal/ui/nodes": { GET: nodes },
  "/v1/internal/ui/node/{node}": { GET: node },
  "/v1/internal/ui/services": { GET: services },
  "/v1/internal/ui/exported-services": { GET: exportedServices },
  "/v1/internal/ui/gateway-services-nodes/{gateway}": { GET: gatewayServices },
  "/v1/internal/ui/service-topology/{service}": { GET: topology },
  "/v1/internal/ui/catalog-overview": { GET: overview },
});
