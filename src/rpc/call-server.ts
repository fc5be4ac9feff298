/** Calls one server over net/rpc or gRPC, depending on the method. */
import { RpcAbandonedError } from "../wire/rpc/error-text.ts";
import type { GrpcCaller } from "./grpc/grpc-caller.ts";
import { callGrpcMethod, isGrpcMethod } from "./grpc/grpc-method.ts";
import type { PoolCall, RpcPool } from "./rpc-pool.ts";
import type { RpcServer } from "./service.ts";

/** Without `grpc`, gRPC methods go over the pool, which only Proconsul servers accept. */
export interface ServerCaller {
  readonly pool: RpcPool;
  readonly grpc?: GrpcCaller;
}

/** Rejects as `RpcPool.call` or `GrpcCaller.call` does. */
export function callServer<Q, R>(
  { pool, grpc }: ServerCaller,
  server: RpcServer,
  call: PoolCall<Q, R>,
): Promise<R> {
  const { method, handle, signal } = call;
  if (grpc === undefined || !isGrpcMethod(method)) return pool.call(server, call);
  if (handle === undefined) return callGrpcMethod(grpc, server, { ...call, method });

  const aborting = new AbortController();
  const abort = (): void => aborting.abort();
  if (signal?.aborted === true) abort();
  signal?.addEventListener("abort", abort);

  return new Promise<R>((resolve, reject) => {
    handle.abandon = () => {
      reject(new RpcAbandonedError({ mayHaveArrived: true }));
      abort();
    };
    callGrpcMethod(grpc, server, { ...call, method, signal: aborting.signal }).then(resolve, reject);
  }).finally(() => signal?.removeEventListener("abort", abort));
}
