/** Test helpers: a manual clock, a stub service, and an RPC server with a pool on an in-memory network. */
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { silentLog, type Log } from "../../lib/log.ts";
import { MemoryNet } from "../../lib/testing/memory-net.ts";
import { noMetrics, type Metrics } from "../../lib/metrics.ts";
import type { Net } from "../../lib/net.ts";
import { RpcError, type RpcMethod } from "../../wire/rpc/method.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import type { Dependency } from "../../wire/rpc/dependency.ts";
import { grpcStatus } from "../../wire/grpc/framing.ts";
import type { GrpcCall } from "../grpc/grpc-call.ts";
import { defaultRpcListenerOptions, RpcListener, type RpcListenerOptions } from "../rpc-server.ts";
import { RpcPool, serverPoolOptions, type RpcPoolOptions } from "../rpc-pool.ts";
import type { RpcServer, RpcService } from "../service.ts";
import type { HealthFilterField } from "../health-filter.ts";
import type { SnapshotService } from "../../ports/snapshots.ts";

export interface TestMethod {
  readonly method: RpcMethod<unknown, unknown>;
  respond(
    request: unknown,
    signal: AbortSignal | undefined,
    called: RpcMethod<unknown, unknown>,
  ): Promise<unknown>;
}

/** Stubs one method. */
export function testMethod<Q, R>(
  method: RpcMethod<Q, R>,
  respond: (request: Q, signal: AbortSignal | undefined, called: RpcMethod<Q, R>) => Promise<R>,
): TestMethod {
  return { method, respond } as unknown as TestMethod;
}

export function testService(methods: readonly TestMethod[]): RpcService {
  const byName = new Map(methods.map((one) => [one.method.name, one]));
  return {
    methodNamed: (name) => byName.get(name)?.method,
    methodAt: (path) => methods.find(({ method }) => method.grpc === path)?.method,
    hasService: (name) => methods.some(({ method }) => method.name.startsWith(`${name}.`)),
    call: async <Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> => {
      const found = byName.get(method.name);
      if (found === undefined) throw new RpcError("the test calls what it declares");
      return (await found.respond(request, signal, method)) as R;
    },
  };
}

/** gRPC fallback that responds with UNIMPLEMENTED. */
export function refuseOthers(call: GrpcCall): Promise<void> {
  call.end(grpcStatus.unimplemented, `unknown method ${call.path}`);
  return Promise.resolve();
}

export const noSnapshots: SnapshotService = {
  save: () => Promise.reject(new RpcError("no snapshots here")),
  authorize: () => Promise.resolve(),
  restore: () => Promise.reject(new RpcError("no snapshots here")),
};

export interface TestRpcServerOptions {
  readonly methods: readonly TestMethod[];
  readonly snapshots?: SnapshotService;
  readonly rpcListener?: Partial<RpcListenerOptions>;
  readonly pool?: Partial<RpcPoolOptions>;
  readonly metrics?: Metrics;
  readonly log?: Log;
  readonly retention?: Retention | undefined;
  /** Returns the dependency of each retained read. */
  readonly dependencyOf?: () => Dependency;
  readonly healthFilterField?: HealthFilterField | undefined;
}

export interface TestRpcServer {
  readonly network: MemoryNet;
  readonly net: Net;
  readonly clock: ManualClock;
  readonly rpcListener: RpcListener;
  readonly pool: RpcPool;
  readonly server: RpcServer;
}

/** Starts an RPC server at 10.0.0.1 and a pool at 10.0.0.2. */
export async function startTestRpcServer(options: TestRpcServerOptions): Promise<TestRpcServer> {
  const network = new MemoryNet();
  const clock = new ManualClock();
  const plain = testService(options.methods);
  const service: RpcService = {
    ...plain,
    retain: async (method, request) => ({
      reply: await plain.call(method, request),
      dependency: options.dependencyOf?.(),
    }),
  };

  const { snapshots = noSnapshots, metrics = noMetrics, log = silentLog, retention } = options;
  const listener = new RpcListener(
    { service, snapshots, clock, log, metrics, retention, healthFilterField: options.healthFilterField },
    { ...defaultRpcListenerOptions, ...options.rpcListener },
  );
  const { address } = await listener.listen(network.host("10.0.0.1"), { host: "10.0.0.1", port: 8300 });

  const net = network.host("10.0.0.2");
  const pool = new RpcPool({ net, clock }, { ...serverPoolOptions, ...options.pool });
  return { network, net, clock, rpcListener: listener, pool, server: { name: "s1", rpc: address } };
}
