/** Agent endpoints: identity, members, local services and checks. */
import type { Infer } from "../../wire/schema/codec.ts";
import type { Member } from "../../wire/structs/gossip.ts";
import type { ApiPath } from "../../wire/api/table.ts";
import { readRequest, type HttpClient } from "../http/http-client.ts";
import { linesOf } from "../http/lines.ts";
import type { Check } from "../catalog/rows.ts";
import { numberField, textField, textMapField, toList, toRecord, type JsonRecord } from "../json/shape.ts";
import type { Row } from "../wire-row.ts";

/** A member of the gossip pool. `Status` is Serf's number: 0 none, 1 alive, 2 leaving, 3 left, 4 failed. */
export type AgentMember = Row<Pick<Infer<typeof Member>, "Name" | "Addr" | "Port" | "Tags" | "Status">>;

export type AgentCheck = Pick<Check, "CheckID" | "ServiceID" | "Notes" | "Status">;

/** Configuration, statistics and metadata of the agent, as it reports them. */
export async function agentSelf(client: HttpClient): Promise<JsonRecord> {
  return toRecord(await client.json({ method: "GET", path: "/v1/agent/self" }));
}

/** The agent's node name and datacenter. */
export async function agentIdentity(
  client: HttpClient,
): Promise<{ readonly nodeName: string; readonly datacenter: string }> {
  const config = toRecord((await agentSelf(client))["Config"], "Config");
  return { nodeName: textField(config, "NodeName"), datacenter: textField(config, "Datacenter") };
}

/** Lists the gossip members, unordered. */
export async function agentMembers(
  client: HttpClient,
  options: {
    readonly wan?: boolean;
    readonly segment?: string;
    readonly filter?: string;
    readonly signal?: AbortSignal;
  } = {},
): Promise<readonly AgentMember[]> {
  const list = await client.json({
    method: "GET",
    path: "/v1/agent/members",
    query: {
      wan: options.wan === true ? "1" : undefined,
      segment: options.segment,
      filter: options.filter === "" ? undefined : options.filter,
    },
    ...readRequest(options),
  });
  return toList(list).map((value) => {
    const record = toRecord(value, "a member");
    return {
      Name: textField(record, "Name"),
      Addr: textField(record, "Addr"),
      Port: numberField(record, "Port"),
      Tags: textMapField(record, "Tags"),
      Status: numberField(record, "Status"),
    };
  });
}

export async function agentChecks(client: HttpClient): Promise<readonly AgentCheck[]> {
  const checks = toRecord(await client.json({ method: "GET", path: "/v1/agent/checks" }));
  return Object.values(checks).map((value) => {
    const record = toRecord(value, "a check");
    return {
      CheckID: textField(record, "CheckID"),
      ServiceID: textField(record, "ServiceID"),
      Notes: textField(record, "Notes"),
      Status: textField(record, "Status"),
    };
  });
}

/** Registers a service; `definition` is the API's JSON form. */
export async function agentRegisterService(client: HttpClient, definition: JsonRecord): Promise<void> {
  await client.send({ method: "PUT", path: "/v1/agent/service/register", json: definition });
}

export async function agentDeregisterService(client: HttpClient, serviceId: string): Promise<void> {
  await client.send({ method: "PUT", path: `/v1/agent/service/deregister/${serviceId}` });
}

/** Turns maintenance mode on or off, for the node or for one of its services. */
export async function agentMaintenance(
  client: HttpClient,
  options: { readonly enable: boolean; readonly reason?: string; readonly serviceId?: string },
): Promise<void> {
  const path: ApiPath =
    options.serviceId === undefined
      ? "/v1/agent/maintenance"
      : `/v1/agent/service/maintenance/${options.serviceId}`;
  await client.send({
    method: "PUT",
    path,
    query: { enable: String(options.enable), reason: options.enable ? (options.reason ?? "") : undefined },
  });
}

/** Reloads the agent's configuration. */
export async function agentReload(client: HttpClient): Promise<void> {
  await client.send({ method: "PUT", path: "/v1/agent/reload" });
}

/** Makes the agent leave gracefully and stop. With `force`, a server leaves even if that costs the quorum. */
export async function agentLeave(
  client: HttpClient,
  options: { readonly force?: boolean } = {},
): Promise<void> {
  await client.send({
    method: "PUT",
    path: "/v1/agent/leave",
    query: { force: options.force === true ? "1" : undefined },
  });
}

/** Makes the agent join one address. */
export async function agentJoin(
  client: HttpClient,
  address: string,
  options: { readonly wan: boolean; readonly signal?: AbortSignal },
): Promise<void> {
  await client.send({
    method: "PUT",
    path: `/v1/agent/join/${address}`,
    query: { wan: options.wan ? "1" : undefined },
    ...readRequest(options),
  });
}

/** Forces a failed member into the left state; `prune` removes it immediately. */
export async function agentForceLeave(
  client: HttpClient,
  node: string,
  options: { readonly prune: boolean; readonly wan: boolean } = { prune: false, wan: false },
): Promise<void> {
  await client.send({
    method: "PUT",
    path: `/v1/agent/force-leave/${node}`,
    query: { prune: options.prune ? "1" : undefined, wan: options.wan ? "1" : undefined },
  });
}

/** Streams the agent's log lines, without newlines, until either side closes. */
export async function agentMonitor(
  client: HttpClient,
  options: { readonly level: string; readonly json: boolean; readonly signal: AbortSignal },
): Promise<AsyncIterable<string>> {
  const reply = await client.request({
    method: "GET",
    path: "/v1/agent/monitor",
    query: {
      loglevel: options.level === "" ? undefined : options.level,
      logjson: options.json ? "true" : undefined,
    },
    signal: options.signal,
  });
  return linesOf(reply.body);
}
