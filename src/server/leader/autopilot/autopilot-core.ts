/**
 * Derives autopilot's view of the cluster from one poll and the view before it. Pure.
 *
 * Source of the health conditions: Consul's documentation of `/v1/operator/autopilot/health`. Source of the reported
 * fields, their fallbacks and the order of voters: the behaviour of raft-autopilot 0.1.6. The rules for differing data,
 * differing voters and an external log are Proconsul's.
 */
import type { MonotonicMs, WallMs } from "../../../lib/clock.ts";
import type { ConsensusServer } from "../../../ports/consensus.ts";

/** The operator's autopilot configuration, in the units of our clocks. */
export interface AutopilotSettings {
  readonly lastContactThresholdMs: number;
  /** Largest replication lag of a healthy server, in log entries. */
  readonly maxTrailingLogs: number;
  readonly serverStabilizationTimeMs: number;
  readonly cleanupDeadServers: boolean;
  /** Cleanup stops at this number of voters. */
  readonly minQuorum: number;
  /** Names the node metadata that holds the zone. Without it, there are no zones. */
  readonly redundancyZoneTag: string;
  /** Names the node metadata that holds the version. Without it, there is no upgrade migration. */
  readonly upgradeVersionTag: string;
  readonly disableUpgradeMigration: boolean;
  /** Set if another system replicates the log. A single voter then suffices. */
  readonly hasExternalLog?: boolean;
}

/** Gossip's `leaving` maps to `alive`: cleanup must wait until the leave is complete. */
export type NodeStatus = "unknown" | "alive" | "failed" | "left";

/** A server as gossip and the catalog describe it, alive or not. */
export interface KnownServer {
  readonly id: string;
  readonly name: string;
  /** RPC address, as host:port. */
  readonly address: string;
  readonly nodeStatus: NodeStatus;
  readonly version: string;
  readonly raftVersion: number;
  /** Node metadata; `null` while the catalog lacks the node. */
  readonly meta: Readonly<Record<string, string>> | null;
  readonly isReadReplica: boolean;
  /** As leader, it leaves standbys and replicas without a vote. Consul does not. */
  readonly keepsRoles: boolean;
}

interface LogPosition {
  readonly lastIndex: number;
  readonly lastTerm: number;
}

/** A server's response to a poll. */
export interface ServerLogStats extends LogPosition {
  /** Age of the leader's latest message. The leader itself reports 0. */
  readonly lastContactMs: number;
  /** The voters according to this server. Absent from Consul. */
  readonly voterIds?: readonly string[];
}

export interface ClusterInputs {
  readonly nowMs: MonotonicMs;
  readonly wallMs: WallMs;
  readonly settings: AutopilotSettings;
  readonly configuration: readonly ConsensusServer[];
  /** Index of the log entry that holds `configuration`. */
  readonly configurationIndex?: number;
  readonly leaderId: string | undefined;
  /** Given only on the leader. */
  readonly ownLog: LogPosition | undefined;
  readonly known: ReadonlyMap<string, KnownServer>;
  /** This poll's responses, by server ID. */
  readonly stats: ReadonlyMap<string, ServerLogStats>;
  /** Servers found to hold other data than the leader. */
  readonly differingIds?: readonly string[];
}

/** A member of the Raft configuration. */
interface PolledPeer extends KnownServer {
  readonly state: "leader" | "voter" | "non-voter";
  /** Its latest response, however old. A crash therefore shows only once gossip detects it. */
  readonly stats: ServerLogStats;
  /** True if `stats` are from this poll. */
  readonly hasResponded: boolean;
}

export interface ServerView extends PolledPeer {
  readonly healthy: boolean;
  /** Differing data is its only problem, so nothing keeps it from being elected. */
  readonly hasOtherData: boolean;
  /** Time of the first view with the present value of `healthy`. */
  readonly stableSinceMs: MonotonicMs;
  /** The same moment, for display. */
  readonly stableSinceWallMs: WallMs;
}

export interface ClusterView {
  readonly builtMs: MonotonicMs;
  /** `builtMs` of the earliest view that this one descends from. */
  readonly observedSinceMs: MonotonicMs;
  /** The settings in force at `builtMs`. */
  readonly settings: AutopilotSettings;
  /** By ID, in the order of the Raft configuration. */
  readonly servers: ReadonlyMap<string, ServerView>;
  /** No longer configured, but still failed in gossip. Voter selection keeps counting their zones. */
  readonly removed: readonly KnownServer[];
  readonly leader: string | undefined;
  /** IDs of the leader, the healthy voters (longest healthy first) and the rest (longest unhealthy last). */
  readonly voters: readonly string[];
  /** Covers non-voters too. */
  readonly healthy: boolean;
  /** Further voter failures that cost neither quorum nor data. */
  readonly failureTolerance: number;
}

/** Smallest number of voters with a failure tolerance of one. */
export const tolerantVotersMin = 3;

