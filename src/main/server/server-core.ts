/** A server's core: gossip pools, Raft, endpoints and the RPC listener. */
import type { Config } from "../../config/config.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import { must } from "../../lib/assert.ts";
import type { MemberPool } from "../../ports/members.ts";
import { NetTransport } from "../../raft/node/transport/net-transport.ts";
import { callServer } from "../../rpc/call-server.ts";
import { DatacenterIds } from "../../rpc/failover/datacenter-ids.ts";
import type { RemoteDatacenters } from "../../rpc/failover/remote-datacenters.ts";
import { routedSnapshots } from "../../rpc/failover/routed-snapshots.ts";
import { LeaderForwarder, type LeaderForwarderDeps } from "../../rpc/leader-forwarder.ts";
import type { RpcListener } from "../../rpc/rpc-server.ts";
import { RpcPool, serverPoolOptions } from "../../rpc/rpc-pool.ts";
import { pingFailedDatacenters, remoteDatacenters } from "./datacenter-rpc.ts";
import { trackDatacenterIds } from "./federation/datacenter-ids.ts";
import { followRoots } from "../../server/authority/follow-roots.ts";
import { serverSecret } from "../../server/acl/local-access.ts";
import { SnapshotClient } from "../../rpc/snapshot/snapshot-client.ts";
import { archiveTools } from "../../client/operator/archive-tools.ts";
import { afterIo } from "../../runtime/clock.ts";
import { BootstrapExpect } from "../../server/leader/bootstrap-expect.ts";
import { leaderlessCause } from "../../server/quorum/diagnosis.ts";
import { runsConsul, serverMembers, addressResolver } from "../../server/known-servers.ts";
import { handOver } from "../../server/leader/hand-over.ts";
import { LeaderAbsence } from "../../server/leader/absence.ts";
import { leaveServer } from "../../server/leader/leave.ts";
import { MeteredService } from "../../server/telemetry/metered-service.ts";
import { shareOf } from "../../server/mesh/proxy-share.ts";
import { limitedService, RequestLimiter } from "../../server/request-limits.ts";
import { Snapshots } from "../../server/endpoints/snapshot.ts";
import { newLeaderEvent } from "../../wire/gossip/serf-user-events.ts";
import { statusLeader, statusPeers } from "../../wire/rpc/methods.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { statusRaftStats } from "../../wire/rpc/status-methods.ts";
import type { AgentCore } from "../agent-core.ts";
import { trackServerFailures } from "../gossip/follow-members.ts";
import { deferredElection } from "./first-election.ts";
import { floodJoin } from "./flood-join.ts";
import { federateByGateways, openGatewayFederation, type GatewayFederation } from "./gateway-federation.ts";
import { lazyGrpcCaller } from "../grpc-caller.ts";
import { openLanPool, openWanPool, verifyFailures, type PoolDeps } from "../gossip/pools.ts";
import { keyringPools } from "./keyring-pools.ts";
import { readyServers } from "./ready-servers.ts";
import {
  clientConnectionsMax,
  ConfiguredTimeouts,
  requestLimits,
  snapshotSilenceMs,
} from "../rpc-settings.ts";
import { fromBindAddress } from "../rpc-source.ts";
import type { ServerCluster, ServerHost, ServerDeps } from "./server-deps.ts";
import { refuseSnapshotAdditions } from "../../server/mixed-cluster.ts";
import { startServer, type RunningServer } from "./server.ts";
import { knownVotersOf, raftDataDir } from "./bootstrap/former-cluster.ts";
import { storedTokenAccess } from "./server-access.ts";
import { checkRejoin } from "./rejoin.ts";
import { watchStorage } from "./storage-watch.ts";
import { openRpcPort } from "./rpc-port.ts";
import { features, ownFeatureLevel } from "../../wire/gossip/features.ts";
import { originHeader } from "../../rpc/origins.ts";
import { joiningHost } from "../joining/admission.ts";
import { pruneMember } from "../gossip/force-leave.ts";
import { findMissingTokens } from "../../server/joining/findings.ts";
import { hasSetupRecord } from "../../runtime/joining/setup-record.ts";
import { findLocalToken } from "../../server/federation/local-tokens.ts";
import { requireCompleteGzip } from "../../runtime/net/complete-gzip.ts";

