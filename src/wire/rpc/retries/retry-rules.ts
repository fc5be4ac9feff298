/** The retry rules of each caller of `retryStep`. */
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode, isBareCode } from "../../../domain/errors/match.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { LeadershipLostError, NoLeaderError, NotLeaderError } from "../../../ports/consensus.ts";
import { RpcError } from "../method.ts";
import { mayRetry, mayRetrySave, RpcAbandonedError } from "../error-text.ts";
import type { RetryRules } from "./retry-step.ts";

/** Ends a write's retries at a deposed leader. Its sender repeats it, unless the caller has given it up. */
export class ReturnedWriteError extends ProconsulError {
  readonly code = "returned-write";
  constructor() {
    super(codes.returnedWrite.text);
  }
}

/** One round through a datacenter's servers, each of which waits for a leader itself. */
export const eachServerRules: RetryRules = { isRetryable: mayRetry, pace: "each-server" };

export const clientCallRules: RetryRules = {
  isRetryable: mayRetry,
  pace: "paused",
  afterAbandon: "retry-now",
  failsThrottledAfterWait: true,
};

/** A snapshot save that waits for a leader. */
export const saveRules: RetryRules = { isRetryable: mayRetrySave, pace: "paused" };

/** A server's first attempt at its own endpoint. A retry continues under `heldCallRules`. */
export const ownEndpointRules: RetryRules = { isRetryable: mayGoToNextLeader, pace: "at-once" };

/** A call that a server forwards, or holds until there is a leader. */
export const heldCallRules: RetryRules = { isRetryable: mayHold, pace: "paused", afterAbandon: "restart" };

/** A save that a follower has forwarded. It abandons its leader only for a successor. */
export const forwardedSaveRules: RetryRules = {
  isRetryable: (error) => error instanceof RpcAbandonedError,
  pace: "at-once",
};

/**
 * Matches this server's refusal of a request before any effect: it does not lead, hands over, or restores a snapshot.
 */
export function isRefusedEarly(error: unknown): boolean {
  if (error instanceof NotLeaderError || error instanceof NoLeaderError) return true;
  return (
    error instanceof ProconsulError &&
    [codes.transferInProgress, codes.restoreInProgress].some((code) => isBareCode(error.message, code))
  );
}

function mayGoToNextLeader(error: unknown, isIdempotent: boolean): boolean {
  return isRefusedEarly(error) || (isIdempotent && error instanceof LeadershipLostError);
}

function mayHold(error: unknown, isIdempotent: boolean): boolean {
  if (error instanceof ReturnedWriteError) return false;
  // As in Consul, a follower waits out the leader's write limit, and a client agent does not.
  if (error instanceof RpcError && hasCode(error, codes.tryLater)) return true;
  return mayGoToNextLeader(error, isIdempotent) || mayRetry(error, isIdempotent);
}
