/** Dispatches gRPC calls to methods and maps errors to status codes. */
import * as codes from "../domain/errors/codes.ts";
import { hasCode } from "../domain/errors/match.ts";
import { DecodeError, messageOf } from "../lib/errors.ts";
import type { Log } from "../lib/log.ts";
import type { MetricLabel, Metrics } from "../lib/metrics.ts";
import type { GrpcCall } from "../rpc/grpc/grpc-call.ts";
import { GrpcCompressedError, grpcStatus, GrpcTooLongError } from "../wire/grpc/framing.ts";
import { GrpcError } from "../wire/grpc/grpc-error.ts";
import { mayRetry } from "../wire/rpc/error-text.ts";
import { PermissionDeniedError } from "../wire/rpc/method.ts";
import type { GrpcMethod, GrpcService } from "./service.ts";

/** Metric labels that distinguish the public gRPC server from the internal one. */
export const externalLabels = [{ name: "server_type", value: "external" }];
export const internalLabels = [{ name: "server_type", value: "internal" }];

interface GrpcDispatcherDeps {
  readonly log: Log;
  readonly metrics: Metrics;
  readonly labels?: readonly MetricLabel[];
}

/** Returns a handler that dispatches to `services` and never rejects. */
export function createGrpcDispatcher(
  services: readonly GrpcService[],
  { log, metrics, labels = externalLabels }: GrpcDispatcherDeps,
): (call: GrpcCall) => Promise<void> {
  const byName = new Map(services.map((service) => [service.name, service]));

  let streamCount = 0;
  const counted = async (call: GrpcCall, { isStream, handle: response }: GrpcMethod): Promise<void> => {
    if (!isStream) return response(call);

    metrics.count("grpc.server.stream.count", 1, labels);
    streamCount += 1;
    metrics.gauge("grpc.server.streams", streamCount, labels);
    try {
      await response(call);
    } finally {
      streamCount -= 1;
      metrics.gauge("grpc.server.streams", streamCount, labels);
    }
  };

  return async (call) => {
    metrics.count("grpc.server.request.count", 1, labels);
    const found = methodOf(byName, call.path);
    if (typeof found === "string") return call.end(grpcStatus.unimplemented, found);

    try {
      await counted(call, found);
      call.end(grpcStatus.ok, "");
    } catch (error) {
      // The caller is gone, so the status does not matter.
      if (call.signal.aborted) return call.end(grpcStatus.ok, "");
      log.debug("a gRPC call failed", { path: call.path, from: call.from, error: messageOf(error) });
      const details = error instanceof GrpcError ? error.details : undefined;
      call.end(statusOf(error), messageOf(error), details);
    }
  };
}

/** Returns the method, or grpc-go's error message for a bad path. */
function methodOf(services: ReadonlyMap<string, GrpcService>, path: string): GrpcMethod | string {
  const slash = path.lastIndexOf("/");
  if (slash <= 0) return `malformed method name: ${JSON.stringify(path)}`;
  const [name, method] = [path.slice(1, slash), path.slice(slash + 1)];
  const service = services.get(name);
  if (service === undefined) return `unknown service ${name}`;
  const found = Object.hasOwn(service.methods, method) ? service.methods[method] : undefined;
  return found ?? `unknown method ${method} for service ${name}`;
}

function statusOf(error: unknown): number {
  if (error instanceof GrpcError) return error.status;
  if (error instanceof DecodeError) return grpcStatus.internal;
  if (error instanceof GrpcTooLongError) return grpcStatus.resourceExhausted;
  if (error instanceof GrpcCompressedError) return grpcStatus.unimplemented;
  if (error instanceof PermissionDeniedError) return grpcStatus.permissionDenied;
  if (hasCode(error, codes.tryOtherServer)) return grpcStatus.resourceExhausted;
  return mayRetry(error, true) || hasCode(error, codes.tryLater)
    ? grpcStatus.unavailable
    : grpcStatus.unknown;
}
