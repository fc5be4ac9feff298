/** Sends a simulated server's reads through the leases and the cache that repeat HTTP responses. */
import { ResponseLease } from "../../src/http/response-lease.ts";
import type { Clock } from "../../src/lib/clock.ts";
import { LeaseTable } from "../../src/lib/lease-table.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { RepeatCache } from "../../src/lib/repeat-cache.ts";
import type { Rpc } from "../../src/wire/rpc/method.ts";
import type { Result } from "../histories/history.ts";

export class RepeatedReads {
  readonly #clock: Clock;
  readonly #leases: LeaseTable;
  readonly #cache = new RepeatCache<Result>(() => this.#leases.words);

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#leases = new LeaseTable(clock);
  }

  find(request: string): Result | undefined {
    return this.#cache.find(request, this.#clock.monotonicMs());
  }

  async read(request: string, rpc: Rpc, send: (rpc: Rpc) => Promise<Result>): Promise<Result> {
    if (!this.#cache.wantsLease(request)) return send(rpc);
    const sentMs = this.#clock.monotonicMs();
    const lease = new ResponseLease(this.#leases, { rpc, metrics: noMetrics });
    const value = await send(lease.context.rpc);
    const ticket = lease.finish({ status: value.kind === "read" && value.seen !== undefined ? 200 : 404 });
    if (ticket !== undefined) this.#cache.store(request, { value, bytes: 1, ticket, askedMs: sentMs });
    return value;
  }
}
