/** Diagnoses a leaderless cluster: its Raft servers and the time since the last leader. */
import * as wireOperator from "../../wire/structs/operator.ts";
import { callIndexed } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { readAll, readRequest } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf } from "../json/derive.ts";

const toRaftServer = pickOf(wireOperator.RaftServer, {
  ID: true,
  Node: true,
  Address: true,
  Leader: true,
  Voter: true,
});
export type StaleRaftServer = Read<typeof toRaftServer>;

const toRaftConfiguration = pickOf(wireOperator.RaftConfigurationResponse, {
  Servers: listOf(toRaftServer),
  ExternalLog: true,
});
/** `ExternalLog` is "" if the servers form the quorum. */
export type StaleRaftConfiguration = Read<typeof toRaftConfiguration>;

/** Lists voters and non-voters with a stale read, which works without a leader. */
export function staleRaftServers(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<Reading<StaleRaftConfiguration>> {
  const given = { ...options, stale: true, to: toRaftConfiguration };
  return callIndexed(client, "GET /v1/operator/raft/configuration", given);
}

/** Returns the time since the server's last leader contact; `undefined` if there is a leader. */
export async function leaderlessForMs(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<Reading<number | undefined>> {
  const reply = await client.request({
    ...apiRoute("GET /v1/health/state/{state}", { state: "critical" }),
    query: { stale: "", limit: "0" },
    ...readRequest(options),
  });
  await readAll(reply.body);
  const hasLeader = reply.header("x-consul-knownleader") === "true";
  return { value: hasLeader ? undefined : Number(reply.header("x-consul-lastcontact") ?? 0), index: "0" };
}