export interface ServerCoreDeps extends PoolDeps, Pick<ServerDeps, "defersElection" | "retention"> {
  /** See `ServerDeps`. */
  readonly host?: ServerHost;
  /** Called on a fatal Raft error: a disk failure or a bug. */
  failed(error: unknown): void;
  /** Settles when the agent must stop. */
  readonly ended?: Promise<unknown> | undefined;
}

/** Rejects, with nothing left running, if a port cannot be bound or the data cannot be opened. */
export async function startServerCore(given: ServerCoreDeps): Promise<AgentCore> {
  const { config, net } = given;
  const opened = new Opened();
  // Before gossip, whose tags name the log.
  const external = config.etcd && (await (await import("./etcd.ts")).connectEtcd(given, config.etcd));
  if (external !== undefined) opened.add(() => external.close());
  const deps = { ...given, external, logTag: external?.logTag };
  try {
    // Fail before gossip and Raft start if the port is taken.
    const probe = await net.listen(config.addresses.rpcBind, (connection) => connection.destroy());
    await probe.close();
    const lan = await openLanPool(deps);
    opened.add(() => lan.shutdown());
    const federation = openGatewayFederation(deps);
    const wan = await openWanPool({ ...deps, net: federation?.net ?? net });
    if (wan !== undefined) opened.add(() => wan.shutdown());
    return await assemble(deps, { lan, wan, federation, opened });
  } catch (error) {
    await opened.closeAll();
    throw error;
  }
}

interface Transports {
  readonly lan: GossipNode;
  readonly wan: GossipNode | undefined;
  /** Absent where datacenters reach each other without mesh gateways. */
  readonly federation: GatewayFederation | undefined;
  readonly opened: Opened;
}

/** TLS applies to RPC only. Gossip has its own encryption. */
function rpcNet({ net, config, tls }: ServerCoreDeps): ServerCoreDeps["net"] {
  const bound = fromBindAddress(net, config);
  return tls?.secured(bound) ?? bound;
}

async function assemble(
  deps: ServerCoreDeps & Pick<ServerDeps, "external">,
  { lan, wan, federation, opened }: Transports,
): Promise<AgentCore> {
  const { config, log } = deps;
  const net = rpcNet(deps);
  const pool = openRpcPool({ ...deps, net }, { lan, federation });
  const grpc = lazyGrpcCaller(net);
  for (const client of [grpc, pool]) opened.add(() => client.close());
  const members = opened.adopt(verifyFailures(deps, lan));
  opened.adopt(trackServerFailures({ pool, grpc }, members));

  const timeouts = new ConfiguredTimeouts(config);
  const transport = raftTransport({ ...deps, net }, lan);
  const datacenters = openDatacenters(deps, { pool, grpc, timeouts }, { wan, opened });
  const forwarder = leaderForwarder(deps, { pool, grpc, timeouts, status: () => running.consensus.status() });
  const joining = joiningHost(deps);

  const running: RunningServer = await startServer({
    ...deps,
    joining: { ...joining, prune: (name) => pruneMember({ lan, wan }, name, config.datacenter) },
    cluster: {
      pool: deps.host?.pool(members) ?? members,
      lan,
      ...(wan && { wan: { pool: wan, coordinateOf: (name: string) => wan.coordinateOf(name) } }),
      transport,
      forwarder,
      ...statusQueries(pool, config.datacenter),
      callServer: (server, call) => callServer({ pool, grpc }, server, call),
      datacenters,
      gossip: { events: lan, keyrings: keyringPools({ lan, wan, datacenters, config }) },
      recordPrimaryContact: (isReached) => federation?.locator.recordContact(isReached),
      announceLeader: () => lan.userEvent(newLeaderEvent, new TextEncoder().encode(config.nodeName)),
    },
  });
  opened.add(() => running.close());
  const firstElection = deferredElection(deps, running);
  watchRaftData(deps, running, opened);

  const { service, limiter } = meter(deps, running);
  const { access, store } = running.context;
  const secret = (): string => serverSecret(store);
  const snapshots = usersSnapshots(deps, running, { pool, datacenters, forwarder });
  const handlers = { service, limiter, snapshots, transport, lan, secret, access };
  const rpcListener = openRpcPort(deps, { ...handlers, store, consensus: running.consensus });
  opened.add(() => rpcListener.close());
  if (federation !== undefined) opened.adopt(federateByGateways(federation, rpcListener, running.context));

  // Listen last: callers retry a write after a refused connection, but not after a dropped one.
  const listener = await rpcListener.listen(deps.net, config.addresses.rpcBind);
  opened.add(() => listener.close());
  for (const task of startTasks(deps, running, { lan, wan, pool })) opened.adopt(task);

  return {
    rpc: limitedService(service, limiter),
    admission: { admit: limiter.admit, rpc: service },
    ...(access === undefined ? {} : { access }),
    ownSecret: secret,
    findMissingTokens: (readable) => findMissingTokens(running.context, readable),
    attachAudit: joining.attachAudit,
    snapshots,
    pools: { lan, wan },
    ...replicaParts(running),
    ...loadBalancing(running, opened, deps.config),
    ...(running.peerStreams === undefined ? {} : { peerStreams: running.peerStreams }),
    ...(firstElection === undefined ? {} : { firstElection }),
    knownServers: () => serverMembers(lan).length,
    reload: (next) => reload(next, { limiter, rpcListener, timeouts, running }),
    leave: () => leave(deps, running, { lan, wan }),
    close: async () => {
      await handOver({ ...deps, ...running, service, listener, rpcListener, log: log.named("server") });
      await opened.closeAll();
    },
  };
}

