/**
 * Implements `retry_join`: joins a gossip pool, retrying until one address succeeds.
 *
 * Within the first interval it retries after 1, 2, 4, … seconds, so that agents that start together join quickly. These
 * extra tries do not count toward the attempt limit. Source: Consul's retry join and its `retry_join` documentation.
 */
import { Backoff } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { renderGoDurationMs } from "../../lib/go/duration.ts";
import type { Log } from "../../lib/log.ts";
import { pause } from "../../lib/async/pause.ts";
import { joinRemedy } from "../../domain/joining/remedies.ts";

export interface RetryJoinOptions {
  /** Addresses or names with an optional port, or cloud auto-join queries. */
  readonly addresses: readonly string[];
  readonly intervalMs: number;
  /** Failed attempts before giving up. `undefined` means no limit. */
  readonly attemptsMax: number | undefined;
  /** Expands cloud queries for one attempt. Does not reject if a query fails. */
  find(addresses: readonly string[]): Promise<readonly string[]>;
  /** Returns the number of nodes joined. Rejects if there were none. */
  join(addresses: readonly string[]): Promise<number>;
}

/** All join attempts failed, and the agent exits. */
export class JoinExhaustedError extends ProconsulError {
  readonly code = "join-exhausted";
  constructor() {
    super("agent: max join retry exhausted, exiting");
  }
}

export const noServersToJoin = "No servers to join";

/** Initial backoff, doubled after each try. */
const pauseMinMs = 1_000;

/** Resolves once joined or aborted. Rejects with `JoinExhaustedError`. */
export async function retryJoin(
  { clock, log }: { readonly clock: Clock; readonly log: Log },
  options: RetryJoinOptions,
  signal: AbortSignal,
): Promise<void> {
  if (options.addresses.length === 0) return;

  log.info("Joining cluster...");
  const intervalMs = Math.max(1, options.intervalMs);
  const backoff = new Backoff({ firstMs: pauseMinMs, maxMs: intervalMs });

  for (let waitedMs = 0; !signal.aborted;) {
    const problem = await attemptJoin(options, log);
    if (problem === undefined) return;
    const triesMax = options.attemptsMax;
    if (triesMax !== undefined && waitedMs >= triesMax * intervalMs) throw new JoinExhaustedError();

    const pauseMs = waitedMs < intervalMs ? Math.min(backoff.nextMs(), intervalMs - waitedMs) : intervalMs;
    const retryInterval = renderGoDurationMs(pauseMs);
    log.warn("Join cluster failed, will retry", {
      retry_interval: retryInterval,
      error: problem,
      suggested_action: joinRemedy(problem),
    });
    await pause(clock, pauseMs, signal);
    waitedMs += pauseMs;
  }
}

async function attemptJoin(options: RetryJoinOptions, log: Log): Promise<string | undefined> {
  const addresses = await options.find(options.addresses);
  if (addresses.length === 0) return noServersToJoin;
  try {
    const count = await options.join(addresses);
    log.info("Join cluster completed. Synced with initial agents", { num_agents: count });
    return undefined;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return error.message;
  }
}
