/** `/v1/agent/service…`: registration, reads and maintenance mode. */
import { requirePermission, isStranger } from "../../acl/authorizer.ts";
import type { Agent } from "../../agent/agent.ts";
import type { ServiceOptions } from "../../agent/registry/call-options.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { pauseOrChange } from "../../lib/async/pause.ts";
import { agentServiceApi } from "../../wire/api/agent.ts";
import { agentTenant, shownRow, requireQuota, namedNamespace } from "../namespaces/agent-namespace.ts";
import { pathSuffix } from "../request-fields.ts";
import { serviceBody, serviceUpdateBody } from "./agent-body.ts";
import { filterOf, type FilterCompiler } from "./agent-filter.ts";
import { healthById, healthByName } from "./agent-health.ts";
import { contentHash, type HashVersion } from "../../wire/definitions/content-hash.ts";
import { bindAddressHeader } from "../../domain/well-known-names.ts";
import { toAgentService, withContentHash } from "./agent-json.ts";
import { matchingRows } from "./agent-acl.ts";
import { doneAfter, enableParam, throwRegistrarError } from "./agent-path.ts";
import { givenTokenOf, waitParams, tokenOf } from "../read-params.ts";
import { valueResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";
import { map } from "../../wire/schema/collections.ts";
import { AgentService } from "../../wire/definitions/agent-service.ts";
import { UpdatedService } from "../../wire/definitions/service-update.ts";
import { localServiceId } from "../../domain/local-ids.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";

const waitDefaultMs = 300_000;
const waitMaxMs = 600_000;

export function agentServiceRoutes(agent: Agent, compile: FilterCompiler | undefined): readonly Route[] {
  return routesOf(agentServiceApi, {
    "/v1/agent/services": { GET: (request) => listServices(agent, request, compile) },
    "/v1/agent/service/{id}": { GET: (request) => readService(agent, request) },
    "/v1/agent/service/register": { PUT: (request) => register(agent, request) },
    "/v1/agent/service-update/{id}": { PUT: (request) => update(agent, request) },
    "/v1/agent/service/deregister/{id}": { PUT: (request) => deregister(agent, request) },
    "/v1/agent/service/maintenance/{id}": { PUT: (request) => maintain(agent, request) },
    "/v1/agent/health/service/id/{id}": { GET: (request) => healthById(agent, request) },
    "/v1/agent/health/service/name/{service}": { GET: (request) => healthByName(agent, request) },
  });
}

async function listServices(
  agent: Agent,
  request: RoutedRequest,
  compile: FilterCompiler | undefined,
): Promise<HttpResponse> {
  const { datacenter } = agent.settings;
  const tenant = await agentTenant(agent, request);
  const all = (
    isStranger(tenant.authorizer, tenant.namespace) ? [] : agent.state.servicesIn(tenant.namespace)
  ).map((service) =>
    toAgentService(shownRow(request, service), datacenter, agent.state.syncErrorOf(localServiceId(service))),
  );
  const { rows, headers } = await matchingRows(request, tenant.authorizer, {
    all,
    filter: await filterOf(request, compile, { kind: "service", authorizer: tenant.authorizer }),
    may: (authorizer, { Service }) => authorizer.may("service:read", Service),
  });
  const byId = Object.fromEntries(rows.map((service) => [service.ID, service]));
  return valueResponse(request, [map(AgentService), byId], headers);
}

const hashVersions: readonly HashVersion[] = ["1.16", "2.0"];

/**
 * Go clients pin the hash of their own Consul version. Those since 1.31 send this content type with a GET, and older
 * ones send none.
 */
function hashVersionOf(request: RoutedRequest): HashVersion {
  return request.header("content-type") === "application/json; charset=utf-8" ? "2.0" : "1.16";
}

/** Blocks while `?hash` is the service's content hash, in either version. */
async function readService(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  const known = request.query.get("hash");
  const requestedWaitMs = waitParams(request).MaxQueryTime / millisecondNs;
  const deadlineMs =
    agent.clock.monotonicMs() + Math.min(waitMaxMs, requestedWaitMs > 0 ? requestedWaitMs : waitDefaultMs);

  for (;;) {
    // Await only here, so no change is missed between reading the service and watching it.
    const { namespace, authorizer: callerAuthorizer } = await agentTenant(agent, request);
    const id = qualifiedId(namespace, pathSuffix(request));
    const service = agent.state.service(id);
    if (service === undefined || isStranger(callerAuthorizer, namespace)) {
      throw new HttpError(404, `unknown service ID: ${pathSuffix(request)}`);
    }
    requirePermission(callerAuthorizer, "service:read", service.Service);

    const current = toAgentService(shownRow(request, service), agent.settings.datacenter);
    const isKnown = known !== "" && hashVersions.some((version) => contentHash(current, version) === known);
    const leftMs = deadlineMs - agent.clock.monotonicMs();
    if (!isKnown || leftMs <= 0 || request.signal.aborted) {
      const shown = withContentHash(current, hashVersionOf(request));
      const bindsIpv6 =
        agent.settings.isIpv6Node && service.Kind === "connect-proxy" && service.Address === "";
      return valueResponse(request, [AgentService, shown], {
        "X-Consul-Contenthash": shown.ContentHash,
        ...(bindsIpv6 ? { [bindAddressHeader]: "::" } : {}),
      });
    }

    await pauseOrChange((wake) => agent.state.watchService(id, wake), {
      clock: agent.clock,
      delayMs: leftMs,
      signal: request.signal,
    });
  }
}

async function register(agent: Agent, received: RoutedRequest): Promise<HttpResponse> {
  const { request, value: definition } = await serviceBody(received);
  request.audit?.add({ verb: "register", kind: "service", name: definition.Name, id: definition.ID });
  const replace = request.query.all("replace-existing-checks")[0];
  const options: ServiceOptions = {
    namespace: namedNamespace(request),
    requireQuota: (growth) => requireQuota(request, growth),
    // Not `definition.Token`: users submit files that contain one and expect their own token to apply.
    token: givenTokenOf(request),
    replaceExistingChecks: replace === "" || replace === "true",
  };
  return doneAfter(agent.registrar.registerService(definition, options));
}

async function update(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  const id = pathSuffix(request);
  if (id === "") throw new HttpError(400, "Missing service ID");
  const change = await serviceUpdateBody(request);
  const caller = { token: tokenOf(request), namespace: namedNamespace(request) };
  const updated = await agent.registrar.updateService(id, change, caller).catch(throwRegistrarError);
  return valueResponse(request, [UpdatedService, updated]);
}

function deregister(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  return doneAfter(
    agent.registrar.deregisterService(pathSuffix(request), tokenOf(request), namedNamespace(request)),
  );
}

function maintain(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  const id = pathSuffix(request);
  if (id === "") throw new HttpError(400, "Missing service ID");
  const options = {
    enable: enableParam(request),
    namespace: namedNamespace(request),
    reason: request.query.get("reason"),
    token: givenTokenOf(request),
  };
  return doneAfter(agent.registrar.setServiceMaintenance(id, options));
}
