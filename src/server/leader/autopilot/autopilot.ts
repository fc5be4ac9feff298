/**
 * Runs autopilot: refreshes the cluster view and, on the leader, assigns votes and removes dead servers.
 *
 * Every server maintains the view, so that a new leader knows how long the others have been healthy. Source:
 * hashicorp/raft-autopilot (run.go, raft.go).
 */
import type { Clock } from "../../../lib/clock.ts";
import { serversFormQuorum, type ConsensusServer, type ConsensusStatus } from "../../../ports/consensus.ts";
import { ProconsulError, messageOf } from "../../../lib/errors.ts";
import type { Log } from "../../../lib/log.ts";
import type { MemberPool } from "../../../ports/members.ts";
import type { Metrics } from "../../../lib/metrics.ts";
import { getAutopilotConfig } from "../../../state/cluster/autopilot.ts";
import { featureLevelOf, type ServerInfo } from "../../../wire/gossip/agent-tags.ts";
import type { AutopilotConfig } from "../../../wire/structs/operator.ts";
import type { RaftStats } from "../../../wire/rpc/status-methods.ts";
import { toAutopilotSettings } from "./autopilot-config.ts";
import { nextRoleChange, type RoleChange } from "./autopilot-changes.ts";
import {
  nextView,
  tolerantVotersMin,
  type AutopilotSettings,
  type ClusterView,
  type KnownServer,
  type ServerLogStats,
} from "./autopilot-core.ts";
import { joinPlan, planRemovals, type PruneAction } from "./autopilot-pruning.ts";
import { selectVoters } from "./autopilot-voters.ts";
import { roleWarnings } from "./autopilot-warnings.ts";
import type { DataVerifier } from "../../checksums/data-verifier.ts";
import { IsolationDetector } from "../isolation.ts";
import { nodeStatusOf, serverById, serverMembers, toKnownServer } from "../../known-servers.ts";
import { raftStatsOf, toLogStats } from "../../telemetry/raft-stats.ts";
import { StatsFetcher } from "./server-stats-fetcher.ts";
import type { Scope } from "../../../state/store/scope.ts";
import type { GatedConsensus } from "../../../fsm/propose.ts";
import { areOtherClusters, describeLog, twoClustersRemedy } from "../../../domain/joining/cluster-id.ts";
import { hostPort } from "../../../lib/net.ts";
import { features } from "../../../wire/gossip/features.ts";

/** Interval of dead server cleanup. Source: Consul. */
const reconcileIntervalMs = 10_000;
/** Minimum update interval, even for dev agents. Leader and membership changes trigger an immediate update anyway. */
const updateIntervalMinMs = 1_000;

/** A server cannot be added to the Raft configuration now. */
export class JoinRefusedError extends ProconsulError {
  readonly code = "join-refused";
}

/** A server's own report of its cluster. */
export interface ClusterMembership {
  /** Its leader's address; empty if it has none. */
  readonly leader: string;
  /** Addresses in its Raft configuration; empty for a new server. */
  readonly peers: readonly string[];
}

export interface AutopilotDeps {
  readonly consensus: GatedConsensus;
  readonly store: Scope;
  readonly pool: MemberPool;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly nodeId: string;
  /** Used until the first leader stores a configuration. */
  readonly initialConfig: AutopilotConfig;
  /** Interval at which server stats are polled. */
  readonly updateIntervalMs: number;
  /** Calls Status.RaftStats of another server. */
  raftStats(server: ServerInfo): Promise<RaftStats>;
  /** Calls Status.Leader and Status.Peers of another server. */
  membershipOf(server: ServerInfo): Promise<ClusterMembership>;
  /** Reports whether the restart interlock delays a server that stays in the configuration. Never rejects. */
  isRestartWaiting?(): Promise<boolean>;
  readonly verifier?: Pick<DataVerifier, "differsFrom" | "mismatches">;
}

const unknownMembership: ClusterMembership = { leader: "", peers: [] };

