/** Builds a server's leader components: autopilot and the leader's background tasks. */
import { agentVersionKey } from "../../domain/well-known-names.ts";
import type { Config } from "../../config/config.ts";
import type { PeerStreamAcceptor } from "../../grpc/peer-stream.ts";
import { serfLanDefaults } from "../../gossip/core/serf/options.ts";
import { messageOf } from "../../lib/errors.ts";
import { millisecondNs, parseDuration } from "../../lib/duration.ts";
import { AclMaintenance } from "../../server/acl/acl-maintenance.ts";
import { AclReplicator } from "../../server/acl/replication/replicator.ts";
import { Autopilot, type AutopilotDeps } from "../../server/leader/autopilot/autopilot.ts";
import { initializeAutopilot } from "../../server/leader/autopilot/autopilot-config.ts";
import type { RootContext } from "../../server/context.ts";
import { publishOrigin } from "../../server/catalog/coordinate.ts";
import {
  CoordinateUpdates,
  defaultCoordinateLimits,
  type CoordinateBatchLimits,
} from "../../server/catalog/coordinate-batch.ts";
import { runLeaderLoop } from "../../server/leader/leader-loop.ts";
import {
  configEntryReplication,
  type EntryReplicationDeps,
} from "../../server/mesh/config/entry-replication.ts";
import { legacyIntentionReplication } from "../../server/mesh/config/intention-format.ts";
import { federationRoutines } from "../../server/federation/federation-maintenance.ts";
import type { LeaderRoutine } from "../../server/leader/leader-routine.ts";
import { writeBootstrapEntries } from "../../server/mesh/config/bootstrap-entries.ts";
import { peeringWork, type PeeringWork } from "../../server/peering/peering-work.ts";
import { Reconciler } from "../../server/leader/reconciler.ts";
import type { LeaderSessionTimers } from "../../server/sessions/session-timers.ts";
import { leaseExpiry } from "../../server/leases/expiry.ts";
import type { LeaseStore } from "../../server/leases/lease-store.ts";
import { StateMaintenance } from "../../server/leader/state-maintenance.ts";
import type { TombstoneGc } from "../../server/leader/tombstone-gc.ts";
import { namespaceReplication } from "../../server/namespaces/replication.ts";
import { serviceHealthMetrics } from "../../server/catalog/health-metrics.ts";
import { reportUsage } from "../../server/telemetry/usage-metrics.ts";
import { defaultAutopilotConfig } from "../../state/cluster/autopilot.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import type { RegisterRequest } from "../../wire/structs/catalog.ts";
import type { AutopilotConfig } from "../../wire/structs/operator.ts";
import type { ServerCa } from "../certificates/authority.ts";
import { peerLines, type OpenedPeering } from "./peering.ts";
import { withoutLostServers } from "./recovery.ts";
import type { ServerQuorum } from "../../server/quorum/server-quorum.ts";
import type { TimeSync } from "../../server/quorum/time-sync.ts";
import type { ServerDeps } from "./server-deps.ts";
import { sessions } from "../../state/sessions/table.ts";
import type { Proposer } from "../../fsm/propose.ts";

/** Components that start and stop with leadership. */
export interface LeaderDeps {
  readonly context: RootContext;
  readonly autopilot: Autopilot;
  readonly timers: LeaderSessionTimers;
  readonly gc: TombstoneGc;
  readonly access: AclMaintenance;
  readonly leases: LeaseStore;
  readonly quorum: ServerQuorum;
  readonly timeSync: TimeSync;
  /** Absent if the service mesh is disabled. */
  readonly authority: ServerCa | undefined;
  /** Absent if peering is disabled. */
  readonly peering: OpenedPeering | undefined;
}

/** Handle to the running leader loop. */
export interface Leadership extends Disposable {
  /** Accepts peering streams while this server is the leader. `undefined` if peering is disabled. */
  readonly peerStreams: PeerStreamAcceptor | undefined;
  /** Writes bootstrap config entries that a reload added. */
  reload(config: Config): void;
}

