/** Decides what follows a failed RPC or snapshot transfer. See docs/internals/rpc.md#retries. */
import { noLeader } from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { isThrottled, lacksLeader, RpcAbandonedError, RpcConnectionError } from "../error-text.ts";

/** The intended differences between callers; `retry-rules.ts` has each one's. */
export interface RetryRules {
  /** Tests whether a repetition is harmless, and may succeed. */
  isRetryable(error: unknown, isIdempotent: boolean): boolean;
  /** `each-server` fails once all servers have been tried. Only `paused` ever waits. */
  readonly pace: "at-once" | "each-server" | "paused";
  /** Skips the pause after an abandoned attempt, since another server has just responded. */
  readonly afterAbandon?: "retry-now" | "restart";
  /** A rate limit fails a moved query whose wait is over, instead of counting as any other error. */
  readonly failsThrottledAfterWait?: boolean;
}

/** An absent fact is false. */
export interface RetryFacts {
  readonly error: unknown;
  readonly isIdempotent: boolean;
  readonly isBlocking?: boolean;
  readonly isCancelled?: boolean;
  /** This server has interrupted a query in order to route it again. */
  readonly isRerouted?: boolean;
  /** The time for retries has passed. */
  readonly isWindowOver?: boolean;
  /** The rest of a blocking query's wait, once it has lost the server at which it waited. */
  readonly movedWaitLeftMs?: number | undefined;
  readonly hasUntriedServer?: boolean;
  /** An untried server may have the method that this one lacks. */
  readonly hasNewerServer?: boolean;
  readonly maySeekLeader?: boolean;
  /** Another server has become the leader during the attempt. */
  readonly hasNewLeader?: boolean;
  /** This server has become ready as the leader during the attempt. */
  readonly hasBecomeLeader?: boolean;
}

export type RetryStep =
  /** Fails with the attempt's error. */
  | "fail"
  /** Fails a request that could be retried, but whose window is over. */
  | "time-out"
  /** Retries at once, within the same window. */
  | "retry-now"
  /** Retries at once, with a new window. */
  | "restart"
  /** Retries at once, at a server that this request has not tried. */
  | "try-untried"
  /** Retries at once, at an untried server whose release may have the method. */
  | "try-newer"
  /** Retries after the caller's backoff. */
  | "pause"
  /** Retries a moved, rate-limited blocking query after a backoff. Its wait limits the retries, not the window. */
  | "pause-throttled"
  /** Retries at another server that names a leader, and fails if none does. */
  | "seek-leader";

export function retryStep(rules: RetryRules, facts: RetryFacts): RetryStep {
  const { error, isWindowOver, movedWaitLeftMs } = facts;
  if (facts.isRerouted === true) return "restart";
  if (facts.isCancelled === true) return "fail";

  const isRetryable = rules.isRetryable(error, facts.isIdempotent);
  if (rules.pace === "each-server" && isRetryable && isWindowOver !== true) {
    return facts.hasUntriedServer === true ? "try-untried" : "fail";
  }
  if (facts.hasNewerServer === true) return "try-newer";

  // Blocking queries can exceed a rate limit merely by moving together.
  if (movedWaitLeftMs !== undefined && isThrottled(error)) {
    if (movedWaitLeftMs > 0) return "pause-throttled";
    if (rules.failsThrottledAfterWait === true) return seekLeaderOr("fail", facts);
  }
  if (!isRetryable) return seekLeaderOr("fail", facts);

  const afterAbandon = error instanceof RpcAbandonedError ? rules.afterAbandon : undefined;
  if (isWindowOver === true && afterAbandon !== "restart") return seekLeaderOr("time-out", facts);
  return afterAbandon ?? paceStep(rules, facts);
}

/** A refusal for lack of a leader had no effect, so even a write may go on to a server that names one. */
function seekLeaderOr(end: "fail" | "time-out", { error, maySeekLeader }: RetryFacts): RetryStep {
  return maySeekLeader === true && lacksLeader(error) ? "seek-leader" : end;
}

/** Decides how soon a permitted retry begins. */
function paceStep({ pace }: RetryRules, facts: RetryFacts): RetryStep {
  if (pace === "at-once" || facts.hasBecomeLeader === true) return "retry-now";
  // Blocking queries keep their jitter, or all would reach the next server at once.
  if (facts.isBlocking === true) return "pause";
  if (facts.hasNewLeader === true) return "retry-now";
  if (facts.hasUntriedServer !== true) return "pause";

  const isDeadOrStopping = facts.error instanceof RpcConnectionError || hasCode(facts.error, noLeader);
  return isDeadOrStopping ? "try-untried" : "pause";
}
