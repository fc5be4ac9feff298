/** Tracks waiting callers: requests to the core by ID, and appended proposals by log index. */
import { unreachable } from "../../lib/assert.ts";
import { InFlightMap } from "../../lib/collections/in-flight-map.ts";
import { LeadershipLostError } from "../../ports/consensus.ts";
import type { LogIndex, Term } from "../../domain/log-index.ts";
import type { Outcome } from "../core/effects.ts";
import type { SnapshotMetadata } from "../core/entry.ts";
import { refusalError } from "./refusal.ts";

/** A proposal that waits for its result. */
export interface EntryWaiter {
  /** Decoded command, passed to the state machine. */
  readonly decoded?: unknown;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/** Successful outcome of a request. */
export type Settled =
  | { readonly kind: "proposed"; readonly firstIndex: LogIndex; readonly term: Term }
  | { readonly kind: "verified"; readonly readIndex: LogIndex }
  | { readonly kind: "restorePlanned"; readonly metadata: SnapshotMetadata }
  | { readonly kind: "transferred" };

interface RequestWaiter {
  readonly resolve: (settled: Settled) => void;
  readonly reject: (error: unknown) => void;
}

export class Pending {
  readonly #entries = new InFlightMap<number, EntryWaiter>();
  readonly #requests = new InFlightMap<number, RequestWaiter>();
  readonly #appended = new InFlightMap<number, EntryWaiter & { readonly term: Term }>();
  #lastId = 0;

  /** Number of unresolved proposals. */
  get size(): number {
    return this.#entries.size + this.#appended.size;
  }

  /** Registers a proposal and returns its ID. It resolves when its last entry is applied. */
  entry(waiter: EntryWaiter): number {
    this.#lastId += 1;
    this.#entries.set(this.#lastId, waiter);
    return this.#lastId;
  }

  /** Registers a request that the core's outcome resolves directly. */
  request(waiter: RequestWaiter): number {
    this.#lastId += 1;
    this.#requests.set(this.#lastId, waiter);
    return this.#lastId;
  }

  /** Dispatches an outcome from the core to its waiter. */
  settle(outcome: Outcome): void {
    const entry = this.#entries.take(outcome.proposalId);
    if (entry !== undefined) return this.#settleEntry(entry, outcome);

    const request = this.#requests.take(outcome.proposalId);
    if (request === undefined) return;
    switch (outcome.kind) {
      case "refused":
        return request.reject(refusalError(outcome.reason));
      case "proposed":
      case "verified":
      case "restorePlanned":
      case "transferred":
        return request.resolve(outcome);
      default:
        return unreachable(outcome);
    }
  }

  /** Removes and returns the proposal that ends at `index`. Rejects it instead if another term's entry replaced it. */
  take(index: LogIndex, term: Term): EntryWaiter | undefined {
    const waiter = this.#appended.take(index);
    if (waiter === undefined) return undefined;
    if (waiter.term === term) return waiter;
    waiter.reject(new LeadershipLostError());
    return undefined;
  }

  /** Rejects the proposals from `index` on, whose outcome is unknown. The default error is lost leadership. */
  lostFrom(index: LogIndex, error: () => Error = () => new LeadershipLostError()): void {
    for (const waiter of this.#appended.takeAll((at) => at >= index)) waiter.reject(error());
  }

  /** Rejects the proposals through `index`, which a snapshot skipped. Their outcome is unknown. */
  lostThrough(index: LogIndex, error: () => Error = () => new LeadershipLostError()): void {
    for (const waiter of this.#appended.takeAll((at) => at <= index)) waiter.reject(error());
  }

  /** Registers a proposal under the ID of a completed request. */
  follow(proposalId: number, waiter: EntryWaiter): void {
    this.#entries.set(proposalId, waiter);
  }

  /** Undoes `follow`, without settling. */
  forget(proposalId: number): void {
    this.#entries.take(proposalId);
  }

  rejectAll(error: unknown): void {
    for (const waiters of [this.#entries, this.#requests, this.#appended]) {
      for (const waiter of waiters.takeAll()) waiter.reject(error);
    }
  }

  #settleEntry(waiter: EntryWaiter, outcome: Outcome): void {
    switch (outcome.kind) {
      case "refused":
        return waiter.reject(refusalError(outcome.reason));
      case "proposed":
        this.#appended.set(outcome.firstIndex + outcome.count - 1, {
          decoded: waiter.decoded,
          resolve: waiter.resolve,
          reject: waiter.reject,
          term: outcome.term,
        });
        return;
      case "verified":
      case "restorePlanned":
      case "transferred":
        return waiter.reject(new Error("the core responded to a different request"));
      default:
        return unreachable(outcome);
    }
  }
}
