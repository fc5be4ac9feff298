/** Operator endpoints: Raft peers, autopilot and usage. */
import type { Infer } from "../../wire/schema/codec.ts";
import type * as wire from "../../wire/structs/operator.ts";
import { call, send } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { readJson, readQuery } from "../http/http-client.ts";
import { anyValue, flag, listOf, mapOf, number, objectOf, text, type Read } from "../json/reader.ts";
import {
  bigintField,
  boolField,
  numberField,
  textField,
  toList,
  toRecord,
  type JsonRecord,
} from "../json/shape.ts";
import { apiRoute } from "../http/route.ts";
import { rowOf, type Row } from "../wire-row.ts";

/** A server as Raft's configuration lists it. `LastIndex` is 0 from agents that do not report it. */
export type RaftServer = Row<Infer<typeof wire.RaftServer>>;
const toRaftServer = rowOf<RaftServer>({
  ID: text,
  Node: text,
  Address: text,
  Leader: flag,
  Voter: flag,
  ProtocolVersion: text,
  LastIndex: number,
});

/** Autopilot configuration. Durations are Go duration strings. */
export type AutopilotConfiguration = Row<
  Omit<wire.AutopilotConfig, "CreateIndex">,
  {
    LastContactThreshold: string;
    ServerStabilizationTime: string;
    MaxTrailingLogs: bigint;
    MinQuorum: bigint;
  }
>;

/** Returns the servers in Raft's configuration, and the store that holds the log in their place, or "". */
export async function raftConfiguration(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<{ readonly servers: readonly RaftServer[]; readonly externalLog: string }> {
  const to = objectOf({ Servers: listOf(toRaftServer), ExternalLog: text });
  const reply = await call(client, "GET /v1/operator/raft/configuration", { ...options, to });
  return { servers: reply.Servers, externalLog: reply.ExternalLog };
}

/** Selects a server by address or ID. */
export type RaftPeer =
  | { readonly kind: "address"; readonly address: string }
  | { readonly kind: "id"; readonly id: string };

/** Removes a server from Raft's configuration. */
export function raftRemovePeer(client: HttpClient, peer: RaftPeer): Promise<void> {
  const query = peer.kind === "address" ? { address: peer.address } : { id: peer.id };
  return send(client, "DELETE /v1/operator/raft/peer", { query });
}

/** Moves leadership, to the server `id` if given; false if the leader could not. */
export async function raftTransferLeader(
  client: HttpClient,
  options: ReadOptions & { readonly id?: string } = {},
): Promise<boolean> {
  const given = { ...options, query: { id: options.id || undefined }, to: objectOf({ Success: flag }) };
  return (await call(client, "POST /v1/operator/raft/transfer-leader", given)).Success;
}

/** Autopilot's settings. */
export async function autopilotConfiguration(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<AutopilotConfiguration> {
  const record = toRecord(
    await client.exactJson({
      ...apiRoute("GET /v1/operator/autopilot/configuration"),
      query: readQuery(options),
    }),
  );
  return {
    CleanupDeadServers: boolField(record, "CleanupDeadServers"),
    LastContactThreshold: textField(record, "LastContactThreshold"),
    MaxTrailingLogs: bigintField(record, "MaxTrailingLogs"),
    MinQuorum: bigintField(record, "MinQuorum"),
    ServerStabilizationTime: textField(record, "ServerStabilizationTime"),
    RedundancyZoneTag: textField(record, "RedundancyZoneTag"),
    DisableUpgradeMigration: boolField(record, "DisableUpgradeMigration"),
    UpgradeVersionTag: textField(record, "UpgradeVersionTag"),
    ModifyIndex: numberField(record, "ModifyIndex"),
  };
}

/** Writes the autopilot configuration with check-and-set on `ModifyIndex`; false on conflict. */
export function autopilotCas(client: HttpClient, configuration: AutopilotConfiguration): Promise<boolean> {
  const given = { query: { cas: configuration.ModifyIndex }, json: configuration, to: flag };
  return call(client, "PUT /v1/operator/autopilot/configuration", given);
}

/** Autopilot's view of the servers, as the agent reports it. */
export async function autopilotState(client: HttpClient, options: ReadOptions = {}): Promise<JsonRecord> {
  return toRecord(await call(client, "GET /v1/operator/autopilot/state", { ...options, to: anyValue }));
}

const toUsage = objectOf({
  Nodes: number,
  Services: number,
  BillableServiceInstances: number,
  /** Mesh instance counts by kind. */
  ConnectServiceInstances: (value) => new Map(Object.entries(mapOf(number)(value))),
});
/** Counts of one datacenter's catalog. */
export type ServiceUsage = Read<typeof toUsage>;

/** Counts by datacenter: of the agent's alone, or of all. */
export async function serviceUsage(
  client: HttpClient,
  options: ReadOptions & { readonly global: boolean },
): Promise<ReadonlyMap<string, ServiceUsage>> {
  const given = { ...options, query: { global: options.global }, to: objectOf({ Usage: mapOf(toUsage) }) };
  return new Map(Object.entries((await call(client, "GET /v1/operator/usage", given)).Usage));
}

/** Returns the leader's version, or `undefined` without a leader. */
export async function leaderVersion(client: HttpClient): Promise<string | undefined> {
  // An unhealthy cluster answers 429, with the same body.
  const reply = await client.request({
    ...apiRoute("GET /v1/operator/autopilot/health"),
    accept: [200, 429],
  });
  const servers = toList(toRecord(await readJson(reply.body))["Servers"], "Servers");
  const leader = servers.map((value) => toRecord(value)).find((server) => boolField(server, "Leader"));
  return leader === undefined ? undefined : textField(leader, "Version");
}
