/** Builds a server: state, state machine, consensus, endpoints and the leader's duties. */
import { messageOf } from "../../lib/errors.ts";
import type { Config } from "../../config/config.ts";
import type { RecordedAccess } from "../../acl/recorded-access.ts";
import type { PeerStreamAcceptor } from "../../grpc/peer-stream.ts";
import { soloKeyringPool } from "../../ports/keyring-pool.ts";
import { soloPool } from "../../ports/solo-pool.ts";
import { SoloEventPool } from "../../ports/user-events.ts";
import { systemUuid } from "../../runtime/random.ts";
import type { Autopilot } from "../../server/leader/autopilot/autopilot.ts";
import type { AclMaintenance } from "../../server/acl/acl-maintenance.ts";
import { aclRecordEndpoints } from "../../server/acl/record.ts";
import type { AnyEndpoint, RootContext, ServerSettings } from "../../server/context.ts";
import { serverEndpoints } from "../../server/server-endpoints.ts";
import { datacenterMaps } from "../../server/federation/datacenter-maps.ts";
import { resetProvenance } from "../../server/federation/guard/provenance.ts";
import { gossipEndpoints, type GossipDependencies } from "../../server/endpoints/gossip.ts";
import { reapTombstones } from "../../server/leader/leader-loop.ts";
import { createLockDelays } from "../../server/locks/lock-delays.ts";
import { leaseEndpoints } from "../../server/leases/endpoints.ts";
import { LeaseStore } from "../../server/leases/lease-store.ts";
import { delegateConsensus, withFeatureGate } from "../../server/mixed-cluster.ts";
import { queryDatacenters } from "../../server/federation/query-datacenters.ts";
import { ensureHistoryId } from "../../server/leader/history-id.ts";
import { Server } from "../../server/server.ts";
import { instrumentFsm } from "../../server/telemetry/fsm-metrics.ts";
import { expireSession } from "../../server/sessions/expire-session.ts";
import { createSessionTimers } from "../../server/sessions/session-timers.ts";
import { createTombstoneGc } from "../../server/leader/tombstone-gc.ts";
import { StateStore } from "../../state/store/store.ts";
import { withRecorder } from "../access-control.ts";
import { loginEndpoints } from "../../server/acl/login.ts";
import { loginHttp } from "../../runtime/certificates/login-http.ts";
import { ServerCa, type AuthorityDeps } from "../certificates/authority.ts";
import { initialAutopilot, openAutopilot, openCoordinates, openAclMaintenance, runLeader } from "./leader.ts";
import { serverAccess } from "./server-access.ts";
import { primaryLink } from "./datacenter-rpc.ts";
import { aclRecord } from "../../wire/rpc/acl-record-method.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { openConsensus } from "./consensus.ts";
import { bootstrapAfterFormerCluster } from "./bootstrap/former-cluster.ts";
import { openPeering, peerStatesOf } from "./peering.ts";
import type { Engine, ServerDeps } from "./server-deps.ts";
import type { DataVerifier } from "../../server/checksums/data-verifier.ts";
import { StateCheckpoints } from "../../server/checksums/state-checkpoints.ts";
import { callOneOf, openQuorum, openSkippedCommands, openTimeSync, openVerifier } from "./quorum.ts";
import type { ServerQuorum } from "../../server/quorum/server-quorum.ts";
import {
  handOverWhileIncomplete,
  type HandOverDeps,
  type SkippedCommands,
} from "../../server/quorum/skipped-commands.ts";
import { ownMember } from "../gossip/own-member.ts";
import { withWriteGate } from "../../wire/rpc/additions.ts";
import { countLegacyTokens } from "../../fsm/acl/legacy-tokens.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { newRequestState, type RequestState } from "../../server/request-state.ts";
import { announceLeadership } from "../../server/activity/announce.ts";
import { clusterTimeEndpoint, type TimeSync } from "../../server/quorum/time-sync.ts";
import { readIndexEndpoint } from "../../server/freshness/read-index.ts";
import { runLogCleaner } from "../../server/rollback/log-cleaner.ts";
import { httpMirrorSources } from "../../client/mirrors/mirror-source.ts";
import { openPrivateFile } from "../../runtime/data/private-file.ts";
import { nodeTransports } from "../../runtime/http/transport.ts";
import { RestoredTargets } from "../../server/snapshot/restored-targets.ts";
import { loadEndpoint } from "../../server/load/endpoint.ts";

