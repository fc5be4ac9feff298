/** Maps RPC methods to unary gRPC calls on the server RPC port. */
import { decodeGrpcMessage, encodeGrpcMessage, grpcStatus } from "../../wire/grpc/framing.ts";
import { metaOf, optionsOf, withMeta, withOptions } from "../../wire/grpc/query-metadata.ts";
import { structMessage } from "../../wire/protobuf/struct-message.ts";
import type { Rpc, RpcMethod } from "../../wire/rpc/method.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import type { GrpcCall } from "./grpc-call.ts";
import type { GrpcCaller } from "./grpc-caller.ts";
import type { PoolCall } from "../rpc-pool.ts";
import type { RpcServer } from "../service.ts";

/** A method with a gRPC path. */
export type GrpcMethod<Q, R> = RpcMethod<Q, R> & { readonly grpc: string };

export function isGrpcMethod<Q, R>(method: RpcMethod<Q, R>): method is GrpcMethod<Q, R> {
  return method.grpc !== undefined;
}

/** The limit of Consul servers. */
const requestBytesMax = 4 * 1024 * 1024;
const defaultTimeoutMs = 60_000;

/** The cast is safe: all gRPC messages are structs. */
const messageOf = (codec: Codec<unknown>): ReturnType<typeof structMessage<object>> =>
  structMessage(codec as Codec<object>);

/** Calls a method of a server. Rejects as `GrpcCaller.call` does. */
export async function callGrpcMethod<Q, R>(
  caller: GrpcCaller,
  server: RpcServer,
  {
    method,
    request,
    signal,
    timeoutMs = defaultTimeoutMs,
  }: PoolCall<Q, R> & { readonly method: GrpcMethod<Q, R> },
): Promise<R> {
  const reply = await caller.call(server, {
    path: method.grpc,
    metadata: optionsOf(request as object),
    message: messageOf(method.request).encode(request as object),
    timeoutMs,
    signal,
  });
  const codec = method.reply as Codec<object>;
  return withMeta(codec, messageOf(codec).decode(reply.message), reply.header) as R;
}

/** Serves a unary call. Rejects with the error of `rpc`, or with `DecodeError`. */
export async function handleGrpcMethod(
  rpc: Rpc,
  call: GrpcCall,
  method: RpcMethod<unknown, unknown>,
): Promise<void> {
  const message = decodeGrpcMessage(await call.body(requestBytesMax));
  const codec = method.request as Codec<object>;
  const request = withOptions(codec, messageOf(codec).decode(message), (name) => call.metadata(name));
  const reply = (await rpc.call(method, request, call.signal)) as object;
  await call.send(encodeGrpcMessage(messageOf(method.reply).encode(reply)), metaOf(reply));
  call.end(grpcStatus.ok, "");
}
