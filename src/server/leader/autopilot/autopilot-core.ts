// SPDX-License-Identifier: MPL-2.0
// Derived from raft-autopilot, Copyright HashiCorp, Inc. See NOTICE and https://mozilla.org/MPL/2.0/.

/**
 * Autopilot's view of the servers: their health, and the failures that the cluster tolerates.
 *
 * Source of the rules: raft-autopilot 0.1.6, and Consul's documentation of `/v1/operator/autopilot/health`.
 */
import type { MonotonicMs, WallMs } from "../../../lib/clock.ts";
import type { ConsensusServer } from "../../../ports/consensus.ts";

/** A server's gossip status. `leaving` counts as alive, so that it is not removed too early. */
export type NodeStatus = "unknown" | "alive" | "failed" | "left";
/** A server's role in the Raft configuration. */
type RaftState = "leader" | "voter" | "non-voter";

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
  readonly observedSinceMs: MonotonicMs;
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

/** The fewest voters that survive a failure. */
export const tolerantVotersMin = 3;

/** Returns the number of voters that the cluster needs. */
export function quorumOf(voterCount: number, settings?: Pick<AutopilotSettings, "hasExternalLog">): number {
  return settings?.hasExternalLog === true ? 1 : Math.floor(voterCount / 2) + 1;
}

/** Compares two lists of distinct IDs or addresses, in any order. */
export function areSameServers(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((one) => b.includes(one));
}

export function nextView(previous: ClusterView | undefined, inputs: ClusterInputs): ClusterView {
  const { nowMs, settings, configuration, known } = inputs;
  const all = configuration.map((server) => observe(server, previous?.servers.get(server.id), inputs));
  const servers = new Map(all.map((server) => [server.id, server]));
  const voters = all.filter(({ state }) => state !== "non-voter").sort(byPreference);

  return {
    observedSinceMs: previous?.observedSinceMs ?? nowMs,
    healthy: all.every(({ healthy }) => healthy),
    failureTolerance: spareVoters(voters, inputs),
    servers,
    removed: [...known.values()].filter(({ id, nodeStatus }) => nodeStatus === "failed" && !servers.has(id)),
    settings,
    builtMs: nowMs,
    leader: voters.find(({ state }) => state === "leader")?.id,
    voters: voters.map(({ id }) => id),
  };
}

/** Stands in for the earlier view of a server that has none. */
const unobserved = {
  name: "",
  version: "",
  meta: null,
  raftVersion: 0,
  isReadReplica: false,
  keepsRoles: true,
  stats: { lastContactMs: 0, lastTerm: 0, lastIndex: 0 },
} as const;

/** Overlays the earlier view of a server with the current facts of gossip, Raft and its own report. */
function observe(
  { id, address, voter }: ConsensusServer,
  earlier: ServerView | undefined,
  inputs: ClusterInputs,
): ServerView {
  const reported = inputs.stats.get(id);
  const facts = {
    ...(earlier ?? unobserved),
    ...(inputs.known.get(id) ?? { id, nodeStatus: "left" as const }),
    ...(reported && { stats: reported }),
  };
  const configured = voter ? "voter" : "non-voter";

  const isCurrent = facts.nodeStatus === "alive" && keepsUp(facts.stats, inputs);
  const differs = inputs.differingIds?.includes(id) ?? false;
  const healthy = isCurrent && !differs;
  const isStable = earlier?.healthy === healthy;

  return {
    ...facts,
    address,
    state: id === inputs.leaderId ? "leader" : configured,
    hasResponded: reported !== undefined,
    healthy,
    hasOtherData: isCurrent && differs,
    stableSinceMs: isStable ? earlier.stableSinceMs : inputs.nowMs,
    stableSinceWallMs: isStable ? earlier.stableSinceWallMs : inputs.wallMs,
  };
}

/** Compares a server's log with the leader's. No server keeps up while that is unknown or empty. */
function keepsUp(own: ServerLogStats, { ownLog, leaderId, stats, settings }: ClusterInputs): boolean {
  const leaderLog = ownLog ?? (leaderId === undefined ? undefined : stats.get(leaderId));
  if (!leaderLog?.lastIndex || !leaderLog.lastTerm) return false;

  const isInContact = own.lastContactMs >= 0 && own.lastContactMs <= settings.lastContactThresholdMs;
  const lag = leaderLog.lastIndex - own.lastIndex;
  return isInContact && own.lastTerm === leaderLog.lastTerm && lag <= settings.maxTrailingLogs;
}

/** Sorts the leader first, then healthy servers from the longest healthy, then the others from the latest to fail. */
function byPreference(a: ServerView, b: ServerView): number {
  const rank = ({ state, healthy }: ServerView): number => (state === "leader" ? 0 : 2 - Number(healthy));
  const age = ({ healthy, stableSinceMs }: ServerView): number => (healthy ? 1 : -1) * stableSinceMs;
  return rank(a) - rank(b) || age(a) - age(b) || (a.id < b.id ? -1 : 1);
}

/** Counts the dependable voters beyond a quorum. There is none to spare while one with other data could be elected. */
function spareVoters(
  voters: readonly ServerView[],
  { settings, configurationIndex = 0 }: ClusterInputs,
): number {
  if (voters.some(({ hasOtherData }) => hasOtherData)) return 0;

  const ids = voters.map(({ id }) => id);
  // A voter that counts other voters could block an election. One that lacks the latest change is only lagging.
  const disagrees = ({ voterIds, lastIndex }: ServerLogStats): boolean =>
    voterIds !== undefined && lastIndex >= configurationIndex && !areSameServers(ids, voterIds);
  const dependable = voters.filter(({ healthy, stats }) => healthy && !disagrees(stats));
  return Math.max(0, dependable.length - quorumOf(voters.length, settings));
}
