/** A server's freshness as other agents see it. `server/freshness/tracker.ts` decides it. */
import { millisecondNs, parseDuration } from "../../lib/duration.ts";
import type { RaftStats } from "./status-methods.ts";

/** A `lagging` server reaches a leader or a quorum, and an `isolated` one does not. */
export type Freshness = "current" | "lagging" | "isolated";

/** Greatest age of a current server's data. Leaders send heartbeats every 100 ms, whatever their `raft_multiplier`. */
export const currentAgeMsMax = 1_000;
/** Blocking queries leave a server at random times within this interval. */
export const moveJitterMs = 500;

/** Judges Consul, which reports no freshness, by its last contact alone. */
export function freshnessOf({ Freshness: reported, LastContact }: RaftStats): Freshness {
  if (reported === "current" || reported === "isolated") return reported;
  if (reported !== "") return "lagging";
  // "never" is no duration.
  return isOldContact(parseDuration(LastContact) ?? Infinity) ? "isolated" : "current";
}

/** Tests whether a caller whose server works may move here: the server is current, and has been for a while. */
export function isSteady(stats: RaftStats | undefined): boolean {
  return stats !== undefined && freshnessOf(stats) === "current" && !stats.IsUnsteady;
}

/** Tests whether a `LastContact` shows that its server is not current. */
export function isOldContact(lastContactNs: number): boolean {
  return lastContactNs > currentAgeMsMax * millisecondNs;
}

export function isLeaderStats({ LastContact }: RaftStats): boolean {
  return LastContact === "0";
}
