/** The retry rules of each caller of `retryStep`. */
import { mayRetry } from "../error-text.ts";
import type { RetryRules } from "./retry-step.ts";

/** One round through a datacenter's servers, each of which waits for a leader itself. */
export const eachServerRules: RetryRules = { isRetryable: mayRetry, pace: "each-server" };
