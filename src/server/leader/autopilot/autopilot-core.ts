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
interface Peer extends KnownServer {
  readonly state: "leader" | "voter" | "non-voter";
}

interface PolledPeer extends Peer {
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
  const history: History = previous?.servers ?? new Map();
  const peers = attachStats(listPeers(inputs, history), inputs, history);
  const all = idsOf(peers);
  const leaders = idsOf(peers, ({ state }) => state === "leader");
  const voters = idsOf(peers, ({ state }) => state !== "non-voter");

  const { notAlive, outOfContact, offLog, otherData, otherVoters } = findProblems(peers, voters, inputs);
  const current = without(all, notAlive, outOfContact, offLog);
  const healthy = without(current, otherData);
  const unhealthy = without(all, healthy);
  const diverged = without(current, healthy);
  const spareCount = without(voters, unhealthy, otherVoters).length - quorumOf(voters.length, settings);

  const judged = peers.map((peer) => ({
    ...peer,
    healthy: healthy.includes(peer.id),
    hasOtherData: diverged.includes(peer.id),
  }));
  const servers = attachTimes(judged, inputs, history);

  return {
    builtMs: nowMs,
    observedSinceMs: previous?.observedSinceMs ?? nowMs,
    settings,
    servers: new Map(servers.map((server) => [server.id, server])),
    removed: [...inputs.known.values()].filter(
      ({ id, nodeStatus }) => nodeStatus === "failed" && !all.includes(id),
    ),
    leader: leaders[0],
    voters: [
      ...leaders,
      ...sortIds(without(voters, leaders, unhealthy), servers, ({ stableSinceMs }) => stableSinceMs),
      ...sortIds(without(voters, leaders, healthy), servers, ({ stableSinceMs }) => -1 * stableSinceMs),
    ],
    healthy: unhealthy.length === 0,
    // Any failure may start an election, and a diverged winner would spread its data.
    failureTolerance: diverged.some((id) => voters.includes(id)) ? 0 : Math.max(0, spareCount),
  };
}

type History = ClusterView["servers"];
type Ids = readonly string[];
type Problem = "notAlive" | "outOfContact" | "offLog" | "otherData" | "otherVoters";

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
function listPeers({ configuration, known, leaderId }: ClusterInputs, history: History): Peer[] {
  return configuration.map(({ id, address, voter }) => {
    const description = known.get(id) ?? { ...(history.get(id) ?? anonymous), nodeStatus: "left" };
    const suffrage = voter ? "voter" : "non-voter";
    return { ...description, id, address, state: id === leaderId ? "leader" : suffrage };
  });
}

function attachStats(peers: readonly Peer[], { stats }: ClusterInputs, history: History): PolledPeer[] {
  return peers.map((peer) => ({
    ...peer,
    stats: stats.get(peer.id) ?? history.get(peer.id)?.stats ?? noStats,
    hasResponded: stats.has(peer.id),
  }));
}

/** Returns the servers that have each problem. */
function findProblems(
  peers: readonly PolledPeer[],
  voters: Ids,
  inputs: ClusterInputs,
): Record<Problem, Ids> {
  const { leaderId, differingIds = [], configurationIndex = 0 } = inputs;
  const { lastContactThresholdMs, maxTrailingLogs } = inputs.settings;
  const head = inputs.ownLog ?? (leaderId === undefined ? undefined : inputs.stats.get(leaderId)) ?? noStats;
  const isHeadKnown = head.lastIndex !== 0 && head.lastTerm !== 0;
  const reporting = (test: (stats: ServerLogStats) => boolean): Ids =>
    idsOf(peers, ({ stats }) => test(stats));

  return {
    notAlive: idsOf(peers, ({ nodeStatus }) => nodeStatus !== "alive"),
    outOfContact: reporting(
      ({ lastContactMs }) => !(lastContactMs >= 0 && lastContactMs <= lastContactThresholdMs),
    ),
    offLog: reporting(
      ({ lastTerm, lastIndex }) =>
        !isHeadKnown || lastTerm !== head.lastTerm || head.lastIndex - lastIndex > maxTrailingLogs,
    ),
    otherData: differingIds,
    // Such a server stays healthy, but may block an election. Before `configurationIndex`, it merely lags.
    otherVoters: reporting(
      ({ lastIndex, voterIds }) =>
        voterIds !== undefined && lastIndex >= configurationIndex && !areSameServers(voters, voterIds),
    ),
  };
}

/** Restarts the stabilization time of new servers, and of those whose health has changed. */
function attachTimes(
  servers: readonly Omit<ServerView, "stableSinceMs" | "stableSinceWallMs">[],
  { nowMs, wallMs }: ClusterInputs,
  history: History,
): ServerView[] {
  return servers.map((server) => {
    const before = history.get(server.id);
    return before?.healthy === server.healthy
      ? { ...server, stableSinceMs: before.stableSinceMs, stableSinceWallMs: before.stableSinceWallMs }
      : { ...server, stableSinceMs: nowMs, stableSinceWallMs: wallMs };
  });
}

function idsOf(peers: readonly PolledPeer[], test: (peer: PolledPeer) => boolean = () => true): Ids {
  return peers.filter(test).map(({ id }) => id);
}

function without(ids: Ids, ...excluded: readonly Ids[]): Ids {
  return ids.filter((id) => !excluded.some((list) => list.includes(id)));
}

/** Sorts by rising `key`, then by ID. */
function sortIds(ids: Ids, servers: readonly ServerView[], key: (server: ServerView) => number): string[] {
  return servers
    .filter(({ id }) => ids.includes(id))
    .toSorted((a, b) => key(a) - key(b) || (a.id < b.id ? -1 : 1))
    .map(({ id }) => id);
}