export class Autopilot implements Disposable {
  readonly #deps: AutopilotDeps;
  readonly #fetcher: StatsFetcher;
  readonly #isolation = new IsolationDetector();
  #view: ClusterView | undefined;
  readonly #viewers = new Set<() => void>();
  #updating: Promise<ClusterView> | undefined;
  #updateTimer: Disposable | undefined;
  /** Set while this server is an established leader. */
  #reconcileTimer: Disposable | undefined;
  #reconciling: Promise<void> | undefined;
  /** The warnings of the last view, to log only new ones. */
  #warnings: readonly string[] = [];
  /** Servers that last reported another cluster ID, to log each once. */
  readonly #foreignServerIds = new Set<string>();
  #ended = false;

  /** Starts monitoring. Changes nothing until `enableReconciliation`. */
  constructor(deps: AutopilotDeps) {
    this.#deps = deps;
    this.#fetcher = new StatsFetcher({ ...deps, raftStats: (server) => this.#pollStats(server) });
    void this.#update();
    this.#updateLater();
  }

  [Symbol.dispose](): void {
    this.#ended = true;
    this.disableReconciliation();
    this.#updateTimer?.[Symbol.dispose]();
  }

  /** The last view; `undefined` before there is one. */
  get view(): ClusterView | undefined {
    return this.#view;
  }