/** Returns a majority of `voterCount`, or 1 with an external log. */
export function quorumOf(voterCount: number, settings?: Pick<AutopilotSettings, "hasExternalLog">): number {
  return settings?.hasExternalLog === true ? 1 : Math.floor(voterCount / 2) + 1;
}

/** Compares two lists of IDs or addresses as sets. Neither may have duplicates. */
export function areSameServers(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((one) => b.includes(one));
}

/** Builds the view that follows `previous`. Changes neither argument. */
export function nextView(previous: ClusterView | undefined, inputs: ClusterInputs): ClusterView {
  const { nowMs, settings } = inputs;
  const peers = inputs.configuration.map((server) =>
    pollPeer(server, inputs, previous?.servers.get(server.id)),
  );
  const servers = new Map(
    peers.map((peer) => [peer.id, judge(peer, inputs, previous?.servers.get(peer.id))]),
  );
  const voters = [...servers.values()].filter(({ state }) => state !== "non-voter").toSorted(byVoterRank);
  const voterIds = voters.map(({ id }) => id);

  const reliable = voters.filter((voter) => voter.healthy && !hasOtherVoters(voter.stats, voterIds, inputs));
  const spareCount = Math.max(0, reliable.length - quorumOf(voters.length, settings));

  return {
    builtMs: nowMs,
    observedSinceMs: previous?.observedSinceMs ?? nowMs,
    settings,
    servers,
    removed: [...inputs.known.values()].filter(
      ({ id, nodeStatus }) => nodeStatus === "failed" && !servers.has(id),
    ),
    leader: voters.find(({ state }) => state === "leader")?.id,
    voters: voterIds,
    healthy: [...servers.values()].every(({ healthy }) => healthy),
    // Any failure may start an election, and a diverged winner would spread its data.
    failureTolerance: voters.some(({ hasOtherData }) => hasOtherData) ? 0 : spareCount,
  };
}

const anonymous = {
  name: "",
  version: "",
  raftVersion: 0,
  meta: null,
  isReadReplica: false,
  keepsRoles: true,
};
const noStats: ServerLogStats = { lastContactMs: 0, lastTerm: 0, lastIndex: 0 };

/** A server that gossip does not list counts as left, and keeps its last description. */
function pollPeer(
  { id, address, voter }: ConsensusServer,
  { known, leaderId, stats }: ClusterInputs,
  before: ServerView | undefined,
): PolledPeer {
  const description = known.get(id) ?? { ...(before ?? anonymous), nodeStatus: "left" };
  const suffrage = voter ? "voter" : "non-voter";
  return {
    ...description,
    id,
    address,
    state: id === leaderId ? "leader" : suffrage,
    stats: stats.get(id) ?? before?.stats ?? noStats,
    hasResponded: stats.has(id),
  };
}

/** Decides a server's health. A new server, or a change of health, restarts the stabilization time. */
function judge(peer: PolledPeer, inputs: ClusterInputs, before: ServerView | undefined): ServerView {
  const isCurrent = peer.nodeStatus === "alive" && keepsUp(peer.stats, inputs);
  const hasOtherData = isCurrent && inputs.differingIds?.includes(peer.id) === true;
  const healthy = isCurrent && !hasOtherData;
  const stable = before?.healthy === healthy ? before : undefined;
  return {
    ...peer,
    healthy,
    hasOtherData,
    stableSinceMs: stable?.stableSinceMs ?? inputs.nowMs,
    stableSinceWallMs: stable?.stableSinceWallMs ?? inputs.wallMs,
  };
}

/** Requires recent contact with the leader, and a log near the leader's. No server passes while that log is unknown. */
function keepsUp(own: ServerLogStats, { leaderId, ownLog, stats, settings }: ClusterInputs): boolean {
  const head = ownLog ?? (leaderId === undefined ? undefined : stats.get(leaderId)) ?? noStats;
  if (head.lastIndex === 0 || head.lastTerm === 0) return false;
  const isInContact = own.lastContactMs >= 0 && own.lastContactMs <= settings.lastContactThresholdMs;
  return (
    isInContact &&
    own.lastTerm === head.lastTerm &&
    head.lastIndex - own.lastIndex <= settings.maxTrailingLogs
  );
}

/** Such a server stays healthy, but may block an election. Before `configurationIndex`, it merely lags. */
function hasOtherVoters(
  { lastIndex, voterIds }: ServerLogStats,
  expected: readonly string[],
  { configurationIndex = 0 }: ClusterInputs,
): boolean {
  return voterIds !== undefined && lastIndex >= configurationIndex && !areSameServers(expected, voterIds);
}

/** Gives the order of `ClusterView.voters`. IDs break ties. */
function byVoterRank(a: ServerView, b: ServerView): number {
  return (
    Number(b.state === "leader") - Number(a.state === "leader") ||
    Number(b.healthy) - Number(a.healthy) ||
    (a.stableSinceMs - b.stableSinceMs) * (a.healthy ? 1 : -1) ||
    (a.id < b.id ? -1 : 1)
  );
}
