/**
 * The loop that replicates one kind of data from the primary datacenter.
 *
 * Users' objects are listed at the primary's leader: a lagging follower's list would delete new ones and undo changes.
 */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { Backoff } from "../../lib/async/backoff.ts";
import { nextIndex, runBlockingQueries } from "../../lib/async/blocking-queries.ts";
import type { Clock } from "../../lib/clock.ts";
import { pause } from "../../lib/async/pause.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { mayRetry } from "../../wire/rpc/error-text.ts";

/** Minimum time from the start of one round to the start of the next, unless a writer waits. */
const roundMs = 1000;
/** Backoff after consecutive failures, doubled each time. Source: Consul's replication.go. */
const retryPolicy = { firstMs: 2000, maxMs: 64_000 };

/** An outage is retried without backoff, so that denials and revocations arrive as soon as it ends. */
const isOutage = (error: unknown): boolean =>
  mayRetry(error, true) || hasCode(error, codes.noPathToDatacenter, codes.datacenterDown, codes.dialFailed);

export interface Round {
  /** The primary's index up to which all is replicated; 0: the listing must not block. */
  readonly seenIndex: number;
  /** Aborts the blocking listing: at the end of leadership, and when a writer waits for a new round. */
  readonly listing: AbortSignal;
  /** Aborts at the end of leadership. */
  readonly signal: AbortSignal;
}

export interface ReplicationLoop {
  readonly clock: Clock;
  readonly requests?: RoundRequests | undefined;
  readonly gauges?: RoundGauges;
  /** Replicates what changed, and returns the primary's index up to which all is replicated. */
  round(round: Round): Promise<number>;
  /** Called at the intervals of the backoff, also while an outage is retried more often. */
  failed(error: unknown): void;
}

/** Lets writers ask a running loop for an immediate round. Concurrent requests share one. */
export class RoundRequests {
  #next: ReturnType<typeof Promise.withResolvers<void>> | undefined;
  #interrupt: AbortController | undefined;

  /** Resolves when a round that began after this call has ended, well or not; at once if no loop runs. */
  request(): Promise<void> {
    if (this.#interrupt === undefined) return Promise.resolve();
    this.#next ??= Promise.withResolvers();
    this.#interrupt.abort();
    return this.#next.promise;
  }

  /** Begins a round, which the next request interrupts. Returns the callback for its end if a writer waits. */
  begin(interrupt: AbortController): (() => void) | undefined {
    const next = this.#next;
    this.#next = undefined;
    this.#interrupt = interrupt;
    return next?.resolve;
  }

  /** Ends the loop, and releases the writers. */
  close(): void {
    this.#interrupt?.abort();
    this.#interrupt = undefined;
    this.#next?.resolve();
    this.#next = undefined;
  }
}

/** Replicates until aborted. After a failure everything is compared again. Never rejects. */
export async function runReplicationLoop(
  { clock, round, failed, gauges, requests = new RoundRequests() }: ReplicationLoop,
  signal: AbortSignal,
): Promise<void> {
  using _collector = gauges?.keepAlive();
  signal.addEventListener("abort", () => requests.close(), { once: true });

  // The loop's own count would also be reset by an interrupted round.
  const backoff = new Backoff(retryPolicy);
  let interrupt = new AbortController();
  let startMs = 0;
  let backoffEndMs = 0;

  const query = async (seenIndex = 0): Promise<number> => {
    interrupt = new AbortController();
    startMs = clock.monotonicMs();
    const release = requests.begin(interrupt);
    // A requested round does not block, and runs to its end, or a stream of writers would starve it.
    const [sent, listing] = release === undefined ? [seenIndex, interrupt.signal] : [0, signal];

    try {
      const index = await round({ seenIndex: sent, listing, signal });
      backoff.reset();
      backoffEndMs = 0;
      return nextIndex(sent, index);
    } catch (error) {
      if (listing.aborted) return seenIndex;
      if (!isOutage(error) || clock.monotonicMs() >= backoffEndMs) {
        failed(error);
        backoffEndMs = clock.monotonicMs() + backoff.nextMs();
      }
      throw error;
    } finally {
      release?.();
    }
  };

  await runBlockingQueries({
    clock,
    signal,
    query,
    failed: (error) => (isOutage(error) ? retryPolicy.firstMs : backoffEndMs - clock.monotonicMs()),
    restMs: () => startMs + roundMs - clock.monotonicMs(),
    wait: async (delayMs) => (delayMs > 0 ? pause(clock, delayMs, interrupt.signal) : undefined),
  });
}

/** The gauges of one kind of data. */
export class RoundGauges {
  readonly #metrics: Metrics;
  readonly #kind: string;
  #last: number | "failed" | undefined;

  constructor(metrics: Metrics, kind: string) {
    this.#metrics = metrics;
    this.#kind = kind;
  }

  /** Records a round, which has reached the primary's `index` or failed. */
  report(index: number | "failed"): void {
    const kind = this.#kind;
    this.#last = index;
    this.#metrics.gauge(`leader.replication.${kind}.status`, index === "failed" ? 0 : 1);
    if (index !== "failed") this.#metrics.gauge(`leader.replication.${kind}.index`, index);
  }

  /** Keeps the gauges from expiring while a round blocks. Disposal removes them. */
  keepAlive(): Disposable {
    this.#last = undefined;
    const collector = this.#metrics.addCollector?.(() => {
      if (this.#last !== undefined) this.report(this.#last);
    });
    return {
      [Symbol.dispose]: () => {
        collector?.[Symbol.dispose]();
        for (const name of ["status", "index"]) {
          this.#metrics.removeGauge?.(`leader.replication.${this.#kind}.${name}`, []);
        }
      },
    };
  }
}