function replicaParts({
  consensus,
  context,
  quorum,
}: RunningServer): Pick<AgentCore, "consensus" | "store" | "quorum"> {
  return { consensus, store: context.store, quorum };
}

function openDatacenters(
  deps: ServerCoreDeps,
  caller: Parameters<typeof remoteDatacenters>[1],
  { wan, opened }: Pick<Transports, "wan" | "opened">,
): RemoteDatacenters {
  const { clock, log, config } = deps;
  const ids = opened.adopt(new DatacenterIds({ clock, log: log.named("server.rpc"), pool: caller.pool }));
  const datacenters = remoteDatacenters(deps, { ...caller, ids }, wan);
  if (wan === undefined) return datacenters;

  opened.adopt(trackDatacenterIds(wan, ids, config.datacenter));
  opened.adopt(pingFailedDatacenters(clock, wan, datacenters));
  return datacenters;
}

function leaderForwarder(
  { clock, rng, config }: ServerCoreDeps,
  deps: Omit<LeaderForwarderDeps, "clock" | "random">,
): LeaderForwarder {
  // An early election must not fail the writes of a pause that the normal timeout would outlast.
  const goneWriteMs = config.raft.silenceTimeoutMs > 0 ? config.raft.heartbeatTimeoutMs : 0;
  return new LeaderForwarder({ ...deps, clock, goneWriteMs, random: (limit) => rng.below(limit) });
}

function openRpcPool(
  { net, clock, retention, config, host }: ServerCoreDeps,
  { lan, federation }: Pick<Transports, "lan" | "federation">,
): RpcPool {
  const routing = { byName: federation?.byName, originHeader: originHeader(lan, config) };
  return new RpcPool({ net, clock, defer: host?.defer ?? afterIo, retention, ...routing }, serverPoolOptions);
}

function raftTransport({ net, clock, log, metrics }: ServerCoreDeps, lan: MemberPool): NetTransport {
  const resolveAddress = addressResolver(lan);
  const lacksPreVote = (id: string): boolean => runsConsul(lan, id);
  return new NetTransport({
    net,
    clock,
    log: log.named("server.raft"),
    metrics,
    resolveAddress,
    lacksPreVote,
  });
}

