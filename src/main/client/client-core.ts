/** A client agent's core: a LAN pool member that forwards all RPCs to the servers. */
import { Replicas } from "../../agent/servers/replicas.ts";
import { LeaderRoute } from "../../agent/servers/leader-route.ts";
import { Router } from "../../agent/servers/router.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import type { Log } from "../../lib/log.ts";
import { TokenBucket } from "../../lib/async/token-bucket.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import { ClientRpc } from "../../rpc/client-rpc.ts";
import { routedSnapshots } from "../../rpc/failover/routed-snapshots.ts";
import { replicaTimeoutMs } from "../../rpc/replica-reads.ts";
import { clientPoolOptions, RpcPool } from "../../rpc/rpc-pool.ts";
import { SnapshotClient } from "../../rpc/snapshot/snapshot-client.ts";
import { afterIo } from "../../runtime/clock.ts";
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import { statusLeader } from "../../wire/rpc/methods.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { withLastVerdict } from "../../server/quorum/readiness.ts";
import type { SurveyDeps } from "../../server/quorum/survey.ts";
import { clientAccess, withRecorder } from "../access-control.ts";
import type { AgentCore } from "../agent-core.ts";
import type { Enrolment } from "./auto-config.ts";
import { AclPolicyFollower, type AclPolicyDeps } from "./follow-acl-policy.ts";
import { autoEncryption, type AutoEncryptionDeps } from "./auto-encrypt.ts";
import { renewCertificates, type AutoConfigRenewalDeps } from "../certificates/renewal.ts";
import { trackServerFailures } from "../gossip/follow-members.ts";
import { openLanPool, type PoolDeps } from "../gossip/pools.ts";
import { lazyGrpcCaller } from "../grpc-caller.ts";
import { callLimit, ConfiguredTimeouts, snapshotSilenceMs } from "../rpc-settings.ts";
import { fromBindAddress } from "../rpc-source.ts";
import { withWriteGate } from "../../wire/rpc/additions.ts";
import { statusRaftStats } from "../../wire/rpc/status-methods.ts";
import { originHeader } from "../../rpc/origins.ts";
import type { GatherLoad } from "../../wire/load/methods.ts";
import { gatherLoad } from "../../server/load/gather.ts";
import type { PrivateFile } from "../../agent/files.ts";
import type { ClusterGuard } from "../../agent/servers/cluster-guard.ts";
import { nameAt, openClusterGuard, withChoice } from "./cluster-guard.ts";
import { requireCompleteGzip } from "../../runtime/net/complete-gzip.ts";

export interface ClientCoreDeps extends PoolDeps {
  /** Set with `auto_config`. */
  readonly configured?: Enrolment;
  readonly retention?: Retention;
  readonly clusterIdFile?: PrivateFile | undefined;
}

/** Rejects when the gossip address cannot be bound. */
export async function startClientCore(deps: ClientCoreDeps, defer = afterIo): Promise<AgentCore> {
  const { config, clock, tls, metrics } = deps;
  const bound = fromBindAddress(deps.net, config);
  // TLS applies to RPC only. Gossip has its own encryption.
  const net = tls?.secured(bound) ?? bound;
  const log = deps.log.named("client");
  const lan = await openLanPool(deps);
  const rng = deps.rng.fork("client");
  const random = (limit: number): number => rng.below(limit);

  const pool = new RpcPool(
    { net, clock, defer, originHeader: originHeader(lan, config), retention: deps.retention },
    clientPoolOptions,
  );
  const grpc = lazyGrpcCaller(net);
  const following = trackServerFailures({ pool, grpc }, lan);

  const routing = { members: lan, datacenter: config.datacenter, random, clock, log: log.named("manager") };
  const router = new Router({ ...routing, poll: (server) => pool.poll(server) });
  const guard = await openClusterGuard({ ...routing, pool, router, file: deps.clusterIdFile });
  const replicas = trackReplicas(deps, { router, pool, lan });

  const timeouts = new ConfiguredTimeouts(config);
  const limit = new TokenBucket(callLimit(config));
  const ungated = new ClientRpc({
    pool,
    grpc,
    servers: router,
    admit: (server) => guard.admit(server),
    outageAdvice: () => guard.joinAdvice(),
    nodeCount: () => lan.members().length,
    replicas,
    leader: routeToLeader(deps, { router, pool }),
    clock,
    log,
    metrics,
    timeouts,
    limit,
    random,
  });

  const polling = ungated.startPolling();
  const rpc = withWriteGate(ungated, { pool: lan, datacenter: config.datacenter });
  const parts = { rpc, pool, guard, lan, log, random };
  const certifying = keepCertified({ ...deps, ...parts, net: bound, servers: router });

  return {
    rpc,
    outages: ungated.outages,
    ...withRecorder(clientAccess(deps, { rpc, outages: ungated.outages }), clock),
    snapshots: clientSnapshots(deps, pool, ungated),
    pools: { lan, wan: undefined },
    consensus: undefined,
    quorum: clientQuorum(deps, { lan, pool, rpc }, guard),
    gatherLoad: loadGatherer(deps, lan, pool),
    readyServers: undefined,
    knownServers: () => router.servers.length,
    expectServers: () => router.expectServers(),
    onJoined: (address) => guard.reset(nameAt(lan, address)),
    onClusterMove: (listener) => guard.onMove(listener),
    reload: (next) => {
      limit.configure(callLimit(next));
      timeouts.reload(next);
    },
    leave: () => leave(lan, log),
    close: async () => {
      for (const part of [certifying, polling, guard, replicas, router, following]) part?.[Symbol.dispose]();
      pool.close();
      grpc.close();
      await lan.shutdown();
    },
  };
}

