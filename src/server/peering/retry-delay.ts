/** Backoff for redialing a peer. Source: Consul's peeringRetryTimeout. */
import { grpcStatus } from "../../wire/grpc/framing.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";

const soonMs = 8;
const quickRetriesMax = 5;
const quickRetryMsMax = 8_192;
const laterMsMax = 64_000;

/** `failedCount` counts from 1, `error` is the last failure. */
export function retryDelayMs(failedCount: number, error: unknown): number {
  const status = error instanceof GrpcError ? error.status : undefined;
  // Retry quickly: the peer's next server may be its leader.
  if (status === grpcStatus.failedPrecondition) {
    const beyond = Math.max(0, failedCount - quickRetriesMax);
    return Math.min(quickRetryMsMax, soonMs * 2 ** beyond);
  }
  // An oversized message would fail again.
  if (status === grpcStatus.resourceExhausted) return quickRetryMsMax;
  return Math.min(laterMsMax, 1_000 * 2 ** failedCount);
}
