/** Connects the protocols of a server's RPC port to their handlers. */
import { revisionOf } from "../../server/caller.ts";
import type { Access } from "../../acl/access.ts";
import { aclService } from "../../grpc/acl.ts";
import { connectCaService } from "../../grpc/connect-ca.ts";
import { createGrpcDispatcher, internalLabels } from "../../grpc/dispatcher.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import type { Consensus } from "../../ports/consensus.ts";
import { NetTransport, raftLeadingByte } from "../../raft/node/transport/net-transport.ts";
import { serveGrpcCall, type GrpcDeps } from "../../rpc/grpc/grpc-service.ts";
import { defaultRpcListenerOptions, RpcListener } from "../../rpc/rpc-server.ts";
import { rpcType } from "../../wire/rpc/rpc-type.ts";
import { openGrpcAcceptor } from "../../runtime/net/grpc-acceptor.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { RpcService } from "../../rpc/service.ts";
import type { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { limitedService, RequestLimiter } from "../../server/request-limits.ts";
import { Snapshots } from "../../server/endpoints/snapshot.ts";
import { insecureRpcService } from "./insecure-rpc.ts";
import type { PoolDeps } from "../gossip/pools.ts";
import { autoConfigHandler, type AutoConfigHandler } from "./auto-config-authorizer.ts";
import { clientConnectionsMax, timeoutOrDayMs } from "../rpc-settings.ts";
import { limitedGrpc } from "../../grpc/limited.ts";

export interface RpcPortDeps {
  readonly service: RpcService;
  readonly limiter: RequestLimiter;
  readonly snapshots: Snapshots;
  readonly transport: NetTransport;
  readonly lan: GossipNode;
  readonly secret: () => string;
  readonly access: Access | undefined;
  readonly store: Scope;
  readonly consensus: Pick<Consensus, "status">;
}

/** Builds the RPC port's handler: RPCs, Raft, snapshots and streaming subscriptions of Consul clients. */
export function openRpcPort(
  deps: Pick<PoolDeps, "config" | "clock" | "log" | "metrics" | "tls">,
  { service, limiter, snapshots, transport, lan, secret, access, store, consensus }: RpcPortDeps,
): RpcListener {
  const { config, clock, log, metrics, tls } = deps;
  const { retention } = store;
  const introduce = (agentTls: AgentTls): AutoConfigHandler =>
    autoConfigHandler({
      config,
      rpc: service,
      secret,
      tls: agentTls,
      lan,
      clock,
      log: log.named("server.auto_config"),
    });

  const limited = limitedService(service, limiter);
  const rpcListener = new RpcListener(
    {
      service: limited,
      snapshots,
      clock,
      log: log.named("server.rpc"),
      metrics,
      retention,
      healthFilterField: {
        name: config.settings.text("rpc.health_filter.field") ?? "",
        passingValues: config.settings.strings("rpc.health_filter.passing_values"),
      },
      ...(tls === undefined
        ? {}
        : {
            tls,
            insecureService: limitedService(
              insecureRpcService({ config, rpc: service, tls, lan, clock, consensus }, introduce(tls)),
              limiter,
            ),
          }),
    },
    {
      ...defaultRpcListenerOptions,
      firstByteTimeoutMs: timeoutOrDayMs(config.limits.rpcHandshakeTimeoutMs),
      connectionsPerClientMax: clientConnectionsMax(config),
    },
  );

  if (config.etcd === undefined) {
    rpcListener.register(raftLeadingByte, transport.accept, { isForServers: true });
  }
  rpcListener.register(rpcType.grpc, grpcAcceptor(deps, { service, limiter, access, store }));
  return rpcListener;
}

function grpcAcceptor(
  { config, clock, log, metrics }: Pick<PoolDeps, "config" | "clock" | "log" | "metrics">,
  { service, limiter, access, store }: Pick<RpcPortDeps, "service" | "limiter" | "access" | "store">,
): ReturnType<typeof openGrpcAcceptor> {
  const { retention } = store;
  const limited = limitedService(service, limiter);
  const grpcLog = log.named("server.grpc-api");
  const { datacenter } = config;
  const { admit } = limiter;

  const calls = { rpc: service, datacenter, access };
  // Consul followers forward these calls from their public gRPC port unchanged.
  const forwarded = [aclService(calls), connectCaService(calls)].map((one) => limitedGrpc(one, admit));
  const others = createGrpcDispatcher(forwarded, {
    log: grpcLog,
    metrics,
    labels: internalLabels,
  });

  const grpcDeps: GrpcDeps = {
    rpc: service,
    revisionOf: (token) => revisionOf(access, token),
    retention,
    clock,
    service: limited,
    admit,
    others,
    log: grpcLog,
  };
  return openGrpcAcceptor((call) => serveGrpcCall(grpcDeps, call), grpcLog);
}
