/** Autopilot's view of the servers. */
import * as wireOperatorState from "../../wire/structs/operator-state.ts";
import { callIndexed } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { instant, mapOf, text, type Read } from "../json/reader.ts";
import { pickOf, readerOf } from "../json/derive.ts";

export const toServerState = readerOf(wireOperatorState.AutopilotServer, {
  /** Time since the last contact with the leader, as a Go duration string. */
  LastContact: text,
  StableSince: instant,
  UpgradeVersion: false,
  NodeType: false,
});

export const toClusterState = pickOf(wireOperatorState.AutopilotState, {
  Healthy: true,
  /** Number of servers that can fail without losing quorum. */
  FailureTolerance: true,
  OptimisticFailureTolerance: true,
  /** By id. */
  Servers: mapOf(toServerState),
  /** ID of the leader; "" if there is none. */
  Leader: true,
  Voters: true,
});
/** All servers of a datacenter. */
export type ClusterState = Read<typeof toClusterState>;

/** Reads the autopilot state. Does not support blocking queries. */
export function clusterState(client: HttpClient, options: ReadOptions = {}): Promise<Reading<ClusterState>> {
  return callIndexed(client, "GET /v1/operator/autopilot/state", { ...options, to: toClusterState });
}
