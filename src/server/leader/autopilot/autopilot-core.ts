// SPDX-License-Identifier: MPL-2.0
// Derived from raft-autopilot, Copyright HashiCorp, Inc. See NOTICE and https://mozilla.org/MPL/2.0/.

/**
 * Autopilot's cluster view, as pure functions.
 *
 * A server is healthy if it is alive in gossip, has recent leader contact, has the leader's term, and trails its log by
 * little. Here, it must also have no other data than the leader. Source: for `isHealthy`, Consul's HTTP API
 * documentation of autopilot; for the view, hashicorp/raft-autopilot (state.go).
 */
import type { MonotonicMs, WallMs } from "../../../lib/clock.ts";
import type { ConsensusServer } from "../../../ports/consensus.ts";

/** A server's gossip status. `leaving` counts as alive, so that it is not removed too early. */
export type NodeStatus = "unknown" | "alive" | "failed" | "left";
/** A server's role in the Raft configuration. */
export type RaftState = "leader" | "voter" | "non-voter";

/** The autopilot configuration, with durations in milliseconds. */
export interface AutopilotSettings {
  readonly cleanupDeadServers: boolean;
  readonly lastContactThresholdMs: number;
  /** Entries that a healthy server may lag behind. */
  readonly maxTrailingLogs: number;
  /** Voters that must remain when dead ones are removed. */
  readonly minQuorum: number;
  readonly serverStabilizationTimeMs: number;
  /** The log is outside the servers, so any one voter can lead. */
  readonly hasExternalLog?: boolean;
  /** Node metadata key of a server's zone; empty turns zones off. */
  readonly redundancyZoneTag: string;
  /** Node metadata key of a server's version; empty turns upgrade migration off. */
  readonly upgradeVersionTag: string;
  readonly disableUpgradeMigration: boolean;
}

/** A server known to gossip, including left and failed ones. */
export interface KnownServer {
  readonly id: string;
  readonly name: string;
  /** host:port of its RPC listener. */
  readonly address: string;
  readonly nodeStatus: NodeStatus;
  readonly version: string;
  /** The catalog's metadata of its node; `null` until it is registered. */
  readonly meta: Readonly<Record<string, string>> | null;
  readonly raftVersion: number;
  readonly isReadReplica: boolean;
  /** False for Consul and older Proconsul releases, which promote every server while they lead. */
  readonly keepsRoles: boolean;
}

/** A server's Raft statistics. */
export interface ServerLogStats {
  /** Time since the last leader contact; 0 on the leader. */
  readonly lastContactMs: number;
  readonly lastTerm: number;
  readonly lastIndex: number;
  /** The voters in its own configuration. Consul and older releases do not report them. */
  readonly voterIds?: readonly string[];
}

/** A server in the Raft configuration, with its health. */
export interface ServerView extends KnownServer {
  readonly state: RaftState;
  readonly stats: ServerLogStats;
  /** False if `stats` come from a previous view. A crashed server stays healthy until gossip notices. */
  readonly hasResponded: boolean;
  readonly healthy: boolean;
  /** Unhealthy only because its data is not the leader's. Its log looks current, so it can win an election. */
  readonly hasOtherData: boolean;
  /** When `healthy` last changed: wall clock for display, monotonic for durations. */
  readonly stableSinceWallMs: WallMs;
  readonly stableSinceMs: MonotonicMs;
}

/** An immutable snapshot of autopilot's state. */
export interface ClusterView {
  /** When the first view of the current series was built. */
  readonly firstStateMs: MonotonicMs;
  readonly healthy: boolean;
  /** Number of healthy voters that can fail without losing quorum or data. */
  readonly failureTolerance: number;
  readonly servers: ReadonlyMap<string, ServerView>;
  /** Failed servers outside the Raft configuration. Their zones count until they leave or are reaped. */
  readonly removed: readonly KnownServer[];
  /** The settings that the view was built with. */
  readonly settings: AutopilotSettings;
  readonly builtMs: MonotonicMs;
  readonly leader: string | undefined;
  /** Voter IDs: the leader first, then the healthy ones, longest stable first. */
  readonly voters: readonly string[];
}

export interface ClusterInputs {
  readonly nowMs: MonotonicMs;
  readonly wallMs: WallMs;
  readonly settings: AutopilotSettings;
  readonly configuration: readonly ConsensusServer[];
  readonly configurationIndex?: number;
  readonly known: ReadonlyMap<string, KnownServer>;
  /** Stats that arrived in time. Other servers keep their previous stats. */
  readonly stats: ReadonlyMap<string, ServerLogStats>;
  readonly leaderId: string | undefined;
  /** The end of this server's log, if it is the leader. */
  readonly ownLog: { readonly lastIndex: number; readonly lastTerm: number } | undefined;
  /** Servers whose data is known to differ from the leader's. */
  readonly differingIds?: readonly string[];
}

const noStats: ServerLogStats = { lastContactMs: 0, lastTerm: 0, lastIndex: 0 };

