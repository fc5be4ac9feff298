/** `/v1/operator/load` and `/v1/agent/load`. */
import { visibleLoad } from "../../acl/load/visible-load.ts";
import type { Agent } from "../../agent/agent.ts";
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { loadApi } from "../../wire/api/load.ts";
import { operatorLoad, type LoadReply } from "../../wire/load/methods.ts";
import { dimensions, mergeReports, type LoadView } from "../../wire/load/ranking.ts";
import { LoadReport } from "../../wire/load/structs.ts";
import { requirePermission } from "../../acl/authorizer.ts";
import { requestAuthorizer } from "../agent/agent-acl.ts";
import { datacenterOf, tokenOf } from "../read-params.ts";
import { jsonResponse, renderJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

const defaultTop = "100";

export function createLoadRoutes(agent: Agent): readonly Route[] {
  const local = async (request: RoutedRequest, { slicer }: HttpContext): Promise<HttpResponse> => {
    const { access, settings } = agent;
    const authorizer = await requestAuthorizer(agent, request);
    requirePermission(authorizer, "agent:read", settings.nodeName);
    const view = viewOf(request);
    const members = agent.members().map(({ Name, Addr }) => ({ name: Name, address: Addr }));
    const report = visibleLoad(slicer.load, {
      table: "clients",
      by: view.by,
      access,
      authorizer,
      settings,
      members,
    });
    return jsonResponse(request, renderJson(LoadReport, mergeReports([report], view)));
  };
  return routesOf(loadApi, { "/v1/operator/load": { GET: ofServers }, "/v1/agent/load": { GET: local } });
}

async function ofServers(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const view = viewOf(request);
  const datacenter = datacenterOf(request, context);
  const { Reports } = await fetchLoad(request, context, { by: view.by, datacenter }).catch(
    (error: unknown) => {
      if (!hasCode(error, codes.unknownMethod)) throw error;
      return { Reports: [] };
    },
  );
  if ((Reports ?? []).length === 0) {
    throw new HttpError(501, "The servers do not report their load: they run Consul");
  }
  return jsonResponse(request, renderJson(LoadReport, mergeReports(Reports ?? [], view)));
}

export function fetchLoad(
  request: RoutedRequest,
  context: HttpContext,
  { by, datacenter }: { readonly by: readonly string[]; readonly datacenter: string },
): Promise<LoadReply> {
  const args = { Datacenter: datacenter, Token: tokenOf(request), By: by, IsRelayed: false };
  const gather = datacenter === context.datacenter ? context.gatherLoad : undefined;
  return gather?.(args) ?? context.rpc.call(operatorLoad, args, request.signal);
}

function viewOf({ query }: RoutedRequest): LoadView {
  const top = query.get("top") || defaultTop;
  const by = query.get("by") === "" ? dimensions : query.get("by").split(",");
  if (!by.every((name) => dimensions.includes(name))) {
    throw new HttpError(400, "Invalid by: expected a comma-separated list of token, node and operation");
  }
  if (!/^[1-9]\d*$/u.test(top)) throw new HttpError(400, "Invalid top: expected a positive integer");
  return { by, top: Number(top) };
}
