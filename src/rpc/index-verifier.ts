/**
 * Keeps blocking queries from waiting on the index of a cluster that no longer exists.
 *
 * While a client agent had no connection, its servers may have been rebuilt or restored. A query whose index they have
 * not returned since therefore waits only briefly at first. A lower index goes to the caller, which then starts over.
 */
import type { Clock } from "../lib/clock.ts";
import { secondNs } from "../lib/duration.ts";
import { queryWaitMs, withWaitSpent, type WaitLimits, shortestWaitNs } from "../domain/wait-spent.ts";
import { sendShortened } from "../wire/rpc/shortened-read.ts";
import type { ReadRequest } from "./replica-reads.ts";

/** Not 0, so that a caller that never lowers its index does not spin. */
const firstWaitNs = secondNs;
/** Time after an outage in which callers may return from their backoff with an old index. */
const windowMs = 300_000;

export class IndexVerifier {
  readonly #clock: Clock;
  readonly #limits: WaitLimits;
  #untilMs = -Infinity;
  /** Highest index since the last lost connection, by datacenter. */
  #verified = new Map<string, number>();

  constructor(clock: Clock, limits: WaitLimits) {
    this.#clock = clock;
    this.#limits = limits;
  }

  connectionLost(): void {
    this.#untilMs = Infinity;
    this.#verified = new Map();
  }

  /** Tests whether a read must be sent through `query`. */
  isInDoubt(request: unknown, { isRetry }: { readonly isRetry: boolean }): boolean {
    const { MinQueryIndex = 0, Datacenter = "" } = (request ?? {}) as ReadRequest;
    if (MinQueryIndex === 0) return false;
    return (
      isRetry ||
      (this.#clock.monotonicMs() < this.#untilMs && MinQueryIndex > (this.#verified.get(Datacenter) ?? 0))
    );
  }

  /** Runs a blocking query. Rejects as `send` does. */
  async query<Q, R>(request: Q, send: (variant: Q) => Promise<R>): Promise<R> {
    const {
      MinQueryIndex = 0,
      MaxQueryTime = 0,
      AllowStale = false,
      Datacenter = "",
    } = request as ReadRequest;
    const indexOf = (reply: R | undefined): number =>
      (reply as { readonly Index?: number } | undefined)?.Index ?? MinQueryIndex;

    const startMs = this.#clock.monotonicMs();
    const verified = this.#verified;
    const isShort = MaxQueryTime > 0 && MaxQueryTime <= firstWaitNs;
    const first = isShort ? request : { ...request, MaxQueryTime: firstWaitNs };
    const endMs = startMs + queryWaitMs({ MaxQueryTime }, this.#limits);
    const reply = await sendShortened({ clock: this.#clock, endMs }, () => send(first));

    this.#untilMs = Math.min(this.#untilMs, startMs + windowMs);
    verified.set(Datacenter, Math.max(verified.get(Datacenter) ?? 0, indexOf(reply)));
    if (isShort) return reply;

    // Only the leader can tell a server that lags from a rebuilt one. A stale read must work without it.
    const current =
      AllowStale && indexOf(reply) < MinQueryIndex
        ? await send({ ...request, AllowStale: false, MaxQueryTime: shortestWaitNs }).catch(() => undefined)
        : reply;
    if (current !== undefined && indexOf(current) !== MinQueryIndex) return current;
    return send(withWaitSpent(request, this.#clock.monotonicMs() - startMs, this.#limits));
  }
}