/** Computes the view that follows `previous`. */
export function nextView(previous: ClusterView | undefined, inputs: ClusterInputs): ClusterView {
  const views = inputs.configuration.map((server) => serverView(previous, inputs, server));
  const servers = new Map(views.map((view) => [view.id, view]));
  const voters = views.filter(({ state }) => state !== "non-voter");
  const ids = voters.map(({ id }) => id);
  // A server that counts other voters may block an election. One that lacks the latest change is only lagging.
  const agrees = ({ voterIds = ids, lastIndex }: ServerLogStats): boolean =>
    lastIndex < (inputs.configurationIndex ?? 0) || areSameServers(voterIds, ids);
  const healthyVoters = voters.filter(({ healthy, stats }) => healthy && agrees(stats)).length;
  const spareVoters = Math.max(0, healthyVoters - quorumOf(voters.length, inputs.settings));

  return {
    firstStateMs: previous?.firstStateMs ?? inputs.nowMs,
    healthy: views.every(({ healthy }) => healthy),
    failureTolerance: voters.some(({ hasOtherData }) => hasOtherData) ? 0 : spareVoters,
    servers,
    removed: [...inputs.known.values()].filter(
      ({ id, nodeStatus }) => nodeStatus === "failed" && !servers.has(id),
    ),
    settings: inputs.settings,
    builtMs: inputs.nowMs,
    leader: views.find(({ state }) => state === "leader")?.id,
    voters: voters.sort(compareVoters).map(({ id }) => id),
  };
}

/** Compares two lists of distinct IDs or addresses, in any order. */
export function areSameServers(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((one) => b.includes(one));
}

/** The fewest voters that survive a failure. */
export const tolerantVotersMin = 3;

/** Returns the number of voters that the cluster needs: a majority, or one with an external log. */
export function quorumOf(
  voterCount: number,
  { hasExternalLog }: Pick<AutopilotSettings, "hasExternalLog"> = {},
): number {
  return hasExternalLog === true ? 1 : Math.floor(voterCount / 2) + 1;
}

function serverView(
  previous: ClusterView | undefined,
  inputs: ClusterInputs,
  { id, address, voter }: ConsensusServer,
): ServerView {
  const before = previous?.servers.get(id);
  const known = inputs.known.get(id) ?? forgotten(before, id);
  const stats = inputs.stats.get(id) ?? before?.stats ?? noStats;
  const { nodeStatus } = known;
  const isCurrent = isHealthy({ nodeStatus, stats }, leaderLog(inputs), inputs.settings);
  const hasOtherData = isCurrent && inputs.differingIds?.includes(id) === true;
  const healthy = isCurrent && !hasOtherData;
  const unchanged = before?.healthy === healthy ? before : undefined;
  const followerState = voter ? "voter" : "non-voter";
  return {
    ...known,
    // The Raft address overrides the gossip address.
    address,
    state: id === inputs.leaderId ? "leader" : followerState,
    stats,
    hasResponded: inputs.stats.has(id),
    healthy,
    hasOtherData,
    stableSinceWallMs: unchanged?.stableSinceWallMs ?? inputs.wallMs,
    stableSinceMs: unchanged?.stableSinceMs ?? inputs.nowMs,
  };
}

/** Treats a server unknown to gossip as left, keeping its previous details. */
function forgotten(before: ServerView | undefined, id: string): KnownServer {
  const nobody = { id, name: "", address: "", version: "", meta: null, raftVersion: 0 };
  return { isReadReplica: false, keepsRoles: true, ...(before ?? nobody), nodeStatus: "left" };
}

interface LogEnd {
  readonly lastIndex: number;
  readonly lastTerm: number;
}

/** Returns the end of the leader's log; zeros if unknown. */
function leaderLog({ ownLog, leaderId, stats }: ClusterInputs): LogEnd {
  return ownLog ?? (leaderId === undefined ? undefined : stats.get(leaderId)) ?? noStats;
}

/** Checks a server's status, last contact and log against the leader's. */
function isHealthy(
  { nodeStatus, stats }: { readonly nodeStatus: NodeStatus; readonly stats: ServerLogStats },
  leader: LogEnd,
  settings: Pick<AutopilotSettings, "lastContactThresholdMs" | "maxTrailingLogs">,
): boolean {
  const isReachable =
    nodeStatus === "alive" &&
    stats.lastContactMs >= 0 &&
    stats.lastContactMs <= settings.lastContactThresholdMs;
  const trailingLogs = leader.lastIndex - stats.lastIndex;
  const isCaughtUp = stats.lastTerm === leader.lastTerm && trailingLogs <= settings.maxTrailingLogs;
  const isLeaderLogKnown = leader.lastIndex !== 0 && leader.lastTerm !== 0;
  return isReachable && isCaughtUp && isLeaderLogKnown;
}

function compareVoters(a: ServerView, b: ServerView): number {
  if (a.state !== b.state) return a.state === "leader" ? -1 : 1;
  if (a.healthy !== b.healthy) return a.healthy ? -1 : 1;
  // Among unhealthy servers, the most recent failure comes first.
  const since = a.stableSinceMs - b.stableSinceMs;
  if (since !== 0) return a.healthy ? since : -since;
  return a.id < b.id ? -1 : 1;
}