export interface RunningServer {
  readonly server: Server;
  readonly context: RootContext;
  readonly consensus: Engine;
  readonly autopilot: Autopilot;
  readonly quorum: ServerQuorum;
  /** Absent if peering is disabled. */
  readonly peerStreams: PeerStreamAcceptor | undefined;
  /** Applies reloadable leader settings. */
  reload(config: Config): void;
  close(): Promise<void>;
}

const defaultSessionTtlMinMs = 10_000;
const legacyTokensText =
  'the snapshot holds legacy ACL tokens, whose rules grant nothing: see "proconsul migrate tokens -help"';
const gapText = "skipping log commands that this version does not support: this server lacks their data";

/** Opens the data and starts serving RPCs. Rejects if the data is unusable. */
export async function startServer(deps: ServerDeps): Promise<RunningServer> {
  const { config, clock, log } = deps;
  const lockDelays = createLockDelays(clock);
  const store = new StateStore(lockDelays, undefined, deps.retention);
  const { consensus, checkpoints, skipped, restored } = await openEngine(deps, store);
  const pool = deps.cluster?.pool ?? soloPool(ownMember(deps));
  const settings = serverSettings(deps);
  const replica = { consensus: withFeatureGate(consensus, { pool, settings, store }), store, pool };

  const verifier = openVerifier(deps, { ...replica, settings, checkpoints }, consensus);
  const autopilot = openAutopilot(deps, { ...replica, verifier }, () => quorum.isRestartWaiting());
  const coordinates = openCoordinates(deps, replica.consensus);
  const gc = createTombstoneGc({ clock, reap: (at) => void reapTombstones(replica.consensus, deps, at) });
  const timers = createSessionTimers({ clock, log, consensus, expire: (id) => expireSession(context, id) });

  const { remoteDatacenter, primary } = datacenterClients(deps);
  const authority = openAuthority(deps, { ...replica, primary, restored });
  const peering = openPeering(deps, store);
  const accessible = withRecorder(serverAccess(deps, { ...replica, primary, server: () => server }), clock);

  const context: RootContext = {
    ...requestPath(consensus, { pool, settings, store, clock }),
    settings,
    store,
    clock,
    log: log.named("server"),
    metrics: deps.metrics,
    random: (limit) => deps.rng.below(limit),
    uuid: () => deps.host?.uuid() ?? systemUuid(),
    lockDelays,
    sessionTimers: timers,
    autopilot,
    initialAutopilot: initialAutopilot(config),
    pool,
    coordinates,
    mirrorSources: mirrorSourcesOf(deps),
    restored,
    joining: deps.joining,
    survey: () => quorum.survey(),
    ...accessible,
    prepareToLead: (cause) => prepareToLead(context, { timeSync, access }, cause),
    ...(remoteDatacenter === undefined ? {} : { remoteDatacenter }),
    ...(authority === undefined ? {} : { authority }),
    ...(peering === undefined ? {} : { peering, peerStates: peerStatesOf(deps, () => server) }),
    ...wanContext(deps),
  };

  const access = openAclMaintenance(deps, context);
  const quorum: ServerQuorum = openQuorum(deps, context, { verifier, authority, skipped });
  const timeSync = openTimeSync(deps, context);
  const leases = new LeaseStore(context);
  const endpoints = hostedEndpoints(deps, { quorum, verifier, leases }).concat(recording(accessible, deps));
  const server: Server = new Server(context, endpoints, deps.cluster?.forwarder);

  const parts = { context, autopilot, timers, gc, access, authority, peering, leases, quorum, timeSync };
  const leadership = runLeader(deps, parts);
  const upkeep = startUpkeep({ ...context, skipped, survey: () => quorum.survey() });
  const tasks = [...upkeep, timeSync, bootstrapAfterFormerCluster(deps, consensus), verifier, checkpoints];

  return {
    server,
    context,
    consensus,
    autopilot,
    quorum,
    peerStreams: leadership.peerStreams,
    reload: (next) => leadership.reload(next),
    close: async () => {
      for (const task of [leadership, autopilot, coordinates, ...tasks]) task[Symbol.dispose]();
      server.close();
      gc.stop();
      timers.stopAll();
      await consensus.close();
    },
  };
}

