/** `/v1/agent/health/service/…`: reports a service's health as the HTTP status, for load balancers. */
import { requirePermission, isStranger } from "../../acl/authorizer.ts";
import type { Agent } from "../../agent/agent.ts";
import { localServiceId } from "../../domain/local-ids.ts";
import { agentTenant, shownRow } from "../namespaces/agent-namespace.ts";
import { pathSuffix } from "../request-fields.ts";
import { aggregatedStatus, toServiceHealth, toAgentService } from "./agent-json.ts";
import { wantsText } from "./agent-path.ts";
import { plainResponse, valueResponse } from "../respond.ts";
import { HttpError, type HttpResponse, type RoutedRequest } from "../types.ts";
import { qualifiedId } from "../../domain/qualified-name.ts";
import { AgentServiceHealth } from "../../wire/api/responses.ts";
import type { Codec, Infer } from "../../wire/schema/codec.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import { list } from "../../wire/schema/collections.ts";

interface HealthResponse<T> {
  readonly code: number;
  readonly reason: string;
  readonly json: readonly [Codec<T>, NoInfer<T>];
}

function codeOf(status: string): number {
  if (status === "passing") return 200;
  return status === "warning" ? 429 : 503;
}

async function respond<T>(
  request: RoutedRequest,
  { code, reason, json }: HealthResponse<T>,
): Promise<HttpResponse> {
  const headers = { "X-Consul-Reason": reason };
  if (wantsText(request)) return plainResponse(code, reason, { ...headers, "Content-Type": "text/plain" });
  return { ...(await valueResponse(request, json, headers)), status: code };
}

/** Returns the local checks of an instance and its node, and the check of its drain, which only the catalog has. */
async function checksOf(
  { state, registrar: { drains } }: Agent,
  service: NodeService,
): Promise<HealthCheck[]> {
  const id = localServiceId(service);
  const checks = state.checksOf(id, true);
  await drains.follow(id);
  const drain = drains.checkOf(id);
  return drain === undefined ? checks : [...checks, drain];
}

/** Reports the health of one instance. */
export async function healthById(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  const id = pathSuffix(request);
  if (id === "") throw new HttpError(500, "Missing serviceID");
  const { namespace, authorizer } = await agentTenant(agent, request);
  const service = agent.state.service(qualifiedId(namespace, id));
  if (service === undefined || isStranger(authorizer, namespace)) {
    const reason = `ServiceId ${id} not found`;
    const absent = { AggregatedStatus: "critical", Service: null, Checks: null };
    return respond(request, { code: 404, reason, json: [AgentServiceHealth, absent] });
  }
  requirePermission(authorizer, "service:read", service.Service);
  const checks = await checksOf(agent, service);
  const status = aggregatedStatus(checks);
  return respond(request, {
    code: codeOf(status),
    reason: status,
    json: [
      AgentServiceHealth,
      toServiceHealth(status, toAgentService(shownRow(request, service), agent.settings.datacenter), checks),
    ],
  });
}

/** Reports the worst health among a service's instances. */
export async function healthByName(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  const name = pathSuffix(request);
  if (name === "") throw new HttpError(500, "Missing service Name");
  const { namespace, authorizer } = await agentTenant(agent, request);
  requirePermission(authorizer, "service:read", name);
  let worst = { code: 404, reason: `ServiceName ${name} Not Found` };
  const shown: Infer<typeof AgentServiceHealth>[] = [];
  for (const service of agent.state.servicesIn(namespace)) {
    if (service.Service !== name) continue;
    const checks = await checksOf(agent, service);
    const status = aggregatedStatus(checks);
    shown.push(
      toServiceHealth(status, toAgentService(shownRow(request, service), agent.settings.datacenter), checks),
    );
    if (worst.code === 404 || codeOf(status) > worst.code) worst = { code: codeOf(status), reason: status };
  }
  return respond(request, { ...worst, json: [list(AgentServiceHealth), shown] });
}
