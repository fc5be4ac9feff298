/**
 * Carries the dependency of a retained read between agents.
 *
 *     agent ── request, header `Retain` ──▶ server   watches what the read has recorded
 *           ◀─ reply, header `Ticket` ────
 *           ── Internal.ConfirmTickets ───▶          one RPC for all uses of an event loop iteration
 *
 * A confirmation is sent after the use that waits for it began, and the server applies the read's own consistency
 * rules to it. A ticket is valid on its connection only. The server may forget it at any time, which costs a full read.
 * Consul ignores the header and issues no ticket.
 */
import { assert } from "../lib/assert.ts";
import { ProconsulError } from "../lib/errors.ts";
import type { RetainedMap, Retention } from "../lib/retention/retention.ts";
import { local, RpcError } from "../wire/rpc/method.ts";
import type { Confirmation, Dependency } from "../wire/rpc/dependency.ts";
import { list } from "../wire/schema/collections.ts";
import { counter, int } from "../wire/schema/scalars.ts";

/** Returns a number for each ticket: milliseconds since leader contact, or -1 if its reply is outdated. */
export const confirmTickets = local("Internal.ConfirmTickets", {
  request: list(counter),
  reply: list(int),
  access: { open: "A ticket stands for a read that was authorized." },
  tenancy: "cluster",
  rateClass: "exempt",
});
const outdated = -1;
const batchLengthMax = 1_024;

/** The tickets that a server has issued on one connection. */
export class IssuedTickets {
  readonly #dependencies: RetainedMap<number, Dependency>;
  #last = 0;
  #isClosed = false;

  constructor(retention: Retention) {
    this.#dependencies = retention.map((dependency) => dependency[Symbol.dispose]());
  }

  /** Takes ownership of the dependency. Returns 0 for no ticket. */
  issue(dependency: Dependency | undefined): number {
    if (this.#isClosed) dependency?.[Symbol.dispose]();
    if (dependency === undefined || this.#isClosed) return 0;
    this.#last += 1;
    this.#dependencies.set(this.#last, dependency);
    return this.#last;
  }

  async confirm(tickets: readonly number[]): Promise<readonly number[]> {
    if (tickets.length > batchLengthMax) {
      throw new RpcError(`at most ${batchLengthMax} tickets can be confirmed at once`);
    }
    // All confirmations begin before the first is awaited, so that those for the leader share one RPC.
    const pending = tickets.map((ticket) => this.#dependencies.get(ticket)?.confirm());
    const results: number[] = [];
    for (const [at, one] of pending.entries()) {
      const lastContactMs = one instanceof Promise ? await one : one;
      if (lastContactMs === undefined) this.#dependencies.delete(tickets[at] ?? 0);
      results.push(Math.floor(lastContactMs ?? outdated));
    }
    return results;
  }

  close(): void {
    this.#isClosed = true;
    this.#dependencies.clear();
  }
}

export interface HeldTicketsDeps {
  /** Calls `confirmTickets` on the connection. */
  send(tickets: readonly number[]): Promise<readonly number[] | null>;
  /** Runs a callback once pending I/O is handled. */
  defer(run: () => void): void;
}

type Batch = Map<number, ReturnType<typeof Promise.withResolvers<Confirmation>>>;

/** Confirms the tickets of one connection in batches. */
export class HeldTickets {
  readonly #deps: HeldTicketsDeps;
  #batch: Batch | undefined;

  constructor(deps: HeldTicketsDeps) {
    this.#deps = deps;
  }

  dependencyOf(ticket: number): Dependency {
    return { confirm: () => this.#confirm(ticket), [Symbol.dispose]: () => undefined };
  }

  #confirm(ticket: number): Promise<Confirmation> {
    if (this.#batch === undefined || this.#batch.size >= batchLengthMax) {
      const batch: Batch = new Map();
      this.#batch = batch;
      this.#deps.defer(() => void this.#send(batch));
    }
    let waiting = this.#batch.get(ticket);
    if (waiting === undefined) {
      waiting = Promise.withResolvers();
      this.#batch.set(ticket, waiting);
    }
    return waiting.promise;
  }

  async #send(batch: Batch): Promise<void> {
    assert(batch.size <= batchLengthMax, "a server accepts the whole batch");
    if (this.#batch === batch) this.#batch = undefined;

    const tickets = [...batch.keys()];
    let results: readonly number[] | null = null;
    try {
      results = await this.#deps.send(tickets);
    } catch (error) {
      // The full reads that follow report the failure, and try other servers.
      if (!(error instanceof ProconsulError)) throw error;
    }

    assert(batch.size === tickets.length, "no ticket joins a confirmation that is already sent");
    let at = 0;
    for (const { resolve } of batch.values()) {
      const result = results?.[at] ?? outdated;
      resolve(result < 0 ? undefined : result);
      at += 1;
    }
  }
}