function startUpkeep(deps: Parameters<typeof runLogCleaner>[0] & HandOverDeps): readonly Disposable[] {
  return [runLogCleaner(deps), handOverWhileIncomplete(deps)];
}

/** Creates the state that requests share, and wraps the engine for them. */
function requestPath(
  engine: Engine,
  server: Pick<RootContext, "clock" | "pool" | "settings" | "store">,
): RequestState & Pick<RootContext, "consensus"> {
  const state = newRequestState(server.store.retention);
  const measured = { ...delegateConsensus(engine), propose: state.writeWaits.measure(engine, server.clock) };
  return { ...state, consensus: withFeatureGate(measured, server) };
}

/** Returns the endpoints of every server, and those that need its host's network or its running parts. */
function hostedEndpoints(
  deps: ServerDeps,
  {
    quorum,
    verifier,
    leases,
  }: { readonly quorum: ServerQuorum; readonly verifier: DataVerifier; readonly leases: LeaseStore },
): readonly AnyEndpoint[] {
  const gossip = gossipEndpoints(deps.cluster?.gossip ?? soloGossip(deps.config.nodeName));
  return [
    ...serverEndpoints(),
    ...loginEndpoints(loginHttp),
    ...gossip,
    quorum.endpoint,
    clusterTimeEndpoint,
    readIndexEndpoint,
    loadEndpoint(callOneOf(deps)),
    ...verifier.endpoints,
    ...leaseEndpoints(leases),
  ];
}

/** Opens the log, which drives an instrumented state machine. */
async function openEngine(
  deps: ServerDeps,
  store: StateStore,
): Promise<{
  readonly consensus: Engine;
  readonly checkpoints: StateCheckpoints;
  readonly skipped: SkippedCommands;
  readonly restored: RestoredTargets | undefined;
}> {
  const restored = restoredTargetsOf(deps, store);
  const checkpoints = new StateCheckpoints(deps.clock);
  const fsm = stateMachine(store);
  if (deps.host?.pausesAtEachYield === true) fsm.pauseEvery(1);

  const skipped = openSkippedCommands(deps);
  let isOpen = false;
  fsm.onGap((type, index) => {
    deps.log.named("server").error(gapText, { type, remedy: "proconsul operator diagnose" });
    skipped.add(type, index);
  });
  fsm.onRestore(() => {
    if (isOpen) skipped.clear();
    const log = deps.log.named("server");
    (async () => deps.clock.slicer.run(countLegacyTokens(store)))().then(
      (count) => count > 0 && log.warn(legacyTokensText, { count }),
      (error: unknown) => log.error("failed to count legacy tokens", { error: messageOf(error) }),
    );
  });
  fsm.onCheckpoint(checkpoints);
  const measured = instrumentFsm(fsm, deps);
  const machine = deps.host?.watch(measured, store) ?? measured;
  const consensus = await openConsensus(deps, { machine, store }, stateMachine);
  await skipped.load(consensus.status().lastSnapshotIndex);
  isOpen = true;
  await restored?.open();
  return { consensus, checkpoints, skipped, restored };
}

function restoredTargetsOf(
  { config, host, log }: ServerDeps,
  store: StateStore,
): RestoredTargets | undefined {
  // Simulated hosts have no network.
  if (!config.devMode || host !== undefined) return undefined;
  const file = config.dataDir === undefined ? undefined : openPrivateFile(config.dataDir, "restored-targets");
  return new RestoredTargets({ store, log: log.named("server"), file });
}

function mirrorSourcesOf({ host, clock }: ServerDeps): RootContext["mirrorSources"] {
  return host === undefined ? httpMirrorSources({ transports: nodeTransports, clock }) : host.mirrorSources;
}

/** `primary` is absent in the primary datacenter. */
function datacenterClients(deps: ServerDeps): {
  readonly remoteDatacenter: RootContext["remoteDatacenter"];
  readonly primary: Rpc | undefined;
} {
  const { datacenter, primaryDatacenter } = deps.config;
  const remoteDatacenter = otherDatacentersOf(deps);
  const primary = datacenter === primaryDatacenter ? undefined : remoteDatacenter?.(primaryDatacenter);
  return { remoteDatacenter, primary };
}