/** Starts `auto_config`'s renewals or `auto_encrypt`, which exclude each other. */
function keepCertified(
  deps: ClientCoreDeps &
    Omit<AutoEncryptionDeps & AutoConfigRenewalDeps & AclPolicyDeps, "tls" | "configured">,
): Disposable | undefined {
  const { config, configured, tls } = deps;
  if (tls === undefined) return undefined;
  if (configured === undefined) {
    return config.settings.bool("auto_encrypt.tls") === true ? autoEncryption({ ...deps, tls }) : undefined;
  }

  const parts = new DisposableStack();
  const stored = parts.use(renewCertificates({ ...deps, tls }, configured.response));
  parts.use(new AclPolicyFollower({ ...deps, configured }, stored));
  return parts;
}

function clientSnapshots({ clock }: ClientCoreDeps, pool: RpcPool, rpc: ClientRpc): AgentCore["snapshots"] {
  return routedSnapshots(
    new SnapshotClient({ pool, clock, requireComplete: requireCompleteGzip, silenceMs: snapshotSilenceMs }),
    (transfer) => rpc.transfer(transfer),
  );
}

function trackReplicas(
  { config, clock, log }: ClientCoreDeps,
  { router, pool, lan }: { readonly router: Router; readonly pool: RpcPool; readonly lan: GossipNode },
): Replicas {
  const call = {
    method: statusRaftStats,
    request: statusRaftStats.request.zero,
    timeoutMs: replicaTimeoutMs,
  };
  return new Replicas({
    router,
    datacenter: config.datacenter,
    nodeCount: () => lan.members().length,
    raftStats: (server) => pool.call(server, call),
    clock,
    log: log.named("client.replicas"),
  });
}

function loadGatherer({ config, clock }: ClientCoreDeps, lan: GossipNode, pool: RpcPool): GatherLoad {
  const { datacenter } = config;
  return (request) =>
    gatherLoad({ pool: lan, clock, datacenter, call: (server, call) => pool.call(server, call) }, request);
}

/** Below the timeout of the probes in `deploy`. */
const readyTimeoutMs = 3_000;

function clientQuorum(
  { config, clock, ownCertificates }: ClientCoreDeps,
  { lan, pool, rpc }: { readonly lan: GossipNode; readonly pool: RpcPool; readonly rpc: AgentCore["rpc"] },
  guard: ClusterGuard,
): AgentCore["quorum"] {
  const deps: SurveyDeps = {
    pool: lan,
    clock,
    datacenter: config.datacenter,
    call: (to, call) => pool.call(to, call),
  };

  return {
    diagnose: async () =>
      (await import("../../server/quorum/diagnosis.ts"))
        .diagnoseCluster(deps, undefined, ownCertificates?.report(clock.wallMs()))
        .then((diagnosis) => withChoice(diagnosis, guard)),
    readiness: withLastVerdict(async () => {
      const request = DCSpecificRequest.make({ Datacenter: config.datacenter });
      using timeout = new RequestTimeout(clock, new AbortController().signal, readyTimeoutMs);
      const leader = await rpc.call(statusLeader, request, timeout.signal).catch(() => "");
      return leader === "" ? undefined : { Ready: true, Reason: "this agent knows a leader" };
    }),
    requestStop: async () => ({ MayStop: true, Reason: "this agent is not a server" }),
  };
}

async function leave(lan: GossipNode, log: Log): Promise<void> {
  log.info("client starting leave");
  try {
    await lan.leave();
  } catch (error) {
    log.error("Failed to leave LAN Serf cluster", { error: String(error) });
  }
}

function routeToLeader(
  { config: { datacenter }, clock }: ClientCoreDeps,
  { router, pool }: { readonly router: Router; readonly pool: RpcPool },
): LeaderRoute {
  const request = { ...statusLeader.request.zero, Datacenter: datacenter };
  return new LeaderRoute({
    router,
    datacenter,
    clock,
    leaderAt: (server, timeoutMs) => pool.call(server, { method: statusLeader, request, timeoutMs }),
  });
}
