import { isDenial } from "../../domain/errors/match.ts";
import { PermissionDeniedError, RpcError } from "../rpc/method.ts";
import { grpcStatus } from "./framing.ts";

/** An error with a gRPC status, which is preserved across hops. The caller sees the message. */
export class GrpcError extends RpcError {
  readonly status: number;
  /** Machine-readable details: an encoded `google.rpc.Status`. */
  readonly details: Uint8Array | undefined;

  /** Accepts a number, since a peer may send a status that is not in `grpcStatus`. */
  constructor(status: keyof typeof grpcStatus | number, message: string, details?: Uint8Array) {
    super(message);
    this.status = typeof status === "number" ? status : grpcStatus[status];
    this.details = details;
  }
}

/** Converts a peer's gRPC failure to the equivalent local error. */
export function relayedGrpcError(status: number, text: string): RpcError | PermissionDeniedError {
  const isDenied = status === grpcStatus.permissionDenied || isDenial(text);
  return isDenied ? PermissionDeniedError.relayed(text) : new GrpcError(status, text);
}
