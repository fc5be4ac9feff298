/**
 * The `--zones` scenario: three redundancy zones of two servers, a read replica and a client agent. With odd seeds, the
 * second server of each zone has a newer version, so an upgrade migration runs under the faults.
 */
import type { ClusterPlan } from "./plan.ts";

export const zoneCount = 3;
export const replicaIndex = 2 * zoneCount;

export function withZones(plan: ClusterPlan, seed: number): ClusterPlan {
  return {
    ...plan,
    serverCount: replicaIndex + 1,
    agentCount: 1,
    zones: seed % 2 === 0 ? "steady" : "upgrading",
  };
}

/** Returns a server's flags: its role and `bootstrap_expect`. A server beyond `serverCount` is a read replica. */
export function serverFlags(index: number, { zones, serverCount }: ClusterPlan): string {
  if (zones === undefined) return index < serverCount ? `-bootstrap-expect=${serverCount}` : "-read-replica";
  return index === replicaIndex ? "-read-replica" : `-bootstrap-expect=${replicaIndex}`;
}

export function nodeMeta(index: number, { zones }: ClusterPlan): Record<string, string> {
  return {
    zone: `zone-${index % zoneCount}`,
    build: zones === "upgrading" && index >= zoneCount ? "2" : "1",
  };
}
