/** Backoff for redialing a peer. Source: Consul's peeringRetryTimeout. */
import { backoffMs } from "../../lib/async/backoff.ts";
import { grpcStatus } from "../../wire/grpc/framing.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";

const quickRetry = { firstMs: 8, maxMs: 8_192 };
const quickRetriesMax = 5;
const slowRetry = { firstMs: 1_000, maxMs: 64_000 };

/** `failedCount` counts from 1, `error` is the last failure. */
export function retryDelayMs(failedCount: number, error: unknown): number {
  const status = error instanceof GrpcError ? error.status : undefined;
  // Retry quickly: the peer's next server may be its leader.
  if (status === grpcStatus.failedPrecondition) {
    return backoffMs(quickRetry, Math.max(0, failedCount - quickRetriesMax));
  }
  // An oversized message would fail again.
  if (status === grpcStatus.resourceExhausted) return quickRetry.maxMs;
  return backoffMs(slowRetry, failedCount);
}
