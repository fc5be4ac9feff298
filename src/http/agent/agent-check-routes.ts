/** `/v1/agent/check…`: registers checks and updates their status. */
import { mayReadLocalCheck } from "../../acl/local-registration.ts";
import type { Agent } from "../../agent/agent.ts";
import { qualifiedId } from "../../domain/namespaces.ts";
import { agentCheckApi } from "../../wire/api/agent.ts";
import { agentTenant, agentNamespace, shownRow, requireRoom } from "../namespaces/agent-namespace.ts";
import { pathSuffix } from "../request-fields.ts";
import { checkBody, updateBody } from "./agent-body.ts";
import { filterOf, type FilterCompiler } from "./agent-filter.ts";
import { checksJson } from "./agent-json.ts";
import { filterRows } from "./agent-acl.ts";
import { done, doneAfter, throwRegistrarError } from "./agent-path.ts";
import { tokenOf } from "../read-params.ts";
import { jsonResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import type { HttpResponse, Route, RoutedRequest, HttpContext } from "../types.ts";

export function agentCheckRoutes(agent: Agent, compile: FilterCompiler | undefined): readonly Route[] {
  return routesOf(agentCheckApi, {
    "/v1/agent/checks": { GET: (request) => listChecks(agent, request, compile) },
    "/v1/agent/check/register": { PUT: (request, context) => register(agent, request, context) },
    "/v1/agent/check/deregister/{id}": { PUT: (request) => deregister(agent, request) },
    "/v1/agent/check/pass/{id}": { PUT: (request) => report(agent, request, "passing") },
    "/v1/agent/check/warn/{id}": { PUT: (request) => report(agent, request, "warning") },
    "/v1/agent/check/fail/{id}": { PUT: (request) => report(agent, request, "critical") },
    "/v1/agent/check/update/{id}": { PUT: (request) => update(agent, request) },
  });
}

async function listChecks(
  agent: Agent,
  request: RoutedRequest,
  compile: FilterCompiler | undefined,
): Promise<HttpResponse> {
  const tenant = await agentTenant(agent, request);
  const { rows, headers } = filterRows(request, tenant.authorizer, {
    all: agent.state.checksIn(tenant.namespace).map((check) => shownRow(request, check)),
    filter: filterOf(request, compile, "check"),
    may: (authorizer, check) => mayReadLocalCheck(agent, authorizer, check),
  });
  return jsonResponse(request, checksJson(rows), headers);
}

/** Returns the local ID of the check that the path names: one in the namespace, or else one of the node. */
function pathCheckId({ state }: Agent, request: RoutedRequest, namespace: string): string {
  const id = pathSuffix(request);
  const own = qualifiedId(namespace, id);
  return own !== id && state.check(own) === undefined && state.check(id)?.ServiceID === "" ? id : own;
}

async function deregister(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  const id = pathCheckId(agent, request, await agentNamespace(agent, request));
  return doneAfter(agent.registrar.deregisterCheck(id, tokenOf(request)));
}

function report(agent: Agent, request: RoutedRequest, status: string): Promise<HttpResponse> | HttpResponse {
  return reportTtl(agent, request, { status, output: request.query.get("note") });
}

async function update(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  return reportTtl(agent, request, updateBody(await request.body()));
}

/** Handles a TTL renewal without a promise where possible. Hot path: every TTL check calls it periodically. */
function reportTtl(
  agent: Agent,
  request: RoutedRequest,
  { status, output }: { readonly status: string; readonly output: string },
): Promise<HttpResponse> | HttpResponse {
  const reportIn = (namespace: string): Promise<HttpResponse> | HttpResponse => {
    try {
      const change = agent.registrar.reportTtl(pathCheckId(agent, request, namespace), {
        status,
        output,
        token: tokenOf(request),
      });
      return change === undefined ? done() : doneAfter(change);
    } catch (error) {
      return throwRegistrarError(error);
    }
  };
  const namespace = agentNamespace(agent, request);
  return typeof namespace === "string" ? reportIn(namespace) : namespace.then(reportIn);
}

async function register(agent: Agent, request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const { type, serviceId } = await checkBody(request);
  const namespace = serviceId === "" ? "" : await agentNamespace(agent, request);
  const isNew = agent.state.check(qualifiedId(namespace, type.CheckID || type.Name)) === undefined;
  await requireRoom(request, context, { namespace, Instances: 0, Checks: Number(isNew) });
  return doneAfter(
    agent.registrar.registerCheck({
      type,
      serviceId: qualifiedId(namespace, serviceId),
      token: tokenOf(request),
    }),
  );
}
