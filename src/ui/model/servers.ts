/** View model for the cluster's servers. */
import type { ClusterState } from "../../client/operator/servers.ts";
import { parseDuration, millisecondNs } from "../../lib/duration.ts";
import type { HealthStatus } from "./health/health.ts";
import { compareNames } from "./names.ts";

export interface ServerRow {
  readonly name: string;
  readonly health: HealthStatus;
  readonly role: "leader" | "voter" | "learner" | "replica";
  /** Redundancy zone; empty if it has none. */
  readonly zone: string;
  readonly version: string;
  /** Time since the last contact with the leader; undefined for the leader itself. */
  readonly lastContactMs: number | undefined;
  /** Number of Raft log entries that it lags behind the leader. */
  readonly behindCount: number;
  readonly stableSinceMs: number | undefined;
}

/** Returns the leader first, then the other servers by name. */
export function serverRows({ Servers, Leader, Voters }: ClusterState): readonly ServerRow[] {
  const lastIndex = Servers[Leader]?.LastIndex ?? 0;
  return Object.values(Servers)
    .map((server): ServerRow => {
      const isLeader = server.ID === Leader;
      const passiveRole = server.ReadReplica ? "replica" : "learner";
      const contactNs = parseDuration(server.LastContact);
      return {
        name: server.Name,
        health: server.Healthy ? "passing" : server.NodeStatus === "alive" ? "warning" : "unreachable",
        role: isLeader ? "leader" : Voters.includes(server.ID) ? "voter" : passiveRole,
        zone: server.RedundancyZone,
        version: server.Meta["proconsul-version"] ?? server.Version,
        lastContactMs: isLeader || contactNs === undefined ? undefined : contactNs / millisecondNs,
        behindCount: Math.max(0, lastIndex - server.LastIndex),
        stableSinceMs: server.StableSince,
      };
    })
    .toSorted(
      (one, other) =>
        Number(other.role === "leader") - Number(one.role === "leader") || compareNames(one.name, other.name),
    );
}
