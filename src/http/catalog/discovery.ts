/** Helpers shared by the catalog and health handlers: parameters and error headers. */
import type { CacheableRequest, CacheType } from "../../wire/rpc/cache-types.ts";
import { displayText } from "../../lib/bytes/byte-string.ts";
import { NoLeaderError } from "../../ports/consensus.ts";
import { PermissionDeniedError, RpcError, type RpcMethod } from "../../wire/rpc/method.ts";
import { hasMaxStale } from "../../wire/rpc/max-stale.ts";
import { ServiceSpecificRequest } from "../../wire/structs/catalog.ts";
import { cacheHeaders } from "../cache-headers.ts";
import { readHeaders } from "../read-headers.ts";
import { datacenterOf, readParams } from "../read-params.ts";
import { decodePath, HttpError, type HttpContext, type RoutedRequest } from "../types.ts";
import { near, nodeMeta, peer, tags } from "../../wire/api/parameters.ts";
import type { Parameter } from "../../wire/api/operation.ts";

const noReply = { Index: 0, KnownLeader: false, LastContact: 0 };

/** `?node-meta=key:value`, repeatable. */
export function metaFilters({ query }: RoutedRequest): Readonly<Record<string, string>> | null {
  if (!query.has("node-meta")) return null;
  const wanted = Object.create(null) as Record<string, string>;
  for (const pair of query.all("node-meta")) {
    const at = pair.indexOf(":");
    wanted[at < 0 ? pair : pair.slice(0, at)] = at < 0 ? "" : pair.slice(at + 1);
  }
  return wanted;
}

/** Returns the origin for distance sorting: `?near=` names a node or `_agent`. */
export function sourceOf(
  request: RoutedRequest,
  context: HttpContext,
): { readonly Datacenter: string; readonly Segment: string; readonly Node: string; readonly Ip: string } {
  const origin = request.query.get("near");
  return {
    Datacenter: datacenterOf(request, context),
    Segment: "",
    Node: origin === "_agent" ? context.nodeName : origin,
    Ip: "",
  };
}

/** Builds the request for a service's instances. Throws `HttpError` 400. */
export function serviceArgs(request: RoutedRequest, context: HttpContext): ServiceSpecificRequest {
  return ServiceSpecificRequest.make({
    ...readParams(request, context),
    ...peerOf(request),
    ServiceName: requiredPathName(request, "Missing service name"),
    NodeMetaFilters: metaFilters(request),
    Source: sourceOf(request, context),
    MergeCentralConfig: request.query.has("merge-central-config"),
    ...tagsOf(request),
  });
}

function tagsOf({ query }: RoutedRequest): Partial<ServiceSpecificRequest> {
  return query.has("tag") ? { ServiceTags: query.all("tag"), TagFilter: true } : {};
}

type Selector = (request: RoutedRequest, context: HttpContext) => object;

/** Parsers of the shared list parameters, which fill the same request fields for every operation. */
export const listSelectors: ReadonlyMap<Parameter, Selector> = new Map<Parameter, Selector>([
  [peer.peer, peerOf],
  [tags.tag, tagsOf],
  [near.near, (request, context) => ({ Source: sourceOf(request, context) })],
  [nodeMeta["node-meta"], (request) => ({ NodeMetaFilters: metaFilters(request) })],
]);

/** Parses `?peer=`, which selects data imported from that peer. "" is the local cluster. */
export function peerOf({ query }: RoutedRequest): { readonly PeerName: string } {
  return { PeerName: query.get("peer") };
}

/** The name after a route's prefix. Throws `HttpError` 400 with `missing` if there is none. */
export function requiredPathName(request: RoutedRequest, missing: string): string {
  const name = displayText(decodePath(request.rest));
  if (name === "") throw new HttpError(400, missing);
  return name;
}

/** Sends a read RPC. Errors carry the same headers as in Consul. */
export async function callServer<Q, R>(
  { signal }: RoutedRequest,
  { rpc }: HttpContext,
  { method, args }: { readonly method: RpcMethod<Q, R>; readonly args: NoInfer<Q> },
): Promise<R> {
  try {
    return await rpc.call(method, args, signal);
  } catch (error) {
    throw withHeaders(error);
  }
}

/** A reply with its cache headers. */
export interface MaybeCached<R> {
  readonly reply: R;
  readonly cacheHeaders: Readonly<Record<string, string>>;
}

/** Reads from the agent cache if the request asks for it, and from a server otherwise. */
export async function callCached<Q extends CacheableRequest, R>(
  request: RoutedRequest,
  context: HttpContext,
  {
    type,
    args,
  }: { readonly type: CacheType<Q, R>; readonly args: NoInfer<Q> & { readonly UseCache: boolean } },
): Promise<MaybeCached<R>> {
  const { cache } = context;
  if (cache === undefined || !args.UseCache) {
    return { reply: await callServer(request, context, { method: type.method, args }), cacheHeaders: {} };
  }

  // The cache does not learn that the server of its blocking query has lost the leader.
  if (hasMaxStale(args)) {
    return {
      reply: await callServer(request, context, { method: type.method, args }),
      cacheHeaders: cacheHeaders(false, 0),
    };
  }

  try {
    const { reply, isHit, ageMs } = await cache.get(type, args, request.signal);
    // Requests of all modes share an entry, which names the default one.
    const isStale =
      args.AllowStale && typeof reply === "object" && reply !== null && "ConsistencyLevel" in reply;
    return {
      reply: isStale ? { ...reply, ConsistencyLevel: "stale" } : reply,
      cacheHeaders: cacheHeaders(isHit, ageMs),
    };
  } catch (error) {
    throw withHeaders(error);
  }
}

/** Converts a read error to an `HttpError` with the query headers of an empty result. */
export function withHeaders(error: unknown): unknown {
  if (error instanceof PermissionDeniedError) return new HttpError(403, error.message, readHeaders(noReply));
  if (!(error instanceof RpcError || error instanceof NoLeaderError)) return error;
  return new HttpError(500, error.message, readHeaders(noReply));
}
