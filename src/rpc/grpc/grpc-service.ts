/** Routes gRPC calls on the server RPC port and maps errors to statuses. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { DecodeError, messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { pause } from "../../lib/async/pause.ts";
import { decodeGrpcMessage, grpcStatus } from "../../wire/grpc/framing.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { withOptions } from "../../wire/grpc/query-metadata.ts";
import { mayRetry } from "../../wire/rpc/error-text.ts";
import { PermissionDeniedError, type AdmitRequest } from "../../wire/rpc/method.ts";
import { struct } from "../../wire/schema/struct.ts";
import { queryOptions } from "../../wire/structs/common.ts";
import { subscribePath } from "../../wire/subscribe/messages.ts";
import type { GrpcCall } from "./grpc-call.ts";
import { handleGrpcMethod } from "./grpc-method.ts";
import type { RpcService } from "../service.ts";
import { serveSubscription, type SubscriptionDeps } from "../subscriptions.ts";

const requestBytesMax = 64 * 1024;

export interface GrpcDeps extends SubscriptionDeps {
  /** Serves RPC methods that have a gRPC path. */
  readonly service: Pick<RpcService, "call" | "methodAt">;
  /** Counts the start of a subscription. */
  readonly admit?: AdmitRequest;
  /** Fallback: serves other calls forwarded by servers and rejects the rest. */
  readonly others: (call: GrpcCall) => Promise<void>;
  readonly log: Log;
}

/** Serves a call or ends it with an error status. Never rejects. */
export async function serveGrpcCall(deps: GrpcDeps, call: GrpcCall): Promise<void> {
  try {
    if (call.path === subscribePath) {
      deps.admit?.({ name: subscribePath, rateClass: "read" });
      const request = decodeGrpcMessage(await call.body(requestBytesMax));
      return await serveSubscription(deps, call, request);
    }

    const method = deps.service.methodAt(call.path);
    if (method === undefined) return await deps.others(call);
    await handleGrpcMethod(deps.service, call, method);
  } catch (error) {
    if (call.signal.aborted) return call.end(grpcStatus.ok, "");
    const text = messageOf(error);
    deps.log.debug("a gRPC call failed", { path: call.path, error: text });
    await delayIfDisabled(deps, call, error);
    call.end(statusOf(error), text);
  }
}

/** Query options carried in metadata. */
const ReadOptions = struct("QueryOptions", queryOptions);
/** Default wait time of a blocking query. */
const defaultWaitMs = 300_000;

/**
 * Delays FAILED_PRECONDITION for a blocking query until its wait time elapses. A disabled feature stays disabled until
 * restart, and Consul agents would retry in a tight loop.
 */
async function delayIfDisabled({ clock }: GrpcDeps, call: GrpcCall, error: unknown): Promise<void> {
  if (!(error instanceof GrpcError) || error.status !== grpcStatus.failedPrecondition) return;
  const { MinQueryIndex, MaxQueryTime } = withOptions(ReadOptions, ReadOptions.zero, (name) =>
    call.metadata(name),
  );
  const waitMs = MaxQueryTime === 0 ? defaultWaitMs : MaxQueryTime / millisecondNs;
  if (MinQueryIndex > 0) await pause(clock, waitMs, call.signal);
}

function statusOf(error: unknown): number {
  if (error instanceof GrpcError) return error.status;
  if (error instanceof DecodeError) return grpcStatus.invalidArgument;
  if (error instanceof PermissionDeniedError) return grpcStatus.permissionDenied;
  const text = messageOf(error);
  if (hasCode(text, codes.tryOtherServer)) return grpcStatus.resourceExhausted;
  return mayRetry(error, true) || hasCode(text, codes.tryLater) ? grpcStatus.unavailable : grpcStatus.unknown;
}
