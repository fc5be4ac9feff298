/**
 * Acknowledges the items of a worker's slots, and claims their next ones, in shared requests.
 *
 * Items share a request if their jobs end together, or while all requests are under way. A lone item never waits.
 */
import { sharedAcksMax } from "../../domain/queues.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";
import { isTransientError } from "../http/problem.ts";
import { RequestTimeout } from "../http/request-timeout.ts";
import { responseMs } from "../locks/lock-sessions.ts";
import type { LockOptions } from "../locks/shared-lock.ts";
import { acknowledgeItems, type Acknowledgement, type ClaimEnding } from "./item-requests.ts";

/** The items of one request. A repetition has the same ones, so that it finds the receipt. */
interface Batch {
  readonly endings: ClaimEnding[];
  /** Absent after an outage. */
  outcomes: Promise<readonly Acknowledgement[]> | undefined;
}

/** Requests under way. With more, fewer items share one; with fewer, an item waits longer. */
const requestsMax = 2;

export class SharedAdvances {
  readonly #deps: Pick<LockOptions, "client" | "clock">;
  readonly #turns = new Semaphore(requestsMax);
  readonly #batches = new WeakMap<ClaimEnding, Batch>();
  /** The batch that has not been sent yet. */
  #open: Batch | undefined;

  constructor(deps: Pick<LockOptions, "client" | "clock">) {
    this.#deps = deps;
  }

  /** Settles like `ClaimEnding.acknowledge` with `claimsNext`, and may be repeated after a rejection. */
  async advance(ending: ClaimEnding): Promise<Acknowledgement> {
    const batch = this.#batches.get(ending) ?? this.#join(ending);
    batch.outcomes ??= this.#send(batch);
    const outcome = (await batch.outcomes)[batch.endings.indexOf(ending)];
    if (outcome?.isAccepted === true) return outcome;

    return this.#withTimeout((signal) =>
      outcome === undefined
        ? ending.acknowledge(signal, { claimsNext: true })
        : ending.verify(outcome, signal),
    );
  }

  #join(ending: ClaimEnding): Batch {
    if (this.#open === undefined || this.#open.endings.length === sharedAcksMax) {
      this.#open = { endings: [], outcomes: undefined };
    }
    this.#open.endings.push(ending);
    this.#batches.set(ending, this.#open);
    return this.#open;
  }

  /** Omits the outcomes of the items that must go alone. */
  async #send(batch: Batch): Promise<readonly Acknowledgement[]> {
    const request = (signal: AbortSignal): Promise<readonly Acknowledgement[]> => {
      if (this.#open === batch) this.#open = undefined;
      const items = batch.endings.map(({ item }) => item);
      return acknowledgeItems(this.#deps.client, items, { signal, claimsNext: true });
    };

    // The jobs that end in the same turn of the microtask queue join meanwhile.
    await Promise.resolve();
    try {
      return await this.#withTimeout((signal) => this.#turns.run(() => request(signal)));
    } catch (error) {
      // A refusal may concern only one item.
      if (!isTransientError(error) && batch.endings.length > 1) return [];
      for (const ending of batch.endings) ending.markSent();
      batch.outcomes = undefined;
      throw error;
    }
  }

  async #withTimeout<T>(request: (signal: AbortSignal) => Promise<T>): Promise<T> {
    using timeout = new RequestTimeout(this.#deps.clock, undefined, responseMs);
    const result = await request(timeout.signal);
    timeout.release();
    return result;
  }
}
