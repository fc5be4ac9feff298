import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { grpcStatus } from "../grpc/framing.ts";
import { GrpcError } from "../grpc/grpc-error.ts";
import { RpcError } from "../rpc/method.ts";

const statuses: readonly number[] = [grpcStatus.failedPrecondition, grpcStatus.unimplemented];

/** Tests whether an error only means that peering is disabled or that the server is too old for it. */
export function isPeeringUnavailable(error: unknown): boolean {
  if (error instanceof GrpcError) return statuses.includes(error.status);
  return error instanceof RpcError && hasCode(error, codes.unknownMethod);
}
