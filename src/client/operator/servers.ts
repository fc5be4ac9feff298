/** Autopilot's view of the servers. */
import { callIndexed } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { flag, instant, listOf, mapOf, number, objectOf, text, type Read } from "../json/reader.ts";

export const toServerState = objectOf({
  ID: text,
  Name: text,
  Address: text,
  NodeStatus: text,
  Version: text,
  /** Time since the last contact with the leader, as a Go duration string. */
  LastContact: text,
  LastTerm: number,
  LastIndex: number,
  Healthy: flag,
  StableSince: instant,
  RedundancyZone: text,
  ReadReplica: flag,
  Status: text,
  Meta: mapOf(text),
});

export const toClusterState = objectOf({
  Healthy: flag,
  /** Number of servers that can fail without losing quorum. */
  FailureTolerance: number,
  OptimisticFailureTolerance: number,
  /** By id. */
  Servers: mapOf(toServerState),
  /** ID of the leader; "" if there is none. */
  Leader: text,
  Voters: listOf(text),
});
/** All servers of a datacenter. */
export type ClusterState = Read<typeof toClusterState>;

/** Reads the autopilot state. Does not support blocking queries. */
export function clusterState(client: HttpClient, options: ReadOptions = {}): Promise<Reading<ClusterState>> {
  return callIndexed(client, "GET /v1/operator/autopilot/state", { ...options, to: toClusterState });
}