function watchRaftData(deps: ServerCoreDeps, { consensus, quorum }: RunningServer, opened: Opened): void {
  const dataDir = raftDataDir(deps);
  if (dataDir === undefined) return;
  const watch = watchStorage(dataDir, { ...deps, log: deps.log.named("server.raft") }, consensus);
  opened.add(async () => await watch[Symbol.asyncDispose]());
  if (!deps.config.devMode) opened.adopt(checkRejoin(dataDir, deps, quorum));
}

/** Builds the list of ready servers and this server's share of xDS sessions. */
function loadBalancing(
  { autopilot, context }: RunningServer,
  opened: Opened,
  { limits }: Config,
): Pick<AgentCore, "readyServers" | "proxyStreamLimiter"> {
  const ready = readyServers(autopilot);
  // With a count of 0, the limiter sets no limit.
  const proxyStreamLimiter = shareOf(context, () => (limits.balancesXds ? ready.current().length : 0));
  opened.adopt(proxyStreamLimiter);
  return { readyServers: ready, proxyStreamLimiter };
}

function usersSnapshots(
  { config, clock, host, tokens }: ServerCoreDeps,
  { consensus, context, server }: RunningServer,
  {
    pool,
    datacenters,
    forwarder,
  }: { readonly pool: RpcPool; readonly datacenters: RemoteDatacenters; readonly forwarder: LeaderForwarder },
): Snapshots {
  const client = new SnapshotClient({
    pool,
    clock,
    requireComplete: requireCompleteGzip,
    silenceMs: snapshotSilenceMs,
  });
  return new Snapshots({
    consensus,
    store: context.store,
    machines: context,
    initialManagement: () => tokens.of("initial_management"),
    hasSetupRecord: async () =>
      host === undefined && config.dataDir !== undefined && hasSetupRecord(config.dataDir),
    freshness: context.freshness,
    log: context.log,
    metrics: context.metrics,
    tools: host?.archiveTools ?? archiveTools,
    clock,
    datacenter: config.datacenter,
    access: storedTokenAccess(context),
    remote: routedSnapshots(
      client,
      (transfer, datacenter) => datacenters.transfer(transfer, datacenter),
      (target) =>
        findLocalToken({ server: context, scope: context.store }, target.token) === undefined
          ? target
          : { ...target, token: "" },
    ),
    forwarder: (leader) => routedSnapshots(client, (transfer) => forwarder.transfer(leader, transfer)),
    holdSave: (save, signal) => server.holdSave(save, signal),
    requireAmountSupport: () => context.consensus.gate.require(features.indexRaise),
    stateCheck: () => {
      if (context.consensus.gate.serversBelow(ownFeatureLevel).length === 0) return undefined;
      return (restored) => refuseSnapshotAdditions(restored, context);
    },
  });
}

/** Applies reloadable settings. */
function reload(
  next: Config,
  {
    limiter,
    rpcListener,
    timeouts,
    running,
  }: {
    readonly limiter: RequestLimiter;
    readonly rpcListener: RpcListener;
    readonly timeouts: ConfiguredTimeouts;
    readonly running: RunningServer;
  },
): void {
  limiter.configure(requestLimits(next));
  rpcListener.limitClients(clientConnectionsMax(next));
  timeouts.reload(next);
  running.consensus.configureSnapshots(next.raft);
  running.reload(next);
}

/** Builds the status RPCs to other servers. */
function statusQueries(
  pool: RpcPool,
  datacenter: string,
): Pick<ServerCluster, "raftStats" | "membershipOf" | "callOne"> {
  const request = DCSpecificRequest.make({ Datacenter: datacenter });
  return {
    callOne: (server, call) => pool.call(server, call),
    raftStats: (server) =>
      pool.call(server, { method: statusRaftStats, request: statusRaftStats.request.zero }),
    membershipOf: async (server) => {
      const leader = await pool.call(server, { method: statusLeader, request });
      return { leader, peers: (await pool.call(server, { method: statusPeers, request })) ?? [] };
    },
  };
}

