/** gRPC service definitions and method helpers. */
import type { GrpcCall } from "../rpc/grpc/grpc-call.ts";
import { encodeGrpcMessage } from "../wire/grpc/framing.ts";
import { GrpcError } from "../wire/grpc/grpc-error.ts";
import type { ProtoMessageType } from "../wire/protobuf/message.ts";

/** Handles a call. The status is OK if it resolves, and is derived from the error otherwise. */
type Handler = (call: GrpcCall) => Promise<void>;

export interface GrpcMethod {
  /** True for streaming methods, whose calls may last for days. */
  readonly isStream: boolean;
  readonly handle: Handler;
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

type RequestType<Request> = Pick<ProtoMessageType<Request>, "decode">;

/** Reads the single request message. Rejects like `GrpcCall.messages`, or with `DecodeError`. */
export async function requestOf<Request>(call: GrpcCall, type: RequestType<Request>): Promise<Request> {
  for await (const bytes of call.messages(singleRequestBytesMax)) return type.decode(bytes);
  throw new GrpcError("internal", "EOF");
}

/** Sends one message. */
export function reply(call: GrpcCall, message: Uint8Array): Promise<void> {
  return call.send(encodeGrpcMessage(message));
}

/** Defines a unary method. */
export function unary<Request>(
  type: RequestType<Request>,
  handler: (request: Request, call: GrpcCall) => Uint8Array | Promise<Uint8Array>,
): GrpcMethod {
  return {
    isStream: false,
    handle: async (call) => reply(call, await handler(await requestOf(call, type), call)),
  };
}

/** Defines a streaming method, which reads with `requestOf` or `call.messages` and sends with `reply`. */
export function streaming(handler: Handler): GrpcMethod {
  return { isStream: true, handle: handler };
}
