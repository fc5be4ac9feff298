/** Agent endpoints: identity, local services and checks. */
import * as wireResponses from "../../wire/api/responses.ts";
import * as wireAgentCheck from "../../wire/definitions/agent-check.ts";
import * as wireAgentService from "../../wire/definitions/agent-service.ts";
import { call, send } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { linesOf } from "../http/lines.ts";
import { mapOf, type Read } from "../json/reader.ts";
import { toRecord, type JsonRecord } from "../json/shape.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf } from "../json/derive.ts";

const toIdentity = pickOf(wireResponses.AgentSelf, { Config: { NodeName: true, Datacenter: true } });

const toLocated = pickOf(wireAgentService.AgentService, { Datacenter: true });

export type AgentCheck = Read<typeof toCheck>;
const toCheck = pickOf(wireAgentCheck.ApiHealthCheck, {
  CheckID: true,
  ServiceID: true,
  Notes: true,
  Status: true,
});

/** Configuration, statistics and metadata of the agent, as it reports them. */
export async function agentSelf(client: HttpClient): Promise<JsonRecord> {
  return call(client, "GET /v1/agent/self", { to: toRecord });
}

/** The agent's node name and datacenter. */
export async function agentIdentity(
  client: HttpClient,
): Promise<{ readonly nodeName: string; readonly datacenter: string }> {
  const config = toIdentity(await agentSelf(client)).Config;
  return { nodeName: config.NodeName, datacenter: config.Datacenter };
}

/** The agent's datacenter, as its services state it; `undefined` if the token can read none. */
export async function agentServicesDatacenter(client: HttpClient): Promise<string | undefined> {
  const [service] = Object.values(await call(client, "GET /v1/agent/services", { to: mapOf(toLocated) }));
  return service?.Datacenter || undefined;
}

export async function agentChecks(client: HttpClient): Promise<readonly AgentCheck[]> {
  return Object.values(await call(client, "GET /v1/agent/checks", { to: mapOf(toCheck) }));
}

const toLocalService = pickOf(wireAgentService.AgentService, {
  ID: true,
  Service: true,
  Datacenter: true,
  SyncError: true,
});

export async function agentServices(client: HttpClient): Promise<readonly Read<typeof toLocalService>[]> {
  return Object.values(await call(client, "GET /v1/agent/services", { to: mapOf(toLocalService) }));
}

/** Registers a service; `definition` is the API's JSON form. */
export function agentRegisterService(client: HttpClient, definition: JsonRecord): Promise<void> {
  return send(client, "PUT /v1/agent/service/register", { json: definition });
}

export function agentDeregisterService(
  client: HttpClient,
  serviceId: string,
  namespace?: string,
): Promise<void> {
  return send(client, "PUT /v1/agent/service/deregister/{id}", { id: serviceId, query: { ns: namespace } });
}

/** Turns maintenance mode on or off, for the node or for one of its services. */
export function agentMaintenance(
  client: HttpClient,
  options: { readonly enable: boolean; readonly reason?: string; readonly serviceId?: string },
): Promise<void> {
  const { enable, reason = "", serviceId: id } = options;
  const query = { enable: String(enable), reason: enable && reason };
  if (id === undefined) return send(client, "PUT /v1/agent/maintenance", { query });
  return send(client, "PUT /v1/agent/service/maintenance/{id}", { id, query });
}

/** Reloads the agent's configuration. */
export function agentReload(client: HttpClient): Promise<void> {
  return send(client, "PUT /v1/agent/reload", {});
}

/** Makes the agent leave gracefully and stop. With `force`, a server leaves even if that costs the quorum. */
export function agentLeave(client: HttpClient, options: { readonly force?: boolean } = {}): Promise<void> {
  return send(client, "PUT /v1/agent/leave", { query: { force: options.force && "1" } });
}

/** Makes the agent join one address. */
export function agentJoin(
  client: HttpClient,
  address: string,
  options: { readonly wan: boolean; readonly signal?: AbortSignal },
): Promise<void> {
  const query = { wan: options.wan && "1" };
  return send(client, "PUT /v1/agent/join/{address}", { ...options, address, query });
}

/** Forces a failed member into the left state; `prune` removes it immediately. */
export function agentForceLeave(
  client: HttpClient,
  node: string,
  options: { readonly prune: boolean; readonly wan: boolean } = { prune: false, wan: false },
): Promise<void> {
  const query = { prune: options.prune && "1", wan: options.wan && "1" };
  return send(client, "PUT /v1/agent/force-leave/{node}", { node, query });
}

/** Streams the agent's log lines, without newlines, until either side closes. */
export async function agentMonitor(
  client: HttpClient,
  options: { readonly level: string; readonly json: boolean; readonly signal: AbortSignal },
): Promise<AsyncIterable<string>> {
  const reply = await client.request({
    ...apiRoute("GET /v1/agent/monitor"),
    query: {
      loglevel: options.level === "" ? undefined : options.level,
      logjson: options.json ? "true" : undefined,
    },
    signal: options.signal,
  });
  return linesOf(reply.body);
}