/** Runs the leader's tasks whenever this server is the leader, until disposed. */
export function runLeader(
  deps: ServerDeps,
  { context, autopilot, timers, gc, access, authority, peering, leases, quorum, timeSync }: LeaderDeps,
): Leadership {
  const { consensus, store, pool, clock, metrics, expiryClock } = context;
  const log = deps.log.named("leader");
  const shared = { consensus, store, pool, clock, metrics, log, expiryClock };

  const maintenance = new StateMaintenance({ context, gc, log, survey: () => quorum.survey() });
  const peerStreams = openPeerStreams(deps, context, peering);
  const background = [
    ...(peerStreams === undefined ? [] : [peerStreams]),
    ...replicationRoutines(deps, context),
    leaseExpiry(context, leases),
    serviceHealthMetrics(context, log),
  ];
  const reporting = reportUsage(context, () => timers.count());

  let { configEntries } = deps.config;
  const duties = runLeaderLoop({
    ...shared,
    reconciler: new Reconciler({
      ...shared,
      autopilot: withoutLostServers(autopilot, context, deps.cluster),
      datacenter: context.settings.datacenter,
      nodeName: context.settings.nodeName,
      rememberMs: deps.config.gossip.lan.reconnectTimeoutMs ?? serfLanDefaults.reconnectTimeoutMs,
      ownNode: ownNode(deps),
    }),
    announce: () => deps.cluster?.announceLeader(),
    establish: async () => {
      await timeSync.prepareToLead();
      for (const scope of namespaceScopes(store)) timers.startAll(sessions.scan(scope).values());
      await maintenance.start();
      await initializeAutopilot({ consensus, scope: store }, context.initialAutopilot);
      autopilot.enableReconciliation();
      if (deps.config.coordinates) await publishOrigin({ server: context, scope: store });
      await writeBootstrapEntries(context, configEntries, log);
      await context.replicationGuard?.initialize();
      for (const work of background) work.start();
      authority?.start();
    },
    onReplaced: (listener) => store.watches.onReplaced(listener),
    revoke: () => {
      timers.stopAll();
      maintenance.stop();
      for (const work of background) work.stop();
      autopilot.disableReconciliation();
      authority?.stop();
    },
  });

  // The server starts ACL maintenance before it serves as leader, and again after a restore.
  const leading = consensus.onLeadership((isLeading) => {
    if (!isLeading) access.stop();
  });
  const following = followTokens(deps, { context, access });

  return {
    peerStreams,
    reload: (next) => {
      ({ configEntries } = next);
      // On a follower, leave missing entries to be written when leadership is next established.
      if (consensus.status().role !== "leader") return;
      writeBootstrapEntries(context, configEntries, log).catch((error: unknown) =>
        log.error("failed to write config entries", { error: messageOf(error) }),
      );
    },
    [Symbol.dispose]: () => {
      for (const part of [reporting, duties, leading, ...following]) part[Symbol.dispose]();
      for (const work of background) work.stop();
      access.stop();
    },
  };
}

/** Applies new tokens at once. Replication may be backing off, or waiting on a query with the old token. */
function followTokens(
  { tokens }: ServerDeps,
  { context, access }: Pick<LeaderDeps, "context" | "access">,
): readonly Disposable[] {
  const replicate = (): void => {
    for (const loop of Object.values(context.roundRequests ?? {})) void loop.request();
  };
  return [
    tokens.onChange(() => tokens.of("replication"), replicate),
    tokens.onChange(
      () => tokens.of("initial_management"),
      () => access.initialTokenChanged(),
    ),
  ];
}

/** Builds the routines that replicate config entries and federation states between datacenters. */
function replicationRoutines(deps: ServerDeps, context: LeaderDeps["context"]): readonly LeaderRoutine[] {
  const token = (): string => deps.tokens.of("replication");
  return [
    ...entryRoutines(context, { token, log: deps.log.named("leader.replication.config") }),
    legacyIntentionReplication(context, deps.log.named("leader.replication.intentions"), token),
    ...federationRoutines({
      context,
      token,
      observer: deps.cluster,
      log: deps.log.named("leader.federation"),
    }),
  ];
}

/** Builds the peering stream manager. Returns `undefined` if peering is disabled. */
function openPeerStreams(
  { log: all }: ServerDeps,
  context: RootContext,
  peering: OpenedPeering | undefined,
): PeeringWork | undefined {
  if (peering === undefined) return undefined;
  return peeringWork(context, {
    log: all.named("server.peering"),
    lines: peerLines,
    tracker: peering.streams,
  });
}