/** Wraps the server with RPC metrics, and creates the rate limiter for external requests. */
function meter(
  { config, clock, log, metrics }: ServerCoreDeps,
  { server, consensus }: RunningServer,
): { readonly service: MeteredService; readonly limiter: RequestLimiter } {
  const isLeader = (): boolean => consensus.status().role === "leader";
  const limiter = new RequestLimiter(
    { clock, log: log.named("server.rpc-rate-limit"), metrics, isLeader },
    requestLimits(config),
  );
  return {
    service: new MeteredService(server, { clock, metrics, isLeader, datacenter: config.datacenter }),
    limiter,
  };
}

/** Starts a server's background tasks. */
function startTasks(
  deps: ServerCoreDeps,
  { consensus, quorum, context: { store } }: RunningServer,
  {
    lan,
    wan,
    pool,
  }: { readonly lan: GossipNode; readonly wan: GossipNode | undefined; readonly pool: RpcPool },
): readonly Disposable[] {
  const { config, clock, tls } = deps;
  const log = deps.log.named("server");
  const isIssuing =
    config.settings.bool("auto_encrypt.allow_tls") === true ||
    config.settings.bool("auto_config.authorization.enabled") === true;
  return [
    ...(tls === undefined || !isIssuing
      ? []
      : [followRoots({ store, log }, (roots) => tls.trustClients(roots))]),
    ...(wan === undefined ? [] : [floodJoin({ lan, wan, clock, log, nodeName: config.nodeName })]),
    ...awaitServers(deps, { lan, pool, consensus, quorum }),
  ];
}

/** Logs while there is no leader, and bootstraps the cluster once `bootstrap_expect` servers have joined. */
function awaitServers(
  deps: ServerCoreDeps,
  {
    lan,
    pool,
    consensus,
    quorum,
  }: { readonly lan: GossipNode; readonly pool: RpcPool } & Pick<RunningServer, "consensus" | "quorum">,
): readonly Disposable[] {
  const { config, clock, log: root } = deps;
  const { datacenter, bootstrapExpect: expect } = config;
  const shared = { pool: lan, consensus, clock, log: root.named("server"), expect };
  const absence = new LeaderAbsence({
    ...shared,
    expect: config.bootstrap ? 1 : expect,
    findCause: async () => leaderlessCause(await quorum.survey()),
  });

  const write = consensus.bootstrap?.bind(consensus);
  if (expect <= 1 || write === undefined) return [absence];
  const bootstrap = new BootstrapExpect({
    ...shared,
    consensus: { status: () => consensus.status(), bootstrap: write },
    datacenter,
    isReadReplica: config.settings.bool("read_replica") === true,
    wasMember: knownVotersOf(deps) !== undefined,
    peersOf: async (server) => {
      const request = DCSpecificRequest.make({ Datacenter: datacenter });
      return (await pool.call(server, { method: statusPeers, request })) ?? [];
    },
  });
  return [absence, bootstrap];
}

function leave(
  { config, nodeId, clock, log }: ServerCoreDeps,
  running: RunningServer,
  { lan, wan }: { readonly lan: GossipNode; readonly wan: GossipNode | undefined },
): Promise<void> {
  // The only member has no requests from others to drain.
  const isAlone = lan.members().filter((member) => member.status === "alive").length <= 1;
  return leaveServer({
    consensus: running.consensus,
    clock,
    log: log.named("server"),
    nodeId,
    leaveLan: () => lan.leave(),
    ...(wan === undefined ? {} : { leaveWan: () => wan.leave() }),
    refuseRequests: () => running.server.leave(),
    drainMs: isAlone ? 0 : config.leaveDrainTimeMs,
  });
}

/** Open resources, closed in reverse order. */
class Opened {
  readonly #closers: (() => void | Promise<void>)[] = [];

  add(close: () => void | Promise<void>): void {
    this.#closers.push(close);
  }

  adopt<T extends Disposable>(part: T): T {
    this.add(() => part[Symbol.dispose]());
    return part;
  }

  async closeAll(): Promise<void> {
    while (this.#closers.length > 0) await must(this.#closers.pop(), "a next element must exist")();
  }
}
