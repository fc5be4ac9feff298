/** The retry rules of each caller of `retryStep`. */
import { mayRetry, mayRetrySave } from "../error-text.ts";
import type { RetryRules } from "./retry-step.ts";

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