/** Replicates namespaces and config entries from the primary datacenter. Does nothing in the primary. */
function entryRoutines(
  context: RootContext,
  rest: Pick<EntryReplicationDeps, "log" | "token">,
): readonly LeaderRoutine[] {
  const { primary } = context;
  return primary === undefined
    ? []
    : [namespaceReplication, configEntryReplication].map((create) => create({ context, primary, ...rest }));
}

/** Builds the leader's ACL tasks, including replication in secondary datacenters. */
export function openAclMaintenance(
  { config, tokens, log: all }: ServerDeps,
  context: RootContext,
): AclMaintenance {
  const log = all.named("leader.acl");
  const initialManagement = (): string => tokens.of("initial_management");
  const { primary, aclReplication: report } = context;
  if (primary === undefined || report === undefined) {
    return new AclMaintenance({ context, log, initialManagement });
  }
  const copy = new AclReplicator({
    context,
    log: log.named("replication"),
    report,
    primary,
    primaryDatacenter: config.primaryDatacenter,
    withTokens: config.acl.tokenReplication,
    token: () => tokens.of("replication"),
  });
  return new AclMaintenance({ context, log, initialManagement, copy });
}

/** Starts autopilot. It only monitors until reconciliation is enabled. */
export function openAutopilot(
  deps: ServerDeps,
  parts: Required<Pick<AutopilotDeps, "consensus" | "store" | "pool" | "verifier">>,
  isRestartWaiting: () => Promise<boolean>,
): Autopilot {
  const { clock, log, metrics, nodeId, cluster, config } = deps;
  return new Autopilot({
    ...parts,
    clock,
    metrics,
    nodeId,
    log: log.named("server.autopilot"),
    initialConfig: initialAutopilot(config),
    updateIntervalMs: config.autopilot.serverHealthIntervalMs,
    isRestartWaiting,
    raftStats: (server) => cluster?.raftStats(server) ?? Promise.reject(new NoOtherServerError(server.name)),
    membershipOf: (server) =>
      cluster?.membershipOf(server) ?? Promise.reject(new NoOtherServerError(server.name)),
  });
}

/** Indicates a bug: a standalone server has no other server to query. */
class NoOtherServerError extends Error {
  constructor(name: string) {
    super(`no path to ${name}: this server runs standalone`);
  }
}

/** Returns the configured autopilot settings, which the first leader stores. */
export function initialAutopilot({ autopilot }: Config): AutopilotConfig {
  return {
    ...defaultAutopilotConfig,
    CleanupDeadServers: autopilot.cleanupDeadServers,
    LastContactThreshold: autopilot.lastContactThresholdMs * millisecondNs,
    MaxTrailingLogs: autopilot.maxTrailingLogs,
    MinQuorum: autopilot.minQuorum,
    ServerStabilizationTime: autopilot.serverStabilizationTimeMs * millisecondNs,
    RedundancyZoneTag: autopilot.redundancyZoneTag,
    UpgradeVersionTag: autopilot.upgradeVersionTag,
    DisableUpgradeMigration: autopilot.disableUpgradeMigration,
  };
}

/** Builds the batcher for coordinate updates. */
export function openCoordinates({ config, clock, log }: ServerDeps, consensus: Proposer): CoordinateUpdates {
  return new CoordinateUpdates({
    consensus,
    clock,
    log: log.named("server.coordinate"),
    limits: coordinateLimits(config),
  });
}

function coordinateLimits({ settings }: Config): CoordinateBatchLimits {
  const { periodMs, batchSizeMax, batchCountMax } = defaultCoordinateLimits;
  const periodNs = parseDuration(settings.text("consul.coordinate.update_period") ?? "");
  return {
    periodMs: periodNs === undefined ? periodMs : periodNs / millisecondNs,
    batchSizeMax: settings.number("consul.coordinate.update_batch_size") ?? batchSizeMax,
    batchCountMax: settings.number("consul.coordinate.update_max_batches") ?? batchCountMax,
  };
}

/** Completes the leader's own catalog entry before its agent's first sync. */
function ownNode({ config, version }: ServerDeps): Pick<RegisterRequest, "TaggedAddresses" | "NodeMeta"> {
  return {
    TaggedAddresses: config.addresses.tagged,
    NodeMeta: { ...config.nodeMeta, "consul-network-segment": "", [agentVersionKey]: version },
  };
}
