/** Converts to and from the Raft stats that servers exchange. Source: Consul's Status.RaftStats. */
import type { ConsensusStatus } from "../../ports/consensus.ts";
import { parseDuration, millisecondNs } from "../../lib/duration.ts";
import { renderGoDurationMs } from "../../lib/go/duration.ts";
import type { RaftStats } from "../../wire/rpc/status-methods.ts";
import type { ServerLogStats } from "../leader/autopilot/autopilot-core.ts";

/** Builds this server's Status.RaftStats response, without its freshness. */
export function raftStatsOf(status: ConsensusStatus): RaftStats {
  return {
    LastContact: lastContactText(status),
    LastTerm: status.lastTerm,
    LastIndex: status.lastIndex,
    Voters: status.servers.flatMap(({ id, voter }) => (voter ? [id] : [])),
    ClusterID: status.clusterId ?? "",
    Freshness: "",
    IsUnsteady: false,
    AppliedIndex: status.appliedIndex,
  };
}

/**
 * Formats the time since the last leader contact as a Go duration; "0" on the leader, "never" before the first contact.
 */
export function lastContactText({
  role,
  lastContactMs,
}: Pick<ConsensusStatus, "role" | "lastContactMs">): string {
  if (role === "leader") return "0";
  return lastContactMs === undefined ? "never" : renderGoDurationMs(lastContactMs);
}

/** Parses another server's stats. "never" becomes 0, since the log position already shows the lag. */
export function toLogStats({ LastContact, LastTerm, LastIndex, Voters }: RaftStats): ServerLogStats {
  return {
    lastContactMs: (parseDuration(LastContact) ?? 0) / millisecondNs,
    lastTerm: LastTerm,
    lastIndex: LastIndex,
    ...(Voters === null ? {} : { voterIds: Voters }),
  };
}
