/** gRPC service definitions and method helpers. */
import type { GrpcCall } from "../rpc/grpc-call.ts";
import { encodeGrpcMessage } from "../wire/grpc/framing.ts";
import { GrpcError } from "../wire/grpc/grpc-error.ts";
import { ProtoMessage } from "../wire/protobuf/message.ts";

/** Handles a call. The status is OK if it resolves, and is derived from the error otherwise. */
type Handler = (call: GrpcCall) => Promise<void>;

export interface GrpcMethod {
  /** True for streaming methods, whose calls may last for days. */
  readonly isStream: boolean;
  readonly answer: Handler;
}

export interface GrpcService {
  /** Fully qualified, including the package. */
  readonly name: string;
  readonly methods: Readonly<Record<string, GrpcMethod>>;
}

/** Consul's limit. */
export const messageBytesMax = 50 * 1024 * 1024;
/** Requests are read before their token is checked. The largest single one is a login. */
const singleRequestBytesMax = 1024 * 1024;
/** A reconnecting Envoy sends up to four fields for each resource that it has. */
const requestFieldsMax = 500_000;

/** Yields the request messages. Rejects like `GrpcCall.messages`, or with `DecodeError`. */
export async function* requestsOf(call: GrpcCall): AsyncGenerator<ProtoMessage> {
  for await (const bytes of call.messages(messageBytesMax))
    yield new ProtoMessage(bytes, { left: requestFieldsMax });
}

/** Reads the single request message. */
export async function requestOf(call: GrpcCall): Promise<ProtoMessage> {
  return new ProtoMessage(await requestBytesOf(call));
}

/** Like `requestOf`, but returns the undecoded bytes. */
export async function requestBytesOf(call: GrpcCall): Promise<Uint8Array> {
  for await (const bytes of call.messages(singleRequestBytesMax)) return bytes;
  throw new GrpcError("internal", "EOF");
}

/** Sends one message. */
export function reply(call: GrpcCall, message: Uint8Array): Promise<void> {
  return call.send(encodeGrpcMessage(message));
}

/** Defines a unary method. */
export function unary(
  handler: (request: ProtoMessage, call: GrpcCall) => Uint8Array | Promise<Uint8Array>,
): GrpcMethod {
  return {
    isStream: false,
    answer: async (call) => reply(call, await handler(await requestOf(call), call)),
  };
}

/** Defines a streaming method, which reads with `requestsOf` or `requestOf` and sends with `reply`. */
export function streaming(handler: Handler): GrpcMethod {
  return { isStream: true, answer: handler };
}