  /** Calls `listener` after each new view, until disposed. */
  onView(listener: () => void): Disposable {
    this.#viewers.add(listener);
    return { [Symbol.dispose]: () => void this.#viewers.delete(listener) };
  }

  /** The last view, or a new one if leader, configuration or settings have changed since. */
  async freshView(): Promise<ClusterView> {
    const view = this.#view;
    return view !== undefined && this.#isCurrent(view) ? view : this.#update();
  }

  #isCurrent(view: ClusterView): boolean {
    const { servers } = this.#deps.consensus.status();
    const hasRole = ({ id, voter }: ConsensusServer): boolean => {
      const state = view.servers.get(id)?.state;
      return state === "leader" || state === (voter ? "voter" : "non-voter");
    };
    return (
      view.leader === this.#leaderId() &&
      view.servers.size === servers.length &&
      servers.every(hasRole) &&
      JSON.stringify(view.settings) === JSON.stringify(this.#settings())
    );
  }

  /** Enables role changes and dead server cleanup. Called on the leader once its state is up to date. */
  enableReconciliation(): void {
    if (this.#reconcileTimer !== undefined || this.#ended) return;
    this.#deps.log.info("reconciliation now enabled");
    // Updating at the leadership change would be too early: followers would lack the new term and look unhealthy.
    void this.#update();
    this.#reconcileLater();
  }

  disableReconciliation(): void {
    if (this.#reconcileTimer === undefined) return;
    this.#deps.log.info("reconciliation now disabled");
    this.#reconcileTimer[Symbol.dispose]();
    this.#reconcileTimer = undefined;
  }

  /**
   * Adds a discovered server to the Raft configuration, as a non-voter if it is new. Rejects with `JoinRefusedError` if
   * that endangers quorum, or with a `Consensus` error.
   */
  async addServer(server: Pick<ConsensusServer, "id" | "address">): Promise<void> {
    const { consensus, log, pool } = this.#deps;
    await this.#refuseOtherCluster(server);
    const members = serverMembers(pool).filter(({ member }) => nodeStatusOf(member.status) === "alive");
    const alive = new Map(members.map(({ info, address }) => [info.id, address]));
    alive.set(server.id, server.address);
    const plan = joinPlan(consensus.status().servers, server, { ...this.#settings(), alive });
    if (plan.kind === "moveFirst") {
      await this.addServer(plan.server);
      return this.addServer(server);
    }
    if (plan.kind === "none") return;
    if (plan.kind === "refuse") throw new JoinRefusedError(plan.why);
    for (const id of plan.removeIds) {
      await consensus.removeServer(id);
      log.info("removed server with duplicate address", { id, address: server.address });
    }
    // Autopilot may have changed its suffrage during the removal.
    const voter = consensus.status().servers.some((one) => one.id === server.id && one.voter);
    await consensus.addServer({ ...plan.add, voter });
    if (this.#reconcileTimer !== undefined) await this.#exclusively(() => this.#prune());
  }

  /**
   * Prevents cluster merges, which would lose acknowledged writes. A new server belongs to another cluster if
   * it has another cluster ID, or a leader outside our configuration. An older server need not respond.
   */
  async #refuseOtherCluster({ id, address }: Pick<ConsensusServer, "id" | "address">): Promise<void> {
    const { consensus, pool } = this.#deps;
    const { servers } = consensus.status();
    const server = serverById(pool, id);
    // With an external log, gossip admits only servers of the same log.
    if (
      server === undefined ||
      servers.some((one) => one.id === id) ||
      !serversFormQuorum(consensus.status())
    ) {
      return;
    }

    const { info, member } = server;
    if (featureLevelOf(member) >= features.clusterId.level) {
      const stats = await this.#deps.raftStats(info);
      const mismatch = this.#idMismatch(info, stats);
      if (mismatch !== undefined) throw mismatch;
      if (
        stats.ClusterID !== "" &&
        consensus.status().clusterId === undefined &&
        consensus.gate.has(features.clusterId)
      ) {
        throw new JoinRefusedError(
          `server ${info.name} has a cluster ID, and must wait until this cluster has one, which needs all its peers to respond`,
        );
      }
    }

    const { leader, peers } = await this.#deps.membershipOf(info).catch(() => unknownMembership);
    const isOurs = (other: string): boolean => servers.some((one) => one.address === other);
    // A server alone in its configuration is, or soon will be, its own leader.
    const isAlone = peers.length === 1 && peers[0] === address;
    if (!isAlone && (leader === "" || isOurs(leader))) return;
    throw this.#otherClusterError(
      `server ${info.name} at ${address} belongs to another cluster, whose leader is ${leader === "" ? address : leader}`,
      await this.#deps.raftStats(info),
    );
  }

  /**
   * Reports a server of another cluster as having none of this log, so that it is neither healthy nor promoted.
   * After a rejection, it would keep its previous stats.
   */
  async #pollStats(server: ServerInfo): Promise<RaftStats> {
    const [stats] = await Promise.all([this.#deps.raftStats(server), this.#compareUnlessHealthy(server)]);
    const mismatch = this.#idMismatch(server, stats);
    if (mismatch === undefined) {
      this.#foreignServerIds.delete(server.id);
      return stats;
    }
    if (!this.#foreignServerIds.has(server.id)) this.#deps.log.warn(mismatch.message);
    this.#foreignServerIds.add(server.id);
    return { ...stats, LastTerm: 0, LastIndex: 0 };
  }

  /** A returning server must not count as healthy until the next periodic comparison. */
  async #compareUnlessHealthy({ id }: ServerInfo): Promise<void> {
    const before = this.#view?.servers.get(id);
    if (before?.healthy !== true || !before.hasResponded) await this.#deps.verifier?.differsFrom(id);
  }

  /** Lists the servers whose data is not the leader's, as far as this server knows. */
  #differingIds(stats: ReadonlyMap<string, ServerLogStats>): readonly string[] {
    const { consensus, verifier, nodeId } = this.#deps;
    const mismatched = (verifier?.mismatches ?? []).map(({ ID }) => ID);
    const leaderId = this.#leaderId();
    if (leaderId !== undefined && mismatched.includes(leaderId)) return [nodeId];

    // Needs no checksums, so it also finds a server of an earlier release.
    const status = consensus.status();
    if (status.role !== "leader" || !serversFormQuorum(status)) return mismatched;
    const ahead = [...stats].filter(
      ([, one]) => one.lastTerm === status.term && one.lastIndex > status.lastIndex,
    );
    return [...mismatched, ...ahead.map(([id]) => id)];
  }

  #idMismatch({ name, rpc }: ServerInfo, stats: RaftStats): JoinRefusedError | undefined {
    return areOtherClusters(stats.ClusterID, this.#deps.consensus.status().clusterId)
      ? this.#otherClusterError(`server ${name} at ${hostPort(rpc)} belongs to another cluster`, stats)
      : undefined;
  }

  #otherClusterError(fact: string, { ClusterID, LastIndex }: RaftStats): JoinRefusedError {
    const { clusterId, lastIndex } = this.#deps.consensus.status();
    return new JoinRefusedError(
      `${fact}: it has ${describeLog(ClusterID, LastIndex)}, and this server has ${describeLog(clusterId, lastIndex)}. ${twoClustersRemedy}`,
    );
  }

  /** Removes a server from the Raft configuration, if present. Rejects with a `Consensus` error. */
  async removeServer(id: string): Promise<void> {
    const { consensus, log } = this.#deps;
    if (!consensus.status().servers.some((one) => one.id === id)) return;
    await consensus.removeServer(id);
    log.info("removed server", { id });
  }

  #updateLater(): void {
    if (this.#ended) return;
    const { clock, updateIntervalMs } = this.#deps;
    this.#updateTimer = clock.after(Math.max(updateIntervalMs, updateIntervalMinMs), () => {
      void this.#update();
      this.#updateLater();
    });
  }

  /** Builds a new view. Concurrent callers share it. */
  #update(): Promise<ClusterView> {
    this.#updating ??= this.#nextView().finally(() => {
      this.#updating = undefined;
    });
    return this.#updating;
  }

  async #nextView(): Promise<ClusterView> {
    const { clock, consensus, metrics } = this.#deps;
    const status = consensus.status();
    const known = this.#known();
    const stats = await this.#stats(status);
    if (!serversFormQuorum(status)) this.#checkIsolation(stats);

    const leaderId = this.#leaderId();
    const view = nextView(this.#view, {
      nowMs: clock.monotonicMs(),
      wallMs: clock.wallMs(),
      settings: this.#settings(),
      configuration: consensus.status().servers,
      configurationIndex: consensus.status().configurationIndex,
      known,
      stats,
      leaderId,
      // Taken before polling, so that followers do not appear to lag.
      ownLog: status.role === "leader" ? status : undefined,
      differingIds: this.#differingIds(stats),
    });

    this.#view = view;
    metrics.gauge("autopilot.failure_tolerance", view.failureTolerance);
    metrics.gauge("autopilot.healthy", view.healthy ? 1 : 0);
    for (const listener of this.#viewers) listener();

    const selection = selectVoters(view);
    this.#warn(roleWarnings(selection, view.settings));
    const change = nextRoleChange(selection);
    if (change.kind !== "none") void this.#exclusively(() => this.#changeRoles(view, change));
    return view;
  }

  /** A Raft leader steps down without a quorum, but an external log does not notice that its leader is cut off. */
  #checkIsolation(responded: ReadonlyMap<string, unknown>): void {
    const { clock, consensus, log, nodeId } = this.#deps;
    const { role, servers } = consensus.status();
    const otherVoterIds = servers.filter(({ id, voter }) => voter && id !== nodeId).map(({ id }) => id);
    const poll = { nowMs: clock.monotonicMs(), isLeader: role === "leader", otherVoterIds, responded };
    if (!this.#isolation.observe(poll)) return;
    log.warn("no other voter responds: offering leadership, in case this server is cut off");
    consensus.transferLeadership().catch((error: unknown) => {
      log.info("no other server took over", { error: messageOf(error) });
    });
  }

  /** Logs on followers too, since the leader may be a server that ignores roles. */
  #warn(warnings: readonly string[]): void {
    for (const text of warnings) if (!this.#warnings.includes(text)) this.#deps.log.warn(text);
    this.#warnings = warnings;
  }

  async #stats(status: ConsensusStatus): ReturnType<StatsFetcher["fetch"]> {
    const { nodeId, pool, updateIntervalMs } = this.#deps;
    // Only alive servers are polled.
    const others = serverMembers(pool)
      .filter(
        ({ member, info }) => nodeStatusOf(member.status) === "alive" && info.id !== nodeId && info.id !== "",
      )
      .map(({ info }) => info);
    const stats = await this.#fetcher.fetch(others, updateIntervalMs / 2);
    return stats.set(nodeId, toLogStats(raftStatsOf(status)));
  }

  #known(): ReadonlyMap<string, KnownServer> {
    const { store, pool } = this.#deps;
    const servers = serverMembers(pool).map((server) => toKnownServer(store, server));
    const isAlive = ({ nodeStatus }: KnownServer): boolean => nodeStatus === "alive";
    // A renamed server has one ID under two names; the alive member wins.
    const sorted = [...servers.filter((one) => !isAlive(one)), ...servers.filter(isAlive)];
    return new Map(sorted.map((server) => [server.id, server]));
  }

  #settings(): AutopilotSettings {
    const { consensus, store, initialConfig } = this.#deps;
    const hasExternalLog = !serversFormQuorum(consensus.status());
    return { ...toAutopilotSettings(getAutopilotConfig(store) ?? initialConfig), hasExternalLog };
  }

  #leaderId(): string | undefined {
    const { leaderId, leaderAddress, servers } = this.#deps.consensus.status();
    if (leaderId !== undefined || leaderAddress === undefined) return leaderId;
    return servers.find(({ address }) => address === leaderAddress)?.id;
  }

  #reconcileLater(): void {
    const { clock } = this.#deps;
    this.#reconcileTimer = clock.after(reconcileIntervalMs, () => {
      this.#reconcileLater();
      void this.#exclusively(() => this.#prune());
    });
  }

  /** Runs after earlier tasks. Failures are only logged, since the next round retries. */
  async #exclusively(task: () => Promise<void>): Promise<void> {
    const before = this.#reconciling;
    const run = async (): Promise<void> => {
      await before;
      if (this.#reconcileTimer === undefined) return;
      try {
        await task();
      } catch (error) {
        const text = messageOf(error);
        this.#deps.log.error("Failed to reconcile current state with the desired state", { error: text });
      }
    };
    this.#reconciling = run();
    await this.#reconciling;
  }

  /** Does nothing if `view` is outdated, because only that view shows the change to be safe. */
  async #changeRoles(view: ClusterView, change: RoleChange): Promise<void> {
    const { consensus, log } = this.#deps;
    if (view !== this.#view || !this.#isCurrent(view)) return;

    switch (change.kind) {
      case "none":
        return;
      case "promote":
        for (const server of change.replaced) await this.#demote(server);
        for (const { id, name } of change.servers) {
          // It may have moved or been removed during the previous change.
          const address = consensus.status().servers.find((one) => one.id === id)?.address;
          if (address === undefined) continue;
          log.info("Promoting server", { id, address, name });
          await consensus.addServer({ id, address, voter: true });
        }
        return;
      case "demote":
        return this.#demote(change.server);
      case "transfer": {
        const { id, address } = change.server;
        log.info("Transferring leadership to new server", { id, address });
        return consensus.transferLeadership(id);
      }
      default:
        change satisfies never;
    }
  }

  #demote({ id, address, name }: KnownServer): Promise<void> {
    this.#deps.log.info("Demoting server", { id, address, name });
    return this.#deps.consensus.demoteServer(id);
  }

  async #prune(): Promise<void> {
    if (this.#isolation.isUndecided) return;
    const settings = this.#settings();
    if (!settings.cleanupDeadServers) return;
    const plan = (minQuorum: number): readonly PruneAction[] =>
      planRemovals(this.#deps.consensus.status().servers, this.#known(), { ...settings, minQuorum });
    const removals = (minQuorum: number): number =>
      plan(minQuorum).filter(({ kind }) => kind === "remove").length;
    // Two voters would need the waiting server. Three have a quorum again as soon as the dead one returns.
    const raised = Math.max(settings.minQuorum, tolerantVotersMin);
    const keepsThird =
      removals(raised) < removals(settings.minQuorum) && (await this.#deps.isRestartWaiting?.()) === true;
    const minQuorum = keepsThird ? raised : settings.minQuorum;
    for (const action of plan(minQuorum)) {
      // The server may have returned during the previous removal.
      if (plan(minQuorum).some(({ id, kind }) => id === action.id && kind === action.kind)) {
        await this.#execute(action);
      }
    }
  }

  async #execute(action: PruneAction): Promise<void> {
    const { log } = this.#deps;
    const { id } = action;
    switch (action.kind) {
      case "keep":
        log.debug(`will not remove server: ${action.why}`, { id });
        return;
      case "remove":
        log.info("Attempting removal of failed server node", { id, name: this.#view?.servers.get(id)?.name });
        return this.removeServer(id);
      default:
        action satisfies never;
    }
  }
}
