import { pause } from "../lib/async/pause.ts";
import { ConsulError } from "./errors.ts";
import type { Exchange } from "./exchange.ts";
import type { CallOptions } from "./options.ts";
import { clock, notify } from "./runtime.ts";
import type { DiscoverOptions } from "./service-types.ts";

/** Lets the last attempt complete. */
const attemptMsMin = 1_000;

/**
 * Repeats an idempotent first call after transient errors, for `waitForAgentMs`. Rejects with the last error, or with
 * the signal's reason.
 */
export async function waitForAgent<T>(
  exchange: Exchange,
  options: Pick<DiscoverOptions, "waitForAgentMs" | "onError" | "signal" | "timeoutMs">,
  attempt: (limits: CallOptions) => Promise<T>,
): Promise<T> {
  const { waitForAgentMs = 0, signal, onError } = options;
  if (!(waitForAgentMs >= 0)) throw new TypeError("waitForAgentMs must be 0 or more");
  if (waitForAgentMs === 0) return attempt({ signal });
  const startMs = clock.monotonicMs();
  const leftMs = (): number => waitForAgentMs - (clock.monotonicMs() - startMs);
  for (let retry = 0; ; retry += 1) {
    try {
      const timeoutMs = Math.min(exchange.timeoutMs(options), Math.max(attemptMsMin, leftMs()));
      return await attempt({ signal, timeoutMs, retries: 0 });
    } catch (error) {
      signal?.throwIfAborted();
      if (!(error instanceof ConsulError) || !error.retryable || leftMs() <= 0) throw error;
      notify(onError, error);
    }
    await pause(clock, Math.min(exchange.retryMs(retry), leftMs()), signal);
    signal?.throwIfAborted();
  }
}
