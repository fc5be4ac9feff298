/** `/v1/agent/check…`: registers checks and updates their status. */
import { isStranger } from "../../acl/authorizer.ts";
import { mayReadLocalCheck } from "../../acl/local-registration.ts";
import type { Agent } from "../../agent/agent.ts";
import { agentCheckApi } from "../../wire/api/agent.ts";
import { agentTenant, shownRow, requireQuota, namedNamespace } from "../namespaces/agent-namespace.ts";
import { pathSuffix } from "../request-fields.ts";
import { checkBody, updateBody } from "./agent-body.ts";
import { filterOf, type FilterCompiler } from "./agent-filter.ts";
import { checksById } from "./agent-json.ts";
import { matchingRows } from "./agent-acl.ts";
import { done, doneAfter, throwRegistrarError } from "./agent-path.ts";
import { givenTokenOf, tokenOf } from "../read-params.ts";
import { valueResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import type { HttpResponse, Route, RoutedRequest } from "../types.ts";
import { map } from "../../wire/schema/collections.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";

export function agentCheckRoutes(agent: Agent, compile: FilterCompiler | undefined): readonly Route[] {
  return routesOf(agentCheckApi, {
    "/v1/agent/checks": { GET: (request) => listChecks(agent, request, compile) },
    "/v1/agent/check/register": { PUT: (request) => register(agent, request) },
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
  const { rows, headers } = await matchingRows(request, tenant.authorizer, {
    all: (isStranger(tenant.authorizer, tenant.namespace) ? [] : agent.state.checksIn(tenant.namespace)).map(
      (check) => shownRow(request, check),
    ),
    filter: await filterOf(request, compile, { kind: "check", authorizer: tenant.authorizer }),
    may: (authorizer, check) => mayReadLocalCheck(agent, authorizer, check),
  });
  return valueResponse(request, [map(HealthCheck), checksById(rows)], headers);
}

function deregister(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  return doneAfter(
    agent.registrar.deregisterCheck(pathSuffix(request), tokenOf(request), namedNamespace(request)),
  );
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
  try {
    const change = agent.registrar.reportTtl(pathSuffix(request), {
      namespace: namedNamespace(request),
      status,
      output,
      token: tokenOf(request),
    });
    return change === undefined ? done() : doneAfter(change);
  } catch (error) {
    return throwRegistrarError(error);
  }
}

async function register(agent: Agent, received: RoutedRequest): Promise<HttpResponse> {
  const { request, value: body } = await checkBody(received);
  request.audit?.add({ verb: "register", kind: "check", name: body.type.Name, id: body.type.CheckID });
  return doneAfter(
    agent.registrar.registerCheck({
      ...body,
      namespace: namedNamespace(request),
      requireQuota: (growth) => requireQuota(request, growth),
      token: givenTokenOf(request),
    }),
  );
}