/** Creates the service mesh CA. Returns `undefined` if the mesh is disabled. */
function openAuthority(
  deps: ServerDeps,
  {
    primary: rpc,
    ...state
  }: Pick<AuthorityDeps, "consensus" | "store" | "restored"> & { readonly primary: Rpc | undefined },
): ServerCa | undefined {
  const { config, tokens } = deps;
  // Simulated hosts have no keys.
  if (!config.connectEnabled || deps.host !== undefined) return undefined;
  const token = (): string => tokens.of("replication");
  const primary = rpc && primaryLink(config.primaryDatacenter, rpc, token);
  return new ServerCa({ ...deps, ...state, primary });
}

/** Builds the endpoints for ACL recording. */
function recording(
  { access }: { readonly access?: RecordedAccess },
  { cluster }: ServerDeps,
): ReturnType<typeof aclRecordEndpoints> {
  if (access === undefined) return [];
  const { recorder } = access;
  const callServer = cluster?.callServer;
  if (callServer === undefined) return aclRecordEndpoints({ recorder });
  return aclRecordEndpoints({
    recorder,
    call: (server, request) => callServer(server, { method: aclRecord, request }),
  });
}

/** Returns an RPC client factory for other datacenters, or `undefined` for a standalone server. */
function otherDatacentersOf({ cluster }: ServerDeps): ((datacenter: string) => Rpc) | undefined {
  const { wan, datacenters } = cluster ?? {};
  if (datacenters === undefined) return undefined;
  const pool = wan?.pool ?? { members: () => [] };
  return (datacenter) => withWriteGate(datacenters.rpc(datacenter), { pool, datacenter });
}

/** Builds the endpoints' view of other datacenters, if there is a WAN pool. */
function wanContext({
  config,
  cluster,
}: ServerDeps): Pick<RootContext, "otherDatacenters" | "wideAreaCoordinates" | "wideAreaMembers"> {
  const { wan, datacenters } = cluster ?? {};
  if (wan === undefined) return {};
  const wideAreaCoordinates = (): ReturnType<typeof datacenterMaps> => datacenterMaps(wan);
  const view = { wideAreaCoordinates, wideAreaMembers: () => wan.pool.members() };
  if (datacenters === undefined) return view;
  const { datacenter: ownDatacenter, nodeName } = config;
  const ownMember = `${nodeName}.${ownDatacenter}`;
  const otherDatacenters = queryDatacenters({ wan, ownDatacenter, ownMember, datacenters });
  return { ...view, otherDatacenters };
}

/** Stub gossip for a standalone server. */
export function soloGossip(nodeName: string): GossipDependencies {
  return { events: new SoloEventPool(), keyrings: { lan: soloKeyringPool(nodeName) } };
}

function serverSettings({ config, nodeId }: ServerDeps): ServerSettings {
  return {
    ...(config.locality && { locality: config.locality }),
    datacenter: config.datacenter,
    primaryDatacenter: config.primaryDatacenter,
    nodeName: config.nodeName,
    nodeId,
    defaultQueryTimeMs: config.queryTimes.defaultMs,
    maxQueryTimeMs: config.queryTimes.maxMs,
    sessionTtlMinMs: config.sessionTtlMinMs === 0 ? defaultSessionTtlMinMs : config.sessionTtlMinMs,
    intentionPolicy: config.intentionPolicy,
    kvValueBytesMax: config.limits.kvMaxValueSize,
    rpcHoldTimeoutMs: config.limits.rpcHoldTimeoutMs,
  };
}

async function prepareToLead(
  context: RootContext,
  { timeSync, access }: { readonly timeSync: TimeSync; readonly access: AclMaintenance },
  cause: { readonly isRestored: boolean },
): Promise<void> {
  await timeSync.prepareToLead();
  announceLeadership(context, cause);
  await ensureHistoryId(context, cause);
  await context.historyLimits.complete({ server: context, scope: context.store });

  await access.start();
  // Last, because these records show that the ACL bootstrap must be closed.
  if (context.replicationGuard === undefined) await resetProvenance(context.consensus, context.store);
}
