/** `/v1/query`: prepared queries. Messages, statuses and headers match Consul. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { mapSliced } from "../../lib/async/sliced-work.ts";
import { parseGoBool } from "../../lib/go/bool.ts";
import { parseIp, renderIp } from "../../lib/ip.ts";
import { preparedQueryCache } from "../../wire/rpc/cache-types.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { parseDecimal } from "../../lib/go/integers.ts";
import { queryApi } from "../../wire/api/queries.ts";
import { preparedQueryExecute } from "../../wire/rpc/prepared-query-methods.ts";
import { QuerySource } from "../../wire/structs/common.ts";
import {
  PreparedQuery,
  PreparedQueryExecuteRequest,
  PreparedQueryExecuteResponse,
  type PreparedQueryRequest,
} from "../../wire/structs/prepared-query.ts";
import { decodeStrictly, pathSuffix } from "../request-fields.ts";
import { callCached, callServer, sourceOf } from "../catalog/discovery.ts";
import { readParams } from "../read-params.ts";
import { metaHeaders, parseJson, renderJson, valueResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";
import { floorHeader } from "../catalog/floor-header.ts";
import { enclosedListResponse, piecedRowsMin } from "../list-response.ts";
import { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { translateInstance, usesWan } from "../../wire/summaries/addresses.ts";

const nodesMember = '"Nodes":';

async function parseUpdate(request: RoutedRequest): Promise<Partial<PreparedQueryRequest>> {
  const body = await request.body();
  const given = body.length === 0 ? PreparedQuery.zero : decodeStrictly(PreparedQuery, parseJson(body));
  return { Op: "update", Query: { ...given, ID: pathSuffix(request) } };
}

async function execute(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = { ...executeArgs(request, context), Connect: connectOf(request) };
  const { reply, cacheHeaders } = args.UseCache
    ? await callCached(request, context, { type: preparedQueryCache, args })
    : { reply: await executeOnServer(request, context, args), cacheHeaders: {} };

  const nodes = reply.Nodes ?? [];
  // A reply from another datacenter has no consistency level.
  const shown = {
    ...reply,
    Nodes: usesWan(context, reply.Datacenter)
      ? await context.slicer.run(mapSliced(nodes, translateInstance))
      : nodes,
    ConsistencyLevel: reply.ConsistencyLevel || consistencyOf(args),
  };
  const headers = { ...metaHeaders(shown), ...cacheHeaders, ...floorHeader(reply.HealthFloor) };
  if (shown.Nodes.length < piecedRowsMin) {
    return valueResponse(request, [PreparedQueryExecuteResponse, shown], headers);
  }

  // A string cannot contain the member's name, since its quotes would be escaped.
  const [start, after = ""] = renderJson(PreparedQueryExecuteResponse, { ...shown, Nodes: [] }).split(
    `${nodesMember}[]`,
  );
  const enclosure = { before: start + nodesMember, after };
  const list = { rows: shown.Nodes, write: CheckServiceNode.writeJson, cursorOf: () => "", enclosure };
  return enclosedListResponse(request, { ...list, isShuffled: true }, headers);
}

function consistencyOf({ RequireConsistent, AllowStale }: PreparedQueryExecuteRequest): string {
  if (RequireConsistent) return "consistent";
  return AllowStale ? "stale" : "leader";
}

function executeArgs(request: RoutedRequest, context: HttpContext): PreparedQueryExecuteRequest {
  return PreparedQueryExecuteRequest.make({
    ...readParams(request, context),
    QueryIDOrName: pathSuffix(request).replace(/\/(?:execute|explain)$/u, ""),
    Limit: limitOf(request),
    Source: { ...sourceOf(request, context), Ip: clientAddress(request) },
    Agent: QuerySource.make({ Datacenter: context.datacenter, Node: context.nodeName }),
  });
}

/** Returns the client IP for `?near=_ip`, preferring X-Forwarded-For to the remote address; "" if neither is valid. */
function clientAddress(request: RoutedRequest): string {
  const [forwarded = ""] = (request.header("x-forwarded-for") ?? "").split(",");
  const ip = parseIp(forwarded.trim()) ?? parseIp(request.remoteAddress);
  return ip === undefined ? "" : renderIp(ip);
}

function limitOf({ query }: RoutedRequest): number {
  const text = query.get("limit");
  if (text === "") return 0;
  const parsing = `Bad limit: strconv.Atoi: parsing ${quoteGo(text)}`;
  if (!/^[+-]?\d+$/.test(text)) throw new HttpError(500, `${parsing}: invalid syntax`);
  const limit = parseDecimal(text);
  if (BigInt.asIntN(64, limit) !== limit) throw new HttpError(500, `${parsing}: value out of range`);
  const most = BigInt(Number.MAX_SAFE_INTEGER);
  return Number(limit > most ? most : limit < 0n ? 0n : limit);
}

function connectOf({ query }: RoutedRequest): boolean {
  const text = query.get("connect");
  const isConnect = text === "" ? false : parseGoBool(text);
  if (isConnect !== undefined) return isConnect;
  const parsing = `strconv.ParseBool: parsing ${quoteGo(text)}: invalid syntax`;
  throw new HttpError(500, `Error parsing 'connect' value: ${parsing}`);
}

/** A missing query is 404. */
async function executeOnServer(
  request: RoutedRequest,
  context: HttpContext,
  args: PreparedQueryExecuteRequest,
): Promise<PreparedQueryExecuteResponse> {
  try {
    return await callServer(request, context, { method: preparedQueryExecute, args });
  } catch (error) {
    const isMissing = error instanceof HttpError && hasCode(error, codes.queryNotFound);
    throw isMissing ? new HttpError(codes.queryNotFound.status, error.message, error.headers) : error;
  }
}

export const queryRoutes: readonly Route[] = routesOf(queryApi, {
  "/v1/query/{id}": { PUT: { parse: parseUpdate } },
  "/v1/query/{id}/execute": { GET: execute },
  "/v1/query/{id}/explain": { GET: { parse: executeArgs } },
});
